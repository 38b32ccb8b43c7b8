package io.github.csihealth.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.HealthPoller;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** While nothing fails, a stepped controller must keep up with its own polls. */
class LateControllersTest {

  /**
   * Writes once in each interval. In between, it is idle, or it polls and holds its writes back.
   */
  private static final class Periodic extends ControllerContract {
    private final Duration interval;
    private final boolean pollsInBetween;
    private Instant nextWrites = Instant.MIN;

    Periodic(int minutes, boolean pollsInBetween) {
      this.interval = Duration.ofMinutes(minutes);
      this.pollsInBetween = pollsInBetween;
    }

    @Override
    protected ControllerUnderTest start(ContractEnvironment env) throws Exception {
      var controller = new PlainController(env, Set.of(), false);
      var poller = HealthPoller.on(env.driverChannel());
      return ControllerUnderTest.stepped(
          () -> {
            Instant now = env.clock().instant();
            if (!now.isBefore(nextWrites)) {
              nextWrites = now.plus(interval);
              controller.poll();
            } else if (pollsInBetween) {
              var unused = poller.poll(List.of(), List.of());
            }
          });
    }
  }

  private static void check(
      ControllerContract contract, ContractRule rule, ContractRule... disabled) throws Exception {
    var session =
        new ContractSession(
            contract, new ContractOptions().disable(disabled).timeout(Duration.ofSeconds(1)));
    try {
      session.check(rule);
    } finally {
      session.close();
    }
  }

  @Test
  void holdingWritesBackForTenMinutesFails() {
    assertThatThrownBy(() -> check(new Periodic(10, true), ContractRule.REPORTS_ARE_NOT_DELAYED))
        .hasMessageContainingAll(
            "REPORTS_ARE_NOT_DELAYED is violated",
            "no cause to pause for over 6 simulated minutes");
  }

  @ParameterizedTest
  @CsvSource({"1, true", "5, true", "5, false", "60, false"})
  void aRateLimitOrAnIntervalOfItsOwnPasses(int minutes, boolean pollsInBetween) {
    assertThatCode(
            () -> check(new Periodic(minutes, pollsInBetween), ContractRule.REPORTS_ARE_STORED))
        .doesNotThrowAnyException();
  }

  @Test
  void duringAnOutageTheTimeBetweenPollsGrowsToADay() throws Exception {
    var intervals = new TreeSet<Duration>();
    var recording =
        new ControllerContract() {
          @Override
          protected ControllerUnderTest start(ContractEnvironment env) throws Exception {
            var controller = new PlainController(env, Set.of(), false);
            var lastPoll = new AtomicReference<>(env.clock().instant());
            return ControllerUnderTest.stepped(
                () -> {
                  Instant now = env.clock().instant();
                  intervals.add(Duration.between(lastPoll.getAndSet(now), now));
                  controller.poll();
                });
          }
        };

    check(
        recording,
        ContractRule.DRIVER_OUTAGES_ARE_SURVIVED,
        ContractRule.DRIVERS_WITHOUT_LIST_ARE_POLLED,
        ContractRule.HUNG_RPCS_TIME_OUT);

    assertThat(intervals.last()).isEqualTo(Duration.ofDays(1));
  }

  /** The recovery takes two lists. */
  @Test
  void aSlowControllerGetsSeveralOfItsPolls() {
    assertThatCode(() -> check(new Periodic(10, false), ContractRule.RECOVERY_CLEARS_CONDITIONS))
        .doesNotThrowAnyException();
  }

  @Test
  @Tag("slow")
  void withoutTheRuleOnDelaysTheOtherRulesAreChecked() {
    assertThatCode(
            () ->
                check(
                    new Periodic(10, true),
                    ContractRule.REPORTS_ARE_STORED,
                    ContractRule.REPORTS_ARE_NOT_DELAYED))
        .doesNotThrowAnyException();
  }

  @Test
  @Tag("slow")
  void aWriteThatOnlyADisabledRuleRequiresMayBeLate() {
    assertThatCode(
            () ->
                check(
                    new Periodic(10, true),
                    ContractRule.REPORTS_ARE_NOT_DELAYED,
                    ContractRule.REPORTS_ARE_STORED,
                    ContractRule.RECOVERY_CLEARS_CONDITIONS))
        .doesNotThrowAnyException();
  }

  @Test
  @Tag("slow")
  void theRuleIsSkippedForAControllerWithAnInformer() throws Exception {
    var withInformer =
        new ControllerContract() {
          @Override
          protected ControllerUnderTest start(ContractEnvironment env) {
            return PlainController.stepped(env, Set.of(), true);
          }
        };
    var session = new ContractSession(withInformer, new ContractOptions());
    try {
      assertThatThrownBy(() -> session.check(ContractRule.REPORTS_ARE_NOT_DELAYED))
          .hasMessageContaining("without an informer");
    } finally {
      session.close();
    }
  }
}
