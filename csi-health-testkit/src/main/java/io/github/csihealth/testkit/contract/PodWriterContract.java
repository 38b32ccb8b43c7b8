package io.github.csihealth.testkit.contract;

import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.internal.writer.PodTarget;
import io.github.csihealth.testkit.internal.writer.WriterUnderTest;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * A JUnit base class that tests a function that patches the health of one volume in the status of a
 * pod. Extend it, and implement {@link #patch}:
 *
 * <pre>{@code
 * class MyPodWriterTest extends PodWriterContract {
 *   protected Optional<HealthPatch> patch(String pod, String volume, VolumeHealthReport report, Instant now) {
 *     return MyWriter.patchFor(pod, volume, report, now);
 *   }
 * }
 * }</pre>
 *
 * <p>The contract sends each patch to its own path on a simulated API server, and compares the
 * whole pod before and after. Your class inherits the rules of {@link ReconcilerContract} for the
 * health that ends up stored, and two more:
 *
 * <ul>
 *   <li>{@link ContractRule#OTHER_FIELDS_ARE_KEPT}: nothing else in the pod changes, even if
 *       another writer changes the pod after your function has read it. If the API server rejects
 *       the patch then, your function is called again with the current pod.
 *   <li>{@link ContractRule#WRITES_HAVE_A_PRECONDITION}, which is optional: the patch cannot land
 *       on a pod that was recreated.
 * </ul>
 *
 * <p>The pods are Running, Pending or terminating, but never finished. The volume has a
 * PersistentVolumeClaim (PVC), or is a generic ephemeral or an inline CSI volume. It is mounted,
 * used as a block device, used only by an init container, or used by no container. Other volumes
 * have similar names, and health of their own.
 *
 * <p>The first violation fails the test of its rule, and the other tests are skipped. The failure
 * shows the call, the patch, and what is unusual about the pod. The contract does not need jqwik.
 */
public abstract class PodWriterContract {
  /** Creates the test. JUnit calls this through your subclass. */
  protected PodWriterContract() {}

  /**
   * Calls the function under test. Each call is about another pod, so the function must not keep
   * state between calls.
   *
   * @param pod the JSON of the pod, as the API server returned it
   * @param volume the name of the volume in the pod's {@code spec.volumes}
   * @param report the volume's latest report. It is {@link VolumeHealthReport#UNKNOWN} after a
   *     failed check, and partly unknown if another check has found a fault
   * @param now the current time, to use as the transition time
   * @return the result of {@link HealthPatch#ofPod}, or {@code new HealthPatch(path, body)} for a
   *     patch that you build yourself; empty if there is nothing to write
   */
  protected abstract Optional<HealthPatch> patch(
      String pod, String volume, VolumeHealthReport report, Instant now);

  /**
   * Returns the Content-Type with which a patch is sent. By default, it is a JSON merge patch.
   * Override this method for another type, such as {@code application/json-patch+json}.
   */
  protected String contentType(HealthPatch patch) {
    return patch.contentType();
  }

  /** Returns the Kubernetes version of the simulated API server. By default, it is v1.37. */
  protected KubernetesVersion version() {
    return KubernetesVersion.V1_37;
  }

  /**
   * Customizes the contract before its tests run. Override it to enable or disable rules, or to
   * change other options. The driver name is that of inline CSI volumes, and the timeout has no
   * effect. By default, it does nothing.
   */
  protected void configure(ContractOptions options) {}

  @TestFactory
  final Stream<DynamicTest> contract() {
    var options = new ContractOptions();
    configure(options);
    var target = new PodTarget(version(), options.driverName);
    var writer =
        new WriterUnderTest<>(
            target,
            (pod, call) ->
                patch(pod, target.name(), (VolumeHealthReport) call.report(), call.now()),
            this::contentType);
    return new WriterTrial<>(writer, FunctionContracts.volumeInputs(options), options).tests();
  }
}
