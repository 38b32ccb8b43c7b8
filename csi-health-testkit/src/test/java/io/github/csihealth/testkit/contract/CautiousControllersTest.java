package io.github.csihealth.testkit.contract;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Comparators;
import io.github.csihealth.csi.HealthPoller;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.opentest4j.TestAbortedException;

/** Controllers may back off, wait or exit during an outage, as long as they resume after it. */
@Tag("slow")
class CautiousControllersTest {
  private Duration longPause = Duration.ofMillis(100);
  private ContractSession session;

  private interface Starter {
    ControllerUnderTest start(ContractEnvironment env) throws Exception;
  }

  /** Doubles its pause after each failed poll, up to a cap. */
  private static final class Backoff {
    private final Duration cap;
    private Duration pause = Duration.ZERO;
    private Instant nextPoll = Instant.MIN;

    Backoff(Duration cap) {
      this.cap = cap;
    }

    void poll(PlainController controller, Instant now) throws Exception {
      if (now.isBefore(nextPoll)) {
        return;
      }
      try {
        controller.poll();
        pause = Duration.ZERO;
      } catch (StatusRuntimeException | IOException e) {
        pause = Comparators.min(pause.multipliedBy(2).plusSeconds(1), cap);
        nextPoll = now.plus(pause);
      }
    }
  }

  private void checkDriverOutages(Starter starter) throws Exception {
    open(starter);
    session.check(ContractRule.DRIVER_OUTAGES_ARE_SURVIVED);
  }

  private void open(Starter starter) throws IOException {
    var contract =
        new ControllerContract() {
          @Override
          protected ControllerUnderTest start(ContractEnvironment env) throws Exception {
            return starter.start(env);
          }
        };
    // Without these rules, fewer outages remain.
    var options =
        new ContractOptions()
            .timeout(Duration.ofSeconds(2))
            .disable(ContractRule.DRIVERS_WITHOUT_LIST_ARE_POLLED, ContractRule.HUNG_RPCS_TIME_OUT);
    options.longPause = longPause;
    session = new ContractSession(contract, options);
  }

  private static ControllerUnderTest exitingAfterTenFailures(ContractEnvironment env) {
    return ControllerUnderTest.loop(
        () -> {
          var controller = new PlainController(env, Set.of(), false);
          int failures = 0;
          while (failures < 10) {
            try {
              controller.poll();
              failures = 0;
            } catch (StatusRuntimeException e) {
              failures++;
            }
            Thread.sleep(5);
          }
        });
  }

  @AfterEach
  void close() throws Exception {
    session.close();
  }

  private static Starter backingOffUpTo(Duration cap) {
    return env -> {
      var controller = new PlainController(env, Set.of(), false);
      var backoff = new Backoff(cap);
      return ControllerUnderTest.stepped(() -> backoff.poll(controller, env.clock().instant()));
    };
  }

  @Test
  void aBackoffOfUpToTwoHoursPasses() {
    assertThatCode(() -> checkDriverOutages(backingOffUpTo(Duration.ofHours(2))))
        .doesNotThrowAnyException();
  }

  @Test
  void holdingWritesBackAfterAFailurePasses() {
    Starter holding =
        env -> {
          var controller = new PlainController(env, Set.of(), false);
          var poller = HealthPoller.on(env.driverChannel());
          var backoff = new Backoff(Duration.ofHours(2));
          return ControllerUnderTest.stepped(
              () -> {
                if (env.clock().instant().isBefore(backoff.nextPoll)) {
                  var unused = poller.poll(List.of(), List.of());
                }
                backoff.poll(controller, env.clock().instant());
              });
        };

    assertThatCode(() -> checkDriverOutages(holding)).doesNotThrowAnyException();
  }

  @Test
  void aBackoffThatGrowsAsLongAsTheOutageFails() {
    assertThatThrownBy(() -> checkDriverOutages(backingOffUpTo(Duration.ofDays(365))))
        .hasMessageContainingAll("DRIVER_OUTAGES_ARE_SURVIVED is violated", "cap the backoff");
  }

  @Test
  void aPauseOfADayFailsEvenIfSomeStepsAreIdle() throws IOException {
    Starter pausing =
        env -> {
          var controller = new PlainController(env, Set.of(), false);
          var steps = new AtomicInteger();
          var nextPoll = new AtomicReference<>(Instant.MIN);
          return ControllerUnderTest.stepped(
              () -> {
                if (steps.incrementAndGet() % 2 == 0
                    || env.clock().instant().isBefore(nextPoll.get())) {
                  return;
                }
                try {
                  controller.poll();
                } catch (StatusRuntimeException e) {
                  nextPoll.set(env.clock().instant().plus(Duration.ofDays(1)));
                }
              });
        };

    open(pausing);
    assertThatThrownBy(() -> session.check(ContractRule.FAILED_RPCS_CLEAR_NOTHING))
        .hasMessageStartingWith("FAILED_RPCS_CLEAR_NOTHING is violated");
  }

  @Test
  void aStartThatBlocksUntilTheDriverRespondsPasses() {
    Starter waiting =
        env -> {
          while (true) {
            try {
              return PlainController.stepped(env, Set.of(), false);
            } catch (StatusRuntimeException e) {
              Thread.sleep(5);
            }
          }
        };

    assertThatCode(() -> checkDriverOutages(waiting)).doesNotThrowAnyException();
  }

  @Test
  void aControllerThatExitsDuringALastingOutageIsRestarted() {
    assertThatCode(() -> checkDriverOutages(CautiousControllersTest::exitingAfterTenFailures))
        .doesNotThrowAnyException();
  }

  @Test
  void aControllerThatStaysIdleAfterAFailedStartFailsInRealTimeToo() {
    Starter idling =
        env -> {
          try {
            new PlainController(env, Set.of(), false).close();
            return exitingAfterTenFailures(env);
          } catch (StatusRuntimeException e) {
            return ControllerUnderTest.running(() -> {});
          }
        };

    assertThatThrownBy(() -> checkDriverOutages(idling))
        .hasMessageContainingAll("DRIVER_OUTAGES_ARE_SURVIVED is violated", "The outage is over");
  }

  @Test
  @Tag("nightly")
  void aCircuitBreakerThatOutlastsThreeTimeoutsSkipsTheRule() {
    longPause = new ContractOptions().longPause;
    Starter pausing =
        env ->
            ControllerUnderTest.loop(
                () -> {
                  while (true) {
                    try (var controller = new PlainController(env, Set.of(), false)) {
                      while (true) {
                        controller.poll();
                        Thread.sleep(5);
                      }
                    } catch (StatusRuntimeException e) {
                      Thread.sleep(12_000);
                    }
                  }
                });

    assertThatThrownBy(() -> checkDriverOutages(pausing))
        .isInstanceOf(TestAbortedException.class)
        .hasMessageContaining("shorten its pause");
  }
}
