package io.github.csihealth.testkit.contract;

import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.testkit.internal.reconciler.StorageKind;
import io.github.csihealth.testkit.internal.writer.CsiNodeTarget;
import io.github.csihealth.testkit.internal.writer.WriterUnderTest;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * A JUnit base class that tests a function that patches the storage health of one driver in the
 * status of a CSINode. Extend it, and implement {@link #patch}:
 *
 * <pre>{@code
 * class MyCsiNodeWriterTest extends CsiNodeWriterContract {
 *   protected Optional<HealthPatch> patch(String csiNode, String driver, StorageHealthReport report, Instant now) {
 *     return MyWriter.patchFor(csiNode, driver, report, now);
 *   }
 * }
 * }</pre>
 *
 * <p>It works as {@link PodWriterContract} does, with two differences in the rules. The access mode
 * and the volume mode are part of a condition's key. Each condition has its own transition time,
 * which it must keep for as long as it is reported.
 *
 * <p>The driver is always registered on the node. Other drivers have similar names, and health of
 * their own, which must stay even if they are no longer registered.
 */
public abstract class CsiNodeWriterContract {
  /** Creates the test. JUnit calls this through your subclass. */
  protected CsiNodeWriterContract() {}

  /**
   * Calls the function under test. Each call is about another CSINode, so the function must not
   * keep state between calls.
   *
   * @param csiNode the JSON of the CSINode, as the API server returned it
   * @param driver the name of the driver, which you can set with {@link ContractOptions#driverName}
   * @param report the latest report about the driver's storage backend. It is {@link
   *     StorageHealthReport#UNKNOWN} after a failed check, and partly unknown if another check has
   *     found a fault
   * @param now the current time, to use as the transition time of new conditions
   * @return the result of {@link HealthPatch#ofCsiNode}, or {@code new HealthPatch(path, body)} for
   *     a patch that you build yourself; empty if there is nothing to write
   */
  protected abstract Optional<HealthPatch> patch(
      String csiNode, String driver, StorageHealthReport report, Instant now);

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
   * change other options. The timeout and the volume conditions have no effect here. By default, it
   * does nothing.
   */
  protected void configure(ContractOptions options) {}

  @TestFactory
  final Stream<DynamicTest> contract() {
    var options = new ContractOptions();
    configure(options);
    var writer =
        new WriterUnderTest<>(
            new CsiNodeTarget(version(), options.driverName),
            (node, call) ->
                patch(node, options.driverName, (StorageHealthReport) call.report(), call.now()),
            this::contentType);
    var inputs = FunctionContracts.defaultInputs(StorageKind.STORAGE);
    return new WriterTrial<>(writer, inputs, options).tests();
  }
}
