package io.github.csihealth.csi.mount;

import static java.util.Objects.requireNonNull;

import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.mount.MountTableCache.TableAge;
import io.github.csihealth.csi.mount.internal.table.KubeletPaths;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.File;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Checks the volume of a {@code NodeGetVolumeHealth} request, at its publish path or else at its
 * staging path. {@link MountHealth#get} describes the rules. The <i>target</i> is the directory or
 * file at the publish path. Thread-safe.
 */
final class RequestCheck {

  /**
   * How long the kubelet waits for a driver to mount a volume on the target that it has created.
   */
  private static final Duration PUBLISH_TIME = Duration.ofMinutes(2);

  private final CheckRunner runner;
  private final MountTableCache tables;
  private final HistoryStore histories;
  private final Function<Path, VolumeAccess> access;
  private final Time time;

  RequestCheck(
      CheckRunner runner,
      MountTableCache tables,
      HistoryStore histories,
      Function<Path, VolumeAccess> access,
      Time time) {
    this.runner = runner;
    this.tables = tables;
    this.histories = histories;
    this.access = access;
    this.time = time;
  }

  /** Returns the health of the volume, or empty if there is nothing to check at either path. */
  Optional<VolumeHealthReport> check(HealthRequest request) {
    try {
      Optional<VolumeHealthReport> published = checkPublished(request.volumePublishPath());
      if (published.isPresent()) {
        return published;
      }
      String stagingPath = request.stagingTargetPath();
      return stagingPath.isEmpty() ? Optional.empty() : checkStaged(Path.of(stagingPath));
    } catch (InvalidPathException e) {
      return Optional.of(
          MountFault.CHECK_FAILED.report(
              "invalid path; non-ASCII paths need a locale such as LANG=C.UTF-8"));
    }
  }

  /** Checks a publish path. Returns empty if the request has none, or the path does not exist. */
  private Optional<VolumeHealthReport> checkPublished(String publishPath) {
    if (publishPath.isEmpty()) {
      return Optional.empty();
    }
    Path path = Path.of(publishPath);
    VolumeHealthReport report =
        requireNonNull(runner.check(List.of(path), TableAge.RECENT, access).get(path)).report();
    if (MountFault.PATH_NOT_FOUND.isIn(report)) {
      histories.forgetReport(path); // If the path is created again, it counts as new.
      return Optional.empty();
    }
    if (isMissing(report) && mayAwaitItsMount(path)) {
      return Optional.of(MountFault.CHECK_FAILED.report("the volume is not published yet"));
    }
    histories.rememberReport(path, report);
    return Optional.of(report);
  }

  /** Whether the path exists, but has no mount or no block device. */
  private static boolean isMissing(VolumeHealthReport report) {
    return MountFault.MISSING.isIn(report) || MountFault.DEVICE_MISSING.isIn(report);
  }

  /**
   * Whether the driver may still be mounting the volume: its target is new, and has had no report.
   */
  private boolean mayAwaitItsMount(Path target) {
    if (histories.lastReport(target).isPresent()) {
      return false;
    }
    File file = target.toFile();
    return isFileOrEmptyDirectory(file) && isNew(file);
  }

  /** Whether a target looks unused. The target of a raw block volume is a file. */
  private static boolean isFileOrEmptyDirectory(File target) {
    String[] entries = target.list();
    if (entries == null) { // The target is no directory, or cannot be listed.
      return target.isFile();
    }
    return entries.length == 0;
  }

  private boolean isNew(File target) {
    return Instant.ofEpochMilli(target.lastModified()).plus(PUBLISH_TIME).isAfter(time.now());
  }

  /** Checks the paths that are in use at a staging path. Returns empty if there are none. */
  private Optional<VolumeHealthReport> checkStaged(Path stagingPath) {
    try {
      Map<Path, Finding> findings =
          runner.checkAndRemember(findPathsInUse(stagingPath), TableAge.RECENT, access);
      // Drop the paths that went out of use during the check: an unstaged volume is not a fault.
      findings.keySet().retainAll(findPathsInUse(stagingPath));
      if (findings.isEmpty()) {
        return Optional.empty();
      }
      return Optional.of(
          VolumeHealthReport.combine(findings.values().stream().map(Finding::report).toList()));
    } catch (IOException e) {
      return Optional.of(MountTableCache.reportFailure(e));
    }
  }

  /** Returns the mount points at or in a staging path, and the devices published from there. */
  private List<Path> findPathsInUse(Path stagingPath) throws IOException {
    return Stream.concat(
            tables.getOrRead(TableAge.RECENT).mountPointsAtOrIn(stagingPath).stream(),
            KubeletPaths.publishedDevices(stagingPath).stream())
        .toList();
  }
}
