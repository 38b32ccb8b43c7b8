package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.DRIVERS_WITHOUT_LIST_ARE_POLLED;
import static io.github.csihealth.testkit.contract.ContractRule.ENDLESS_LISTS_ARE_ABANDONED;
import static io.github.csihealth.testkit.contract.ContractRule.HUNG_API_REQUESTS_TIME_OUT;
import static io.github.csihealth.testkit.contract.ContractRule.HUNG_RPCS_TIME_OUT;
import static io.github.csihealth.testkit.contract.ContractRule.REPEATED_ENTRIES_ARE_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.WATCHES_ARE_RESUMED;

import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;

/** The contract for a {@link PlainController} with these bugs, and with their rules enabled. */
final class BrokenContract extends ControllerContract {

  /** A bug fails these rules only when the contract's timeout has passed, so theirs is short. */
  private static final Map<ContractRule, Duration> SHORT_TIMEOUTS =
      Map.of(
          WATCHES_ARE_RESUMED, Duration.ofSeconds(3),
          HUNG_RPCS_TIME_OUT, Duration.ofSeconds(1),
          HUNG_API_REQUESTS_TIME_OUT, Duration.ofSeconds(1),
          ENDLESS_LISTS_ARE_ABANDONED, Duration.ofSeconds(1),
          DRIVERS_WITHOUT_LIST_ARE_POLLED, Duration.ofSeconds(1),
          REPEATED_ENTRIES_ARE_TOLERATED, Duration.ofSeconds(1));

  private final ControllerBug[] bugs;

  BrokenContract(ControllerBug... bugs) {
    this.bugs = bugs;
  }

  @Override
  protected ControllerUnderTest start(ContractEnvironment env) {
    if (Stream.of(bugs).anyMatch(bug -> bug.rule == WATCHES_ARE_RESUMED)) {
      return PlainController.watching(env, Duration.ZERO, bugs).stepped();
    }
    return PlainController.listing(env, bugs).stepped();
  }

  @Override
  protected void configure(ContractOptions options) {
    for (ControllerBug bug : bugs) {
      options.enable(bug.rule);
      if (SHORT_TIMEOUTS.containsKey(bug.rule)) {
        options.timeout(SHORT_TIMEOUTS.get(bug.rule));
      }
    }
  }
}
