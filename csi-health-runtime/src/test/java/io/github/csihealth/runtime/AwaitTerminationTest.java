package io.github.csihealth.runtime;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.runtime.FaultInjector.Place;
import io.github.csihealth.runtime.testing.Gateway;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@link HealthMonitor#awaitTermination} waits for a failure to be logged, but not forever. */
@Timeout(600)
class AwaitTerminationTest {
  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Gateway gateway = new Gateway(server.url());
  private final FaultInjector faults = new FaultInjector();

  @AfterEach
  void repair() {
    faults.repair();
  }

  private HealthMonitor startFailingMonitorWithAHungLogger(Duration stallTimeout) {
    gateway.respondTo(".*", 401, "");
    faults.inject(Place.LOGGER_ON_MONITOR_THREAD, FaultInjector.Kind.HANG);
    return HealthMonitor.builder(gateway, "csi.vendor.com")
        .source(() -> Map.of())
        .stallTimeout(stallTimeout)
        .logger(faults.logger())
        .start();
  }

  @Test
  void theFailureIsLoggedBeforeAwaitTerminationThrows() throws Exception {
    try (HealthMonitor monitor = startFailingMonitorWithAHungLogger(NEVER)) {
      var isLoggedByThen =
          new FutureTask<>(() -> {
            assertThatThrownBy(monitor::awaitTermination).isInstanceOf(MonitorException.class);
            return faults.log().has("the health monitor has stopped");
          });
      faults.awaitHit();
      var waiter = new Thread(isLoggedByThen);
      waiter.start();
      eventually(
          "it waits or has thrown",
          () -> waiter.getState() == Thread.State.WAITING || isLoggedByThen.isDone());

      faults.repair();

      assertThat(isLoggedByThen.get()).isTrue();
    }
  }

  @Test
  void theFailureIsLoggedBeforeTheCallbackRuns() throws Exception {
    gateway.respondTo(".*", 401, "");
    var isLoggedByThen = new CompletableFuture<Boolean>();
    try (HealthMonitor monitor =
        HealthMonitor.builder(gateway, "csi.vendor.com")
            .source(() -> Map.of())
            .logger(faults.logger())
            .onFailure(failure -> isLoggedByThen.complete(faults.log().has("has stopped")))
            .start()) {
      assertThatThrownBy(monitor::awaitTermination).isInstanceOf(MonitorException.class);
      assertThat(isLoggedByThen.get()).isTrue();
    }
  }

  @Test
  void aHungLoggerDelaysTheEndOnlyUntilItIsStalled() {
    try (HealthMonitor monitor = startFailingMonitorWithAHungLogger(Duration.ofMillis(10))) {
      assertThatThrownBy(monitor::awaitTermination).isInstanceOf(MonitorException.class);
    }
  }
}
