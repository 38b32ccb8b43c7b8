package io.github.csihealth.csi.mount;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.github.csihealth.csi.mount.DeviceWatch.Outcome;
import io.github.csihealth.csi.mount.Finding.Content;
import io.github.csihealth.csi.mount.internal.device.Activity;
import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.device.DeviceFiles;
import io.github.csihealth.csi.mount.internal.device.Sysfs;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Checks the devices under a volume: first in sysfs with a {@link DeviceWatch}, then with a {@link
 * DeviceReader}. Nothing is written. Thread-safe.
 */
final class DeviceCheck {

  /** The context of one check. */
  private record Run(DeviceHistory history, Round round, DeviceSampler sampler) {}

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
          var reader = new DeviceReader(options, watchdog, round, mount.device());
          return watchAndRead(run, device -> reader.startUnder(mount, device));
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
    var reader = new DeviceReader(options, watchdog, round, number);
    return watchAndRead(run, device -> reader.startRaw(file, device))
        .thenApply(found -> found.withContent(content));
  }

  private Run newRun(
      String deviceNumber, DeviceHistory history, Round round, DeviceSampler.Lookup lookup) {
    var sampler =
        new DeviceSampler(options, watchdog, round.table(), history, deviceNumber, lookup);
    return new Run(history, round, sampler);
  }

  private CompletableFuture<Finding> watchAndRead(
      Run run, Function<Device, CompletableFuture<Finding>> read) {
    DeviceSample known = run.history().lastSample();
    run.history().recordCheck(options.time().read());
    return run.sampler()
        .sample(run.round().devices())
        .thenCompose(first -> DeviceWatch.start(options, run.sampler(), known, first))
        .thenCompose(watched -> readIfUp(run, watched, read));
  }

  /** Starts the read if sysfs shows the device as up. */
  private static CompletableFuture<Finding> readIfUp(
      Run run, Outcome watched, Function<Device, CompletableFuture<Finding>> read) {
    Finding ofSysfs = watched.finding();
    Device device = ofSysfs.device();
    if (device == null || !device.isUp()) {
      return completedFuture(ofSysfs);
    }
    // Completed requests show that a device works, unless the last read has contradicted sysfs: the
    // kernel also counts failed requests as completed.
    if (watched.isBusy() && !run.history().hasReadContradictedSysfs()) {
      // By default, the policy now makes the reader skip the device. The decision is left to the
      // policy, because Ext4Check consults it too.
      run.round().readPolicy().markBusy(device);
    }
    return read.apply(device)
        .thenCompose(
            ofRead ->
                ofRead.isStuck()
                    ? reportTimeout(run, watched, device, ofRead)
                    : completedFuture(ofRead))
        .thenApply(
            ofRead -> {
              // A read that is skipped or finds nothing new repeats the report from sysfs.
              boolean contradictsSysfs = !ofRead.report().equals(ofSysfs.deviceReport());
              run.history().recordRead(contradictsSysfs);
              return ofRead.plusMountReport(ofSysfs.mountReport());
            });
  }

  /**
   * Reports a read that timed out as a hang. There are two exceptions: an earlier read found, after
   * its own timeout, that the device is down; or the read only waits in the queue of a device that
   * completes other requests.
   *
   * @param timedOut the watchdog's finding, which includes the late result of an earlier read
   */
  private static CompletableFuture<Finding> reportTimeout(
      Run run, Outcome watched, Device device, Finding timedOut) {
    Device ofEarlierRead = timedOut.device();
    if (ofEarlierRead != null && !ofEarlierRead.isUp()) {
      return completedFuture(timedOut);
    }
    return checkForProgress(run.sampler(), watched)
        .thenApply(
            hasProgressed ->
                hasProgressed
                    ? Finding.ofDevice(device, device.report()).asStuck()
                    : findingOfHang(device, timedOut));
  }

  private static Finding findingOfHang(Device device, Finding timedOut) {
    Device hanging = device.withState(device.state(), "reading the device hangs");
    // The watchdog puts every timeout in the mount report. Move this timeout to the device report,
    // so that an inspection blames the device instead of the file system.
    VolumeHealthReport timeoutReport = timedOut.mountReport();
    return Finding.ofDevice(hanging, timeoutReport).asStuck();
  }

  /**
   * Finds out whether the device is completing requests. Unless the watch has already seen that, it
   * takes another sample, and compares its counters with those at the end of the watch.
   */
  private static CompletableFuture<Boolean> checkForProgress(
      DeviceSampler sampler, Outcome watched) {
    if (watched.isProgressingUnderLoad()) {
      return completedFuture(true);
    }
    Activity before = watched.activity();
    if (before == null) {
      return completedFuture(false);
    }
    return sampler
        .sampleAgain()
        .thenApply(
            sample -> {
              Activity after = sample.activity();
              return after != null && after.hasProgressedSince(before);
            });
  }
}
