package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.ALL_API_PAGES_ARE_READ;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_READS_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_RPCS_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.ONE_ABSENCE_IS_NO_RECOVERY;
import static io.github.csihealth.testkit.contract.ContractRule.ONLY_TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.RECREATED_PVCS_GET_THEIR_OWN_HEALTH;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_IS_NOT_HEALTHY;
import static io.github.csihealth.testkit.contract.ContractRule.WATCHES_ARE_RESUMED;
import static io.github.csihealth.testkit.contract.ControllerBug.CONFIRMS_ONLY_BY_GET;
import static io.github.csihealth.testkit.contract.ControllerBug.IGNORES_MESSAGES;
import static io.github.csihealth.testkit.contract.ControllerBug.STOPS_AT_UNKNOWN;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The contract accepts informers, and a rule accepts the flaws that only another rule forbids. */
@Tag("slow")
class ToleratedControllersTest {

  private final ContractOptions options = new ContractOptions().seed(1);
  @AutoClose private final ContractFixture contract = new ContractFixture(options);

  @Test
  void aControllerThatWatchesPassesTheRulesAboutReads() throws Exception {
    contract.open(env -> PlainController.watching(env, Duration.ZERO).stepped());
    contract.assertPasses(WATCHES_ARE_RESUMED, ALL_API_PAGES_ARE_READ, FAILED_READS_ARE_RETRIED);
  }

  @Test
  void aSteppedControllerMayRepeatAWriteWhileItsInformerLags() throws Exception {
    contract.open(env -> PlainController.watching(env, Duration.ofMillis(400)).stepped());
    contract.assertPasses(ONE_ABSENCE_IS_NO_RECOVERY);
  }

  @ParameterizedTest
  @EnumSource(names = {"JOINS_BOUND_PVS_BY_NAME", "JOINS_LAGGING_PVS_BY_NAME"})
  void aControllerThatTrustsTheNameInABoundPvPassesOnceThePvIsReleased(ControllerBug bug)
      throws Exception {
    contract.openBroken(bug);
    contract.assertPasses(RECREATED_PVCS_GET_THEIR_OWN_HEALTH, FAILED_READS_ARE_RETRIED);
  }

  @Test
  void ignoringNewMessagesIsAllowedByDefault() throws Exception {
    options.histories(5);
    contract.open(env -> PlainController.listing(env, IGNORES_MESSAGES).stepped());
    contract.assertPasses(ONLY_TRANSITIONS_MOVE_THE_TIME);
    contract.assertPassesRandomHistories();
  }

  @Test
  void confirmingByGetAloneIsAllowedByDefault() throws Exception {
    contract.open(env -> PlainController.listing(env, CONFIRMS_ONLY_BY_GET).stepped());
    contract.assertPasses(
        RECOVERY_CLEARS_CONDITIONS, FAILED_RPCS_CLEAR_NOTHING, ONE_ABSENCE_IS_NO_RECOVERY);
  }

  @ParameterizedTest
  @CsvSource({
    // bug, the rule that is enabled instead of its own
    "CUTS_THE_HANDLE_AT_A_SLASH, ALL_VOLUMES_IN_USE_ARE_MONITORED",
    "SKIPS_TERMINATING_PVCS, ANY_VOLUME_HANDLE_IS_SUPPORTED"
  })
  void oddHandlesAndOddPvcStatesAreTestedOnlyByTheirOwnRule(
      ControllerBug bug, ContractRule otherRule) throws Exception {
    options.enable(otherRule).histories(3);
    contract.open(env -> PlainController.listing(env, bug).stepped());
    contract.assertPasses(otherRule, REPORTS_ARE_STORED);
    contract.assertPassesRandomHistories();
  }

  @Test
  void stoppingAtAnUnknownStatusFailsOnlyIfTheRuleOnUnknownStatusesIsEnabled() throws Exception {
    options.disable(UNKNOWN_IS_NOT_HEALTHY);
    contract.openBroken(STOPS_AT_UNKNOWN);
    contract.assertPasses(STOPS_AT_UNKNOWN.rule);

    options.enable(UNKNOWN_IS_NOT_HEALTHY);
    assertThatThrownBy(() -> contract.check(STOPS_AT_UNKNOWN.rule))
        .hasMessageContaining("or an unknown status, continue with the next volume");
  }
}
