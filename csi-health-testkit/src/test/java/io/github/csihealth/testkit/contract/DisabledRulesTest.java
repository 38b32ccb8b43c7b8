package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ApiRequests.MERGE_PATCH;
import static io.github.csihealth.testkit.contract.ContractRule.API_OUTAGES_ARE_SURVIVED;
import static io.github.csihealth.testkit.contract.ContractRule.DRIVER_OUTAGES_ARE_SURVIVED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_NOT_DELAYED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_REPLACE_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.WATCHES_ARE_RESUMED;
import static io.github.csihealth.testkit.contract.ControllerBug.KEEPS_TIME;
import static io.github.csihealth.testkit.contract.FunctionContractRuns.runOnCsiNodes;
import static io.github.csihealth.testkit.contract.FunctionContractRuns.runOnPods;
import static io.github.csihealth.testkit.contract.FunctionContractRuns.runReconciler;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.TestOutcomes;
import io.github.csihealth.testkit.contract.FunctionContractRuns.Writer;
import io.github.csihealth.testkit.support.StandardErrorCapture;
import java.util.List;
import java.util.function.Consumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** A contract fails if disabled rules leave it, or one of its enabled rules, nothing to check. */
@Isolated("It captures System.err.")
class DisabledRulesTest {
  @AutoClose private final StandardErrorCapture stderr = new StandardErrorCapture();
  private final ContractOptions options = new ContractOptions().disable(ContractRule.values());
  @AutoClose private final ContractFixture contract = new ContractFixture(options);

  /** Runs one test in a new session, on a plain controller with these bugs. */
  private void assertIsSkipped(ContractRule rule, ControllerBug... bugs) throws Exception {
    contract.open(env -> PlainController.listing(env, bugs).stepped());
    contract.assertSkips(rule);
  }

  private void assertPasses(ContractRule rule) throws Exception {
    contract.open(env -> PlainController.listing(env).stepped());
    contract.assertPasses(rule);
  }

  @Test
  void aRuleAboutOutagesNamesTheRulesAboutItsFaults() throws Exception {
    options.enable(DRIVER_OUTAGES_ARE_SURVIVED, API_OUTAGES_ARE_SURVIVED);

    contract.open(env -> PlainController.listing(env).stepped());

    assertThatThrownBy(() -> contract.check(DRIVER_OUTAGES_ARE_SURVIVED))
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith("DRIVER_OUTAGES_ARE_SURVIVED checks nothing")
        .hasMessageContaining("FAILED_RPCS_CLEAR_NOTHING")
        .hasMessageNotContaining("FAILED_WRITES_ARE_RETRIED");
    assertThatThrownBy(() -> contract.check(API_OUTAGES_ARE_SURVIVED))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("FAILED_WRITES_ARE_RETRIED");
  }

  @Test
  void aRuleThatRunsIntoADisabledOneNamesIt() throws Exception {
    options.enable(REPORTS_REPLACE_CONDITIONS);

    // The bug breaks TRANSITIONS_MOVE_THE_TIME, which is disabled.
    assertIsSkipped(REPORTS_REPLACE_CONDITIONS, KEEPS_TIME);

    assertThat(stderr.text()).contains("REPORTS_REPLACE_CONDITIONS", "[TRANSITIONS_MOVE_THE_TIME]");
  }

  @Test
  void theRuleAboutDelaysNeedsARuleThatRequiresAWrite() throws Exception {
    options.enable(REPORTS_ARE_NOT_DELAYED);

    contract.open(env -> PlainController.listing(env).stepped());

    assertThatThrownBy(() -> contract.check(REPORTS_ARE_NOT_DELAYED))
        .isInstanceOf(AssertionError.class)
        .hasMessage(
            "REPORTS_ARE_NOT_DELAYED checks nothing, because it depends on the disabled rules [REPORTS_ARE_STORED, RECOVERY_CLEARS_CONDITIONS]. Enable those rules, or disable this one too");
  }

  @Test
  void eachContractFailsIfNoneOfItsRulesIsEnabled() {
    Consumer<ContractOptions> onlyARuleOfControllers =
        all -> all.disable(ContractRule.values()).enable(WATCHES_ARE_RESUMED);
    Writer writer = PlainWriter.correct()::patch;
    List<ThrowingCallable> contracts =
        List.of(
            () -> runReconciler(HealthReconciler::reconcile, onlyARuleOfControllers),
            () -> runOnPods(writer, onlyARuleOfControllers),
            () -> runOnCsiNodes(writer, MERGE_PATCH, onlyARuleOfControllers),
            () -> runControllerContract(ContractRule.CLOCK_SKEW_IS_TOLERATED));

    for (ThrowingCallable run : contracts) {
      assertThatThrownBy(run)
          .isInstanceOf(AssertionError.class)
          .hasMessageContainingAll("checks nothing", "enable at least one of [REPORTS_ARE_STORED");
    }
  }

  @Test
  void aContractFailsIfEachEnabledRuleIsSkipped() throws Exception {
    // The controller sends no watch.
    assertThat(runControllerContract(WATCHES_ARE_RESUMED).failures())
        .containsOnlyKeys("at least one rule is checked");
    assertThat(runControllerContract(WATCHES_ARE_RESUMED, REPORTS_ARE_STORED).failures()).isEmpty();
  }

  @Test
  void aFailedRuleDoesNotCountAsSkipped() throws Exception {
    assertThat(runControllerContract(API_OUTAGES_ARE_SURVIVED).failures())
        .containsOnlyKeys("API_OUTAGES_ARE_SURVIVED");
  }

  /** Runs the whole contract on a correct controller, with only these rules. */
  private static TestOutcomes runControllerContract(ContractRule... rules) throws Exception {
    var contract =
        new ControllerContract() {
          @Override
          protected ControllerUnderTest start(ContractEnvironment env) {
            return PlainController.listing(env).stepped();
          }

          @Override
          protected void configure(ContractOptions options) {
            options.disable(ContractRule.values()).enable(rules).seed(1).histories(1);
          }
        };
    return ContractFixture.runTests(contract, name -> true);
  }

  @Test
  void otherSkipsAndCheckedRulesCauseNoWarning() throws Exception {
    options.enable(REPORTS_ARE_STORED, REPORTS_ARE_NOT_DELAYED);
    options.enable(REPORTS_REPLACE_CONDITIONS, TRANSITIONS_MOVE_THE_TIME);

    assertPasses(REPORTS_ARE_NOT_DELAYED);
    assertIsSkipped(DRIVER_OUTAGES_ARE_SURVIVED); // It is disabled itself.
    // The bug breaks TRANSITIONS_MOVE_THE_TIME, which is enabled here, so its own test reports it.
    assertIsSkipped(REPORTS_REPLACE_CONDITIONS, KEEPS_TIME);

    assertThat(stderr.text()).isEmpty();
  }
}
