package io.github.csihealth.csi.mount;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.github.csihealth.csi.mount.Finding.Content;
import io.github.csihealth.csi.mount.Watchdog.Kind;
import io.github.csihealth.csi.mount.Watchdog.Step;
import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.device.DeviceFiles;
import io.github.csihealth.csi.mount.internal.device.DirectRead;
import io.github.csihealth.csi.mount.internal.device.Sysfs;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Checks the devices under a volume: first with a {@link DeviceWatch}, then with a direct read
 * where the {@link ReadPolicy} allows one. Nothing is written.
 */
final class DeviceCheck {

  /**
   * The context of one check.
   *
   * @param deviceNumber the {@code major:minor} of the device
   */
  private record Run(String deviceNumber, DeviceHistory history, Round round, DeviceWatch watch) {}

  private final CheckOptions options;
  private final Watchdog watchdog;

  DeviceCheck(CheckOptions options, Watchdog watchdog) {
    this.options = options;
    this.watchdog = watchdog;
  }

  /** Checks the devices under a file system, which does not notice their loss while it is idle. */
  CompletableFuture<Finding> checkUnder(Mount mount, DeviceHistory history, Round round) {
    return round.checkDeviceOnce(
        mount.device(),
        () -> {
          Run run = newRun(mount.device(), history, round, stack -> stack.readUnder(mount));
          return watchAndRead(run, device -> startReadUnder(mount, device, run));
        });
  }

  /** Checks the device of a raw block volume. */
  CompletableFuture<Finding> checkRaw(Path file, DeviceHistory history, Round round) {
    String number;
    Content content;
    try {
      number = DeviceFiles.numberOf(file);
      boolean isReadOnly = Sysfs.readOptional(round.devices().findLink(number), "ro").equals("1");
      content = isReadOnly ? Content.READ_ONLY_BLOCK_DEVICE : Content.BLOCK_DEVICE;
    } catch (IOException e) {
      return completedFuture(Finding.of(SystemError.report("finding the device", e)));
    }
    Run run = newRun(number, history, round, stack -> Optional.of(stack.readByNumber(number)));
    return watchAndRead(
            run, device -> readWithTimeout(run, device, () -> readRaw(device, file, round)))
        .thenApply(found -> found.withContent(content));
  }

  private Run newRun(
      String deviceNumber, DeviceHistory history, Round round, DeviceSampler.Lookup lookup) {
    var sampler =
        new DeviceSampler(options, watchdog, round.table(), history, deviceNumber, lookup);
    return new Run(deviceNumber, history, round, new DeviceWatch(options, history, sampler));
  }

  private static CompletableFuture<Finding> watchAndRead(
      Run run, Function<Device, CompletableFuture<Finding>> read) {
    return run.watch()
        .start(run.round().devices())
        .thenCompose(ofSysfs -> readIfUp(run, ofSysfs, read));
  }

  /** Starts the read if sysfs shows the device as up. The read itself consults the read policy. */
  private static CompletableFuture<Finding> readIfUp(
      Run run, Finding ofSysfs, Function<Device, CompletableFuture<Finding>> read) {
    Device device = ofSysfs.device();
    if (device == null || !device.isUp()) {
      return completedFuture(ofSysfs);
    }
    // A busy device needs no read, unless its last read has failed. The kernel also counts failed
    // requests as completed, so its counters cannot show a recovery.
    if (run.watch().isBusy() && !run.history().hasFailedRead()) {
      run.round().readPolicy().markBusy(device);
    }
    return read.apply(device)
        .thenApply(
            ofRead -> {
              run.history().recordRead(hasReadFailed(ofRead, ofSysfs));
              return ofRead.plusMountReport(ofSysfs.mountReport());
            });
  }

  /**
   * Whether a read has found a problem that sysfs did not show: an error, a hang or a failed check.
   *
   * <p>A read that finds nothing repeats the device report from sysfs. That is so if the read has
   * worked, was skipped, had its denial ignored, or timed out while the device completed other
   * requests.
   */
  private static boolean hasReadFailed(Finding ofRead, Finding ofSysfs) {
    return !ofRead.report().equals(ofSysfs.deviceReport());
  }

