package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.DRIVERS_WITHOUT_LIST_ARE_POLLED;
import static io.github.csihealth.testkit.contract.ContractRule.DRIVER_OUTAGES_ARE_SURVIVED;
import static io.github.csihealth.testkit.contract.ContractRule.HUNG_RPCS_TIME_OUT;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_NOT_DELAYED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.HealthPoller;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** While nothing fails, a stepped controller must keep up with its own polls. */
class LateControllersTest {

  private final ContractOptions options = new ContractOptions();
  @AutoClose private final ContractFixture contract = new ContractFixture(options);

  /** What a controller does in the steps between its writes. */
  enum Meanwhile {
    IDLES,
    POLLS
  }

  private void openWritingEvery(Duration interval, Meanwhile meanwhile) throws Exception {
    options.timeout(Duration.ofSeconds(1));
    var nextWrites = new AtomicReference<>(Instant.MIN);
    contract.open(env -> {
      var controller = PlainController.listing(env);
      var poller = HealthPoller.on(env.driverChannel());
      return ControllerUnderTest.stepped(() -> {
        Instant now = env.clock().instant();
        if (!now.isBefore(nextWrites.get())) {
          nextWrites.set(now.plus(interval));
          controller.poll();
        } else if (meanwhile == Meanwhile.POLLS) {
          var unused = poller.poll(List.of(), List.of());
        }
      });
    });
  }

  @Test
  void holdingWritesBackForTenMinutesFails() throws Exception {
    openWritingEvery(Duration.ofMinutes(10), Meanwhile.POLLS);

    assertThatThrownBy(() -> contract.check(REPORTS_ARE_NOT_DELAYED))
        .hasMessageContainingAll(
            "REPORTS_ARE_NOT_DELAYED is violated",
            "no cause to pause for over 6 simulated minutes");
  }

  @ParameterizedTest
  @CsvSource({"1, POLLS", "5, POLLS", "5, IDLES", "60, IDLES"})
  void aRateLimitOrAnIntervalOfItsOwnPasses(int minutesBetweenWrites, Meanwhile meanwhile)
      throws Exception {
    openWritingEvery(Duration.ofMinutes(minutesBetweenWrites), meanwhile);

    contract.assertPasses(REPORTS_ARE_STORED);
  }

  @Test
  void duringAnOutageTheTimeBetweenPollsGrowsToADay() throws Exception {
    var intervals = new TreeSet<Duration>();
    options.timeout(Duration.ofSeconds(1));
    options.disable(DRIVERS_WITHOUT_LIST_ARE_POLLED, HUNG_RPCS_TIME_OUT); // Fewer outages.
    contract.open(env -> {
      var controller = PlainController.listing(env);
      var lastPoll = new AtomicReference<>(env.clock().instant());
      return ControllerUnderTest.stepped(() -> {
        Instant now = env.clock().instant();
        intervals.add(Duration.between(lastPoll.getAndSet(now), now));
        controller.poll();
      });
    });

    contract.assertPasses(DRIVER_OUTAGES_ARE_SURVIVED);

    assertThat(intervals.last()).isEqualTo(Duration.ofDays(1));
  }

  /** The recovery takes two lists. */
  @Test
  void aSlowControllerGetsSeveralOfItsPolls() throws Exception {
    openWritingEvery(Duration.ofMinutes(10), Meanwhile.IDLES);

    contract.assertPasses(RECOVERY_CLEARS_CONDITIONS);
  }

  @Test
  @Tag("slow")
  void withoutTheRuleOnDelaysTheOtherRulesAreChecked() throws Exception {
    options.disable(REPORTS_ARE_NOT_DELAYED);
    openWritingEvery(Duration.ofMinutes(10), Meanwhile.POLLS);

    contract.assertPasses(REPORTS_ARE_STORED);
  }

  @Test
  @Tag("slow")
  void aWriteThatOnlyADisabledRuleRequiresMayBeLate() throws Exception {
    options.disable(REPORTS_ARE_STORED, RECOVERY_CLEARS_CONDITIONS);
    openWritingEvery(Duration.ofMinutes(10), Meanwhile.POLLS);

    // A late write that counted would fail the test earlier, as a violation.
    assertThatThrownBy(() -> contract.check(REPORTS_ARE_NOT_DELAYED))
        .hasMessageStartingWith("REPORTS_ARE_NOT_DELAYED checks nothing");
  }

  @Test
  @Tag("slow")
  void theRuleIsSkippedForAControllerWithAnInformer() throws Exception {
    contract.open(env -> PlainController.watching(env, Duration.ZERO).stepped());

    assertThatThrownBy(() -> contract.check(REPORTS_ARE_NOT_DELAYED))
        .hasMessageContaining("without an informer");
  }
}
