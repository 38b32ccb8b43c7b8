package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.DRIVERS_WITHOUT_LIST_ARE_POLLED;
import static io.github.csihealth.testkit.contract.ContractRule.DRIVER_OUTAGES_ARE_SURVIVED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_RPCS_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.HUNG_RPCS_TIME_OUT;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Comparators;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.testkit.contract.ContractFixture.Starter;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.opentest4j.TestAbortedException;

/** Controllers may back off, wait or exit during an outage, as long as they resume after it. */
@Tag("slow")
class CautiousControllersTest {
  private static final long POLL_INTERVAL_MILLIS = 5;
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** After an outage, the contract waits three timeouts for a controller, and then this long. */
  private static final Duration DEFAULT_LONG_PAUSE = new ContractOptions().longPause;

  /** Without the two disabled rules, the contract plays fewer outages. */
  private final ContractOptions options =
      new ContractOptions()
          .timeout(TIMEOUT)
          .disable(DRIVERS_WITHOUT_LIST_ARE_POLLED, HUNG_RPCS_TIME_OUT);

  @AutoClose private final ContractFixture contract = new ContractFixture(options);

  @BeforeEach
  void shortenTheWaitForAPausedController() {
    options.longPause = Duration.ofMillis(100); // Only tests change it, so it has no setter.
  }

  /** Doubles its pause after each failed poll, up to a cap. */
  private static final class Backoff {
    private final Duration cap;
    private Duration pause = Duration.ZERO;
    private Instant nextPoll = Instant.MIN;

    Backoff(Duration cap) {
      this.cap = cap;
    }

    boolean isPausedAt(Instant now) {
      return now.isBefore(nextPoll);
    }

    void poll(PlainController controller, Instant now) throws Exception {
      if (isPausedAt(now)) {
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

  private static ControllerUnderTest exitingAfterTenFailures(ContractEnvironment env) {
    return ControllerUnderTest.loop(() -> {
      var controller = PlainController.listing(env);
      int failures = 0;
      while (failures < 10) {
        try {
          controller.poll();
          failures = 0;
        } catch (StatusRuntimeException e) {
          failures++;
        }
        Thread.sleep(POLL_INTERVAL_MILLIS);
      }
    });
  }

  private static Starter backingOffUpTo(Duration cap) {
    return env -> {
      var controller = PlainController.listing(env);
      var backoff = new Backoff(cap);
      return ControllerUnderTest.stepped(() -> backoff.poll(controller, env.clock().instant()));
    };
  }

  @Test
  void aBackoffOfUpToTwoHoursPasses() throws Exception {
    contract.open(backingOffUpTo(Duration.ofHours(2)));

    contract.assertPasses(DRIVER_OUTAGES_ARE_SURVIVED);
  }

  @Test
  void holdingWritesBackAfterAFailurePasses() throws Exception {
    Starter holding =
        env -> {
          var controller = PlainController.listing(env);
          var poller = HealthPoller.on(env.driverChannel());
          var backoff = new Backoff(Duration.ofHours(2));
          return ControllerUnderTest.stepped(() -> {
            if (backoff.isPausedAt(env.clock().instant())) {
              var unused = poller.poll(List.of(), List.of()); // It polls, but writes nothing.
            }
            backoff.poll(controller, env.clock().instant());
          });
        };

    contract.open(holding);

    contract.assertPasses(DRIVER_OUTAGES_ARE_SURVIVED);
  }

  @Test
  void aBackoffThatGrowsAsLongAsTheOutageFails() throws Exception {
    Duration asGoodAsNoCap = Duration.ofDays(365);
    contract.open(backingOffUpTo(asGoodAsNoCap));

    assertThatThrownBy(() -> contract.check(DRIVER_OUTAGES_ARE_SURVIVED))
        .hasMessageContainingAll("DRIVER_OUTAGES_ARE_SURVIVED is violated", "cap the backoff");
  }

  @Test
  void aPauseOfADayFailsEvenIfSomeStepsAreIdle() throws Exception {
    Starter pausing =
        env -> {
          var controller = PlainController.listing(env);
          var steps = new AtomicInteger();
          var nextPoll = new AtomicReference<>(Instant.MIN);
          return ControllerUnderTest.stepped(() -> {
            // An idle step neither polls nor reads the clock.
            boolean isIdleStep = steps.incrementAndGet() % 2 == 0;
            if (isIdleStep || env.clock().instant().isBefore(nextPoll.get())) {
              return;
            }
            try {
              controller.poll();
            } catch (StatusRuntimeException e) {
              nextPoll.set(env.clock().instant().plus(Duration.ofDays(1)));
            }
          });
        };

    contract.open(pausing);

    assertThatThrownBy(() -> contract.check(FAILED_RPCS_CLEAR_NOTHING))
        .hasMessageStartingWith("FAILED_RPCS_CLEAR_NOTHING is violated");
  }

  @Test
  void aStartThatBlocksUntilTheDriverRespondsPasses() throws Exception {
    Starter waiting =
        env -> {
          while (true) {
            try {
              return PlainController.listing(env).stepped();
            } catch (StatusRuntimeException e) {
              Thread.sleep(POLL_INTERVAL_MILLIS);
            }
          }
        };

    contract.open(waiting);

    contract.assertPasses(DRIVER_OUTAGES_ARE_SURVIVED);
  }

  @Test
  void aControllerThatExitsDuringALastingOutageIsRestarted() throws Exception {
    contract.open(CautiousControllersTest::exitingAfterTenFailures);

    contract.assertPasses(DRIVER_OUTAGES_ARE_SURVIVED);
  }

  @Test
  void aControllerThatStaysIdleAfterAFailedStartFailsInRealTimeToo() throws Exception {
    Starter idling =
        env -> {
          try {
            PlainController.listing(env).close(); // This throws if the driver is down.
            return exitingAfterTenFailures(env);
          } catch (StatusRuntimeException e) {
            return ControllerUnderTest.running(() -> {});
          }
        };

    contract.open(idling);

    assertThatThrownBy(() -> contract.check(DRIVER_OUTAGES_ARE_SURVIVED))
        .hasMessageContainingAll("DRIVER_OUTAGES_ARE_SURVIVED is violated", "The outage is over");
  }

  @Test
  @Tag("nightly")
  void aCircuitBreakerThatOutlastsThreeTimeoutsSkipsTheRule() throws Exception {
    // The controller resumes after the three timeouts, but within the long pause that follows them.
    options.longPause = DEFAULT_LONG_PAUSE;
    Duration sixTimeouts = TIMEOUT.multipliedBy(6);
    Starter pausing =
        env ->
            ControllerUnderTest.loop(() -> {
              while (true) {
                try (var controller = PlainController.listing(env)) {
                  while (true) {
                    controller.poll();
                    Thread.sleep(POLL_INTERVAL_MILLIS);
                  }
                } catch (StatusRuntimeException e) {
                  Thread.sleep(sixTimeouts.toMillis());
                }
              }
            });

    contract.open(pausing);

    assertThatThrownBy(() -> contract.check(DRIVER_OUTAGES_ARE_SURVIVED))
        .isInstanceOf(TestAbortedException.class)
        .hasMessageContaining("shorten its pause");
  }
}
