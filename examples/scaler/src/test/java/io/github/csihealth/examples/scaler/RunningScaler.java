package io.github.csihealth.examples.scaler;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.testkit.ManualClock;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;

/** A scaler on a test's clock, whose watcher is up to date at each poll. */
final class RunningScaler implements AutoCloseable {

  /** Lets the scaler act on the health that a test stores without a monitor. */
  static final String[] TRUSTING = {"--act", "--trust-without-heartbeat=" + Database.DRIVER};

  private final ManualClock clock;
  private final HealthWatcher watcher;
  private final ScheduledExecutorService scheduler;
  private final Future<?> catchingUp;
  private final Future<?> polling;

  RunningScaler(KubernetesClient client, ManualClock clock, String... args) {
    this(client, client, clock, args);
  }

  RunningScaler(
      KubernetesClient watcherClient, KubernetesClient client, ManualClock clock, String... args) {
    this.clock = clock;
    Flags flags = Flags.parse(args);
    watcher = assertDoesNotThrow(() -> flags.watcher(watcherClient).clock(clock).start());
    scheduler = clock.scheduler();
    // Tasks that are due at the same time run in the order in which they were scheduled.
    catchingUp = scheduler.scheduleWithFixedDelay(this::catchUp, 0, 30, SECONDS);
    polling = Scaler.start(client, watcher, flags, clock, scheduler);
  }

  /** Advances the clock, once the watcher has seen all changes so far. */
  void runFor(Duration time) {
    catchUp();
    clock.advance(time);
  }

  private void catchUp() {
    assertDoesNotThrow(watcher::awaitCaughtUp);
  }

  @Override
  public void close() {
    scheduler.shutdown();
    watcher.close();
    assertThat(catchingUp).as("the watcher has always caught up").isCancelled();
    assertThat(polling).as("the scaler has not crashed").isCancelled();
  }
}