  /** Starts the read of the devices of a file system, if this process can see them in /dev. */
  private CompletableFuture<Finding> startReadUnder(Mount mount, Device device, Run run) {
    Map<Device, Path> files;
    try {
      files = findFilesOfMembers(device);
    } catch (IOException e) {
      return completedFuture(failedCheckUnlessDenied(device, e));
    }
    if (files.isEmpty()) {
      return completedFuture(findingOf(device));
    }
    return readWithTimeout(run, device, () -> readMembers(device, files, mount, run.round()));
  }

  /**
   * Returns the files in {@code /dev} of the members that are up. The paths of a multipath device
   * are not members, and must not be read: reading a standby path can make an array fail over.
   */
  private Map<Device, Path> findFilesOfMembers(Device device) throws IOException {
    var files = new LinkedHashMap<Device, Path>();
    for (Device member : device.members()) {
      if (member.isUp()) {
        DeviceFiles.find(member, options.root()).ifPresent(file -> files.put(member, file));
      }
    }
    return files;
  }

  private static Finding readMembers(
      Device device, Map<Device, Path> files, Mount mount, Round round) {
    try {
      var probed = new HashMap<String, Device>();
      for (Map.Entry<Device, Path> file : files.entrySet()) {
        Device member = file.getKey();
        if (round.readPolicy().mayRead(member)) {
          probed.put(member.kernelName(), DirectRead.probeUnder(mount, member, file.getValue()));
        }
      }
      if (device.isPool()) { // Derive the pool's state again, from what the reads have shown.
        return findingOf(round.devices().readUnder(mount, probed).orElse(device));
      }
      return findingOf(probed.getOrDefault(device.kernelName(), device));
    } catch (IOException e) {
      return failedCheckUnlessDenied(device, e);
    }
  }

  private Finding readRaw(Device device, Path publishPath, Round round) {
    try {
      if (!round.readPolicy().mayRead(device)) {
        return findingOf(device);
      }
      // The file in /dev is preferred, because an open publish path cannot be unmounted.
      Path file = DeviceFiles.find(device, options.root()).orElse(publishPath);
      return findingOf(DirectRead.probeRaw(device, file));
    } catch (IOException e) {
      return options.isPrivileged() ? failedCheck(device, e) : failedCheckUnlessDenied(device, e);
    }
  }

  /** Runs a read under the watchdog, because it may hang. */
  private CompletableFuture<Finding> readWithTimeout(
      Run run, Device device, Supplier<Finding> read) {
    Step step = Step.onDevice(Kind.DEVICE, run.deviceNumber(), /* subject= */ run.deviceNumber());
    return watchdog
        .run(step, run.round().table(), () -> completedFuture(read.get()))
        .thenCompose(
            found -> found.isStuck() ? reportTimeout(run, device, found) : completedFuture(found));
  }

  /**
   * Reports a read that timed out as a hang. There are two exceptions: an earlier read found, after
   * its own timeout, that the device is down; or the read only waits in the queue of a device that
   * completes other requests.
   *
   * @param timedOut the watchdog's finding, which includes the late result of an earlier read
   */
  private static CompletableFuture<Finding> reportTimeout(
      Run run, Device device, Finding timedOut) {
    Device ofEarlierRead = timedOut.device();
    if (ofEarlierRead != null && !ofEarlierRead.isUp()) {
      return completedFuture(timedOut);
    }
    Device hanging = device.withProblem("reading the device hangs");
    // The watchdog puts every timeout in the mount report. Move this timeout to the device report,
    // so that an inspection blames the device instead of the file system.
    VolumeHealthReport timeoutReport = timedOut.mountReport();
    Finding hang = Finding.NOTHING.withDevice(hanging, timeoutReport);
    return run.watch()
        .checkForProgress()
        .thenApply(hasProgressed -> hasProgressed ? findingOf(device).asStuck() : hang.asStuck());
  }

  private static Finding findingOf(Device device) {
    return Finding.NOTHING.withDevice(device, device.report());
  }

  private static Finding failedCheck(Device device, IOException error) {
    String message = DirectRead.describeFailure(device.name(), error);
    return findingOf(device).plusMountReport(MountFault.CHECK_FAILED.report(message));
  }

  /** Ignores a denied read, because a container may see a device that it cannot open. */
  private static Finding failedCheckUnlessDenied(Device device, IOException error) {
    return SystemError.of(error) == SystemError.DENIED
        ? findingOf(device)
        : failedCheck(device, error);
  }
}
