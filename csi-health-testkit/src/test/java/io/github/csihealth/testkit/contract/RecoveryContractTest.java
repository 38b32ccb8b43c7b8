package io.github.csihealth.testkit.contract;

import org.junit.jupiter.api.Tag;

/** The contract's rules about recovery alone, as the test for mutants of the poller. */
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
