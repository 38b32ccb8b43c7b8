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

/**
 * Scans all volumes in the background, and serves the latest result to the list RPC. Use it if a
 * scan of your backend takes longer than the RPC's timeout, and otherwise delete it.
 *
 * <p>The scheduler's thread writes the fields, and the threads of the RPCs read them.
 */
class BackgroundScan implements HealthSource<Map<String, VolumeHealthReport>> {
  private static final Duration SCAN_DELAY = Duration.ofSeconds(30);
  private static final Duration MAX_AGE = Duration.ofMinutes(3);

  private record Snapshot(Map<String, VolumeHealthReport> reports, long startNanos) {}

  private final CountDownLatch firstAttempt = new CountDownLatch(1);
  private volatile Snapshot latest; // Null until a scan has succeeded.
  private volatile String lastError = "none";

  BackgroundScan(
      Callable<Map<String, VolumeHealthReport>> scan, ScheduledExecutorService scheduler) {
    scheduler.scheduleWithFixedDelay(
        () -> refresh(scan), 0, SCAN_DELAY.toSeconds(), TimeUnit.SECONDS);
  }

  private void refresh(Callable<Map<String, VolumeHealthReport>> scan) {
    // Measure the age from the start of the scan, when its oldest result is read.
    long start = System.nanoTime();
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
    return snapshot.reports();
  }
}
