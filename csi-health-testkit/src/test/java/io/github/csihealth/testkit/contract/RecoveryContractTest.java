package io.github.csihealth.testkit.contract;

import org.junit.jupiter.api.Tag;

/**
 * Only the rules about recovery, with one fixed history. The PIT execution "recovery" in pom.xml
 * runs this class against each mutant of the poller, to measure how many of them these rules find.
 */
@Tag("nightly")
class RecoveryContractTest extends EngineContractTest {
  @Override
  protected void configure(ContractOptions options) {
    options
        .disable(ContractRule.values())
        .enable(
            ContractRule.REPORTS_ARE_STORED,
            ContractRule.RECOVERY_CLEARS_CONDITIONS,
            ContractRule.FAILED_RPCS_CLEAR_NOTHING,
            ContractRule.ALL_PAGES_ARE_READ,
            ContractRule.ONE_ABSENCE_IS_NO_RECOVERY,
            ContractRule.DRIVERS_WITHOUT_LIST_ARE_POLLED,
            ContractRule.FAILED_LISTS_RESET_ABSENCES,
            ContractRule.RECOVERY_NEEDS_NO_GET)
        .seed(1)
        .histories(1);
  }
}
