package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.API_OUTAGES_ARE_SURVIVED;
import static io.github.csihealth.testkit.contract.ContractRule.DRIVER_OUTAGES_ARE_SURVIVED;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_NOT_DELAYED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_REPLACE_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ControllerBug.KEEPS_TIME;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.support.StandardErrorCapture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** The contract warns if it cannot check an enabled rule because other rules are disabled. */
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

    assertIsSkipped(DRIVER_OUTAGES_ARE_SURVIVED);
    assertIsSkipped(API_OUTAGES_ARE_SURVIVED);

    assertThat(stderr.text().lines())
        .satisfiesExactly(
            line ->
                assertThat(line)
                    .startsWith("WARNING: the enabled rule DRIVER_OUTAGES_ARE_SURVIVED was not")
                    .contains("FAILED_RPCS_CLEAR_NOTHING")
                    .doesNotContain("FAILED_WRITES_ARE_RETRIED"),
            line -> assertThat(line).contains("API_OUTAGES", "FAILED_WRITES_ARE_RETRIED"));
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

    assertPasses(REPORTS_ARE_NOT_DELAYED); // It passes unchecked, so the contract warns.

    assertThat(stderr.text())
        .contains(REPORTS_ARE_STORED.name(), RECOVERY_CLEARS_CONDITIONS.name());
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
