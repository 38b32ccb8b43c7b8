package io.github.csihealth.testkit.contract;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerRules;
import io.github.csihealth.testkit.internal.reconciler.Reconciliation;
import java.time.Instant;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * A JUnit base class that tests a pure reconcile function against KEP-1432. Extend it, and
 * implement {@link #reconcile}:
 *
 * <pre>{@code
 * class MyReconcilerTest extends ReconcilerContract {
 *   protected VolumeHealthStatus reconcile(VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
 *     return MyReconciler.next(stored, report, now);
 *   }
 * }
 * }</pre>
 *
 * <p>Your class inherits one test for each {@link ContractRule} that applies to a pure function:
 * those about storing, replacing and clearing conditions, unchanged health, the transition time,
 * failed checks and unknown statuses. Six of them are optional, because they are choices of {@code
 * HealthReconciler} and not of the KEP.
 *
 * <p>The contract passes each kind of status that an API server can hold: absent, {@code Healthy},
 * {@code Unknown}, without a time, and with up to 16 conditions. It combines each with every report
 * that is one edit away, from a fraction of a second to weeks later, and on a clock that is behind.
 * Then it runs 300 random histories, which pass each result on as the next stored status. A failure
 * shows the arguments and the result of the first call that broke the rule, and the smallest calls
 * come first. If your function throws, the exception is the failure's cause.
 *
 * <p>The contract does not need jqwik. To write properties of your own, see {@link
 * io.github.csihealth.testkit.arbitraries.HealthArbitraries}. To test a whole controller, use
 * {@link ControllerContract}, and for patches of pods and CSINodes, {@link PodWriterContract} and
 * {@link CsiNodeWriterContract}.
 */
public abstract class ReconcilerContract {
  /** Creates the test. JUnit calls this through your subclass. */
  protected ReconcilerContract() {}

  /**
   * Calls the function under test, which computes the next health of a PersistentVolumeClaim (PVC).
   *
   * @param stored the PVC's current health; {@link VolumeHealthStatus#ABSENT} if it has none
   * @param report the driver's latest report, which may have unrecognized conditions. It is {@link
   *     VolumeHealthReport#UNKNOWN} after a failed check, and {@linkplain
   *     VolumeHealthReport#combine partly unknown} if another check has found a fault
   * @param now the current time, to use as the transition time
   * @return the health to store, or a status equal to {@code stored} if there is nothing to write;
   *     never null
   */
  protected abstract VolumeHealthStatus reconcile(
      VolumeHealthStatus stored, VolumeHealthReport report, Instant now);

  /**
   * Customizes the contract before its tests run. Override it to enable or disable rules, or to
   * change other options. The driver name and the timeout have no effect here. By default, it does
   * nothing.
   */
  protected void configure(ContractOptions options) {}

  @TestFactory
  final Stream<DynamicTest> contract() {
    var options = new ContractOptions();
    configure(options);
    var inputs = FunctionContracts.volumeInputs(options);
    // Each test calls the function itself, so that coverage and mutation tools see what it checks.
    return options.enabledAmong(ReconcilerRules.ALL).stream()
        .map(rule ->
            DynamicTest.dynamicTest(
                rule.name(), () -> new ReconcilerTrial(this::call, rule).run(inputs, options)));
  }

  private VolumeHealthStatus call(Reconciliation<VolumeHealthCondition> call) {
    return Objects.requireNonNull(
        reconcile(
            (VolumeHealthStatus) call.stored(), (VolumeHealthReport) call.report(), call.now()),
        "reconcile returned null; for a healthy volume, return a status without conditions");
  }
}
