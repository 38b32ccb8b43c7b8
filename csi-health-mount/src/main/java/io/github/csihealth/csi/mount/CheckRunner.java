package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.common.collect.Maps;
import io.github.csihealth.csi.mount.MountTableCache.TableAge;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/**
 * Runs the checks of several paths concurrently, and waits for their findings. A finding that
 * differs from the last report of its path is confirmed against a fresh mount table. Thread-safe.
 */
final class CheckRunner {

  /** The limit on concurrent checks. Those that outlast {@link #SLOW_MILLIS} do not count. */
  private static final int CONCURRENT_CHECKS = 8;

  private static final long SLOW_MILLIS = 10;

  private final CheckOptions options;
  private final MountTableCache tables;
  private final HistoryStore histories;
  private final Watchdog watchdog;
  private final PathCheck checks;

  CheckRunner(CheckOptions options, MountTableCache tables, HistoryStore histories) {
    this.options = options;
    this.tables = tables;
    this.histories = histories;
    watchdog = new Watchdog(options.timeout(), options.time(), options.time().callTimer());
    checks = new PathCheck(options, watchdog, histories);
  }

  /** Checks the paths like {@link #check}, and remembers their reports. */
  Map<Path, Finding> checkAndRemember(
      Collection<Path> paths, TableAge age, Function<Path, VolumeAccess> access) {
    Map<Path, Finding> findings = check(paths, age, access);
    findings.forEach((path, found) -> histories.rememberReport(path, found.report()));
    return findings;
  }

  /**
   * Checks the paths, without remembering their reports. A path whose health has changed is checked
   * again, unless a fresh mount table shows its mount unchanged. The volume may have been mounted
   * or unmounted after the first table was read.
   *
   * @return a mutable map with a finding for each path, in the given order
   */
  Map<Path, Finding> check(
      Collection<Path> paths, TableAge age, Function<Path, VolumeAccess> access) {
    try {
      Map<Path, Finding> findings = runRound(paths, tables.getOrRead(age), access);
      Map<Path, Finding> toConfirm =
          new LinkedHashMap<>(Maps.filterEntries(findings, this::needsConfirmation));
      if (!toConfirm.isEmpty()) {
        MountTable fresh = tables.getOrRead(TableAge.FRESH);
        toConfirm.values().removeIf(found -> hasUnchangedMount(found, fresh));
        findings.putAll(runRound(toConfirm.keySet(), fresh, access));
      }
      return findings;
    } catch (IOException e) {
      return new LinkedHashMap<>(
          Maps.toMap(paths, path -> Finding.of(MountTableCache.reportFailure(e))));
    }
  }

  /**
   * Whether the faults of a path differ from those in its last report, or it has faults but no last
   * report.
   */
  private boolean needsConfirmation(Map.Entry<Path, Finding> found) {
    VolumeHealthReport report = found.getValue().report();
    VolumeHealthReport last = histories.lastReport(found.getKey()).orElse(HEALTHY);
    if (MountFault.UNRESPONSIVE.isIn(report)) {
      return false; // A second check would wait for the timeout again.
    }
    return !report.faults().equals(last.faults());
  }

  private static boolean hasUnchangedMount(Finding found, MountTable fresh) {
    Mount mount = found.mount();
    return mount != null && fresh.isUnchanged(mount);
  }

  private Map<Path, Finding> runRound(
      Collection<Path> paths, MountTable table, Function<Path, VolumeAccess> access) {
    var round = new Round(options, table);
    var started = new LinkedHashMap<Path, CompletableFuture<Finding>>();
    var permits = new Semaphore(CONCURRENT_CHECKS);
    for (Path path : paths) {
      VolumeAccess accessOfPath =
          requireNonNull(access.apply(path), "the function passed to withAccess returned null");
      permits.acquireUninterruptibly();
      var resolver = new PathResolver(checks, watchdog, round, accessOfPath);
      // A path that is given twice is checked once.
      CompletableFuture<Finding> check = started.computeIfAbsent(path, resolver::start);
      releaseWhenDoneOrSlow(check, permits);
    }
    return new LinkedHashMap<>(Maps.transformValues(started, CompletableFuture::join));
  }

  /**
   * Releases a permit once the check is done or slow, so that hung mounts time out concurrently.
   */
  private static void releaseWhenDoneOrSlow(CompletableFuture<Finding> check, Semaphore permits) {
    var _ =
        check
            .copy() // The timeout completes only this copy, whose value is never used.
            .completeOnTimeout(Finding.NOTHING, SLOW_MILLIS, MILLISECONDS)
            .whenComplete((finding, error) -> permits.release());
  }
}
