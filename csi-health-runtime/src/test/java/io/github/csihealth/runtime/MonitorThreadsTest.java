package io.github.csihealth.runtime;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;

import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Closing a monitor ends its threads, although none of their timers fires. */
@Timeout(600)
class MonitorThreadsTest {
  private static final String PREFIX = "csi-health-";
  private static final List<String> WORKING =
      List.of(
          "monitor",
          "leader",
          "leader-election",
          "dispatcher",
          "source",
          "informer-persistentvolumes",
          "informer-persistentvolumeclaims");

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  /**
   * A thread inherits its group, which sets this monitor's threads apart from those of other tests.
   */
  private final ThreadGroup group = new ThreadGroup("monitor");

  private HealthMonitor start() {
    return HealthMonitor.builder(
            StreamInterceptor.pinged(Clients.plain(server.url())), "csi.vendor.com")
        .source(() -> {
          Thread.sleep(NEVER.toMillis());
          return Map.of();
        })
        .timeout(NEVER)
        .stallTimeout(NEVER)
        .leaderElection(
            LeaderElection.in("storage").withTiming(NEVER, NEVER.dividedBy(2), NEVER.dividedBy(6)))
        .logger(new RecordingLogger())
        .start();
  }

  /** The idle timer is left out, because all monitors share it. */
  private List<String> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(
            thread -> group.equals(thread.getThreadGroup()) && thread.getName().startsWith(PREFIX))
        .map(thread -> thread.getName().substring(PREFIX.length()))
        .filter(name -> !name.equals("idle-timer"))
        .toList();
  }

  @Test
  void closingEndsAllThreads() throws Exception {
    var starting = new FutureTask<>(this::start);
    new Thread(group, starting).start();
    HealthMonitor monitor = starting.get();
    try {
      eventually("all threads work", () -> threads().containsAll(WORKING));
    } finally {
      eventuallyReturns("the monitor closes", monitor::close);
    }

    eventually("all threads end", () -> threads().isEmpty());
  }
}
