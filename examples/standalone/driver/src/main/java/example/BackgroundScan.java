package example;

import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.driver.HealthSource;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A list source for a backend whose scan outlasts the timeout. Delete it if yours is faster. */
class BackgroundScan implements HealthSource<Map<String, VolumeHealthReport>> {
  private static final Duration PAUSE = Duration.ofSeconds(30);
  private static final Duration MAX_AGE = Duration.ofMinutes(3);

  private record Snapshot(Map<String, VolumeHealthReport> unhealthy, long startNanos) {}

  private final CountDownLatch firstAttempt = new CountDownLatch(1);
  private volatile Snapshot latest;
  private volatile String lastError = "none";

  BackgroundScan(Callable<Map<String, VolumeHealthReport>> scan, ScheduledExecutorService thread) {
    thread.scheduleWithFixedDelay(() -> refresh(scan), 0, PAUSE.toSeconds(), TimeUnit.SECONDS);
  }

  private void refresh(Callable<Map<String, VolumeHealthReport>> scan) {
    long start = System.nanoTime(); // The first page is as old as this.
    try {
      latest = new Snapshot(Map.copyOf(scan.call()), start);
    } catch (Exception e) { // An exception that escaped would cancel all later scans.
      lastError = e.getClass().getName();
    } finally {
      firstAttempt.countDown();
    }
  }

  @Override
  public Map<String, VolumeHealthReport> get(HealthRequest request) throws Exception {
    firstAttempt.await();
    Snapshot snapshot = latest;
    if (snapshot == null || System.nanoTime() - snapshot.startNanos() > MAX_AGE.toNanos()) {
      throw Status.UNAVAILABLE.withDescription("no recent scan; last error: " + lastError).asException();
    }
    return snapshot.unhealthy();
  }
}
