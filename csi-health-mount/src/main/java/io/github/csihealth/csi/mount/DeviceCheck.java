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
 * One check of the block devices under a volume. It writes nothing, and has two steps:
 *
 * <ol>
 *   <li>The <em>watch</em> ({@link DeviceWatch}) looks at the device's state and I/O counters in
 *       sysfs. It finds the faults that the kernel knows of, such as an iSCSI session that is down.
 *   <li>The <em>read</em> ({@link DeviceReader}) reads from the device itself, if the watch has
 *       found the device up. It finds the faults that sysfs does not show, such as an idle disk
 *       that would fail every request.
 * </ol>
 *
 * <p>The read is skipped by default if the device is <em>busy</em>: it is completing the requests
 * of the workload, which already shows that it works.
 */
final class DeviceCheck {

  private final Round round;
  private final DeviceHistory history;
  private final DeviceWatch watch;

  private DeviceCheck(Round round, DeviceHistory history, DeviceWatch watch) {
    this.round = round;
    this.history = history;
    this.watch = watch;
  }

  /**
   * Checks the devices under a file system. They need their own check, because an idle file system
   * does not notice that its device is gone.
   */
  static CompletableFuture<Finding> checkUnder(
      Mount mount, DeviceHistory history, Round round, CheckOptions options, Watchdog watchdog) {
    String number = mount.device();
    DeviceWatch.Lookup lookup = stack -> stack.readUnder(mount);
    var watch = new DeviceWatch(options, watchdog, round.table(), history, number, lookup);
    var reader = new DeviceReader(options, watchdog, round, number);
    return new DeviceCheck(round, history, watch)
        .watchAndRead(device -> reader.startUnder(mount, device));
  }

  /** Checks the device of a raw block volume. */
  static CompletableFuture<Finding> checkRaw(
      Path file, DeviceHistory history, Round round, CheckOptions options, Watchdog watchdog) {
    String number;
    Content content;
    try {
      number = DeviceFiles.numberOf(file);
      boolean isReadOnly = Sysfs.readOptional(round.devices().findLink(number), "ro").equals("1");
      content = isReadOnly ? Content.READ_ONLY_BLOCK_DEVICE : Content.BLOCK_DEVICE;
    } catch (IOException e) {
      return completedFuture(Finding.of(SystemError.report("finding the device", e)));
    }
    DeviceWatch.Lookup lookup = stack -> Optional.of(stack.readByNumber(number));
    var watch = new DeviceWatch(options, watchdog, round.table(), history, number, lookup);
    var reader = new DeviceReader(options, watchdog, round, number);
    return new DeviceCheck(round, history, watch)
        .watchAndRead(device -> reader.startRaw(file, device))
        .thenApply(found -> found.withContent(content));
  }

  /**
   * Runs both steps.
   *
   * @param read starts the read of the device that the watch has found
   */
  private CompletableFuture<Finding> watchAndRead(
      Function<Device, CompletableFuture<Finding>> read) {
    return watch.start(round.devices()).thenCompose(watched -> readIfUp(watched, read));
  }

  /** Starts the read if sysfs shows the device as up. */
  private CompletableFuture<Finding> readIfUp(
      Outcome watched, Function<Device, CompletableFuture<Finding>> read) {
    Finding ofSysfs = watched.finding();
    Device device = ofSysfs.device();
    if (device == null || !device.isUp()) {
      return completedFuture(ofSysfs);
    }
    // The kernel also counts failed requests as completed, so a disk that fails every request looks
    // busy. So if the last read found a fault that sysfs did not show, the device is read again.
    if (watched.isBusy() && !history.hasReadContradictedSysfs()) {
      // By default, this mark makes the read below skip the device. It is kept in the round's
      // ReadPolicy, because Ext4Check must leave a busy device alone too.
      round.readPolicy().markBusy(device);
    }
    return read.apply(device)
        .thenCompose(ofReader -> judgeRead(watched, device, ofReader))
        .thenApply(ofRead -> recordAndMerge(ofSysfs, ofRead));
  }

  /**
   * Decides what the result of a read means. Only a read that has timed out needs a decision.
   *
   * @param ofReader the finding of the {@link DeviceReader}
   */
  private CompletableFuture<Finding> judgeRead(Outcome watched, Device device, Finding ofReader) {
    boolean hasTimedOut = ofReader.isStuck();
    if (!hasTimedOut) {
      return completedFuture(ofReader);
    }
    if (hasLateReadFoundDeviceDown(ofReader)) {
      return completedFuture(ofReader);
    }
    return checkForProgress(watched)
        .thenApply(hasProgressed -> {
          if (hasProgressed) {
            // The device works, and the read only waits in its queue behind other requests.
            // So no fault is added. asStuck only notes that the read has not returned.
            return Finding.ofDevice(device, device.report()).asStuck();
          }
          return findingOfHang(device, ofReader);
        });
  }

  /**
   * Whether an earlier read returned after its timeout, and found the device down. For example, a
   * disk may take 30 seconds to fail each read. The watchdog keeps such a late result, and includes
   * it in the finding of the next timeout. Without a late result, that finding has no device.
   */
  private static boolean hasLateReadFoundDeviceDown(Finding timedOut) {
    Device ofLateRead = timedOut.device();
    return ofLateRead != null && !ofLateRead.isUp();
  }

  /**
   * Records in the history whether the read has found more than the watch, and returns the finding
   * of both steps.
   */
  private Finding recordAndMerge(Finding ofSysfs, Finding ofRead) {
    // The watch's finding has two parts: the state of the device, and the failures of the watch
    // itself, such as an unreadable counter. The reader is given only the device, so its finding
    // repeats the state, but lacks those failures.
    VolumeHealthReport stateInSysfs = ofSysfs.deviceReport();
    VolumeHealthReport failuresOfWatch = ofSysfs.mountReport();
    // A read that is skipped or finds nothing new reports exactly that state again.
    boolean contradictsSysfs = !ofRead.report().equals(stateInSysfs);
    history.recordRead(contradictsSysfs);
    return ofRead.plusMountReport(failuresOfWatch);
  }

  /** Returns the finding for a device that hangs. The device keeps the state that sysfs shows. */
  private static Finding findingOfHang(Device device, Finding timedOut) {
    Device hanging = device.withState(device.state(), /* problem= */ "reading the device hangs");
    // The watchdog puts every timeout in the mount report. Move this timeout to the device report,
    // so that an inspection blames the device instead of the file system.
    VolumeHealthReport timeoutReport = timedOut.mountReport();
    return Finding.ofDevice(hanging, timeoutReport).asStuck();
  }

  /**
   * Finds out whether the device is completing requests. Unless the watch has already seen that, it
   * takes another sample, and compares its counters with those at the end of the watch.
   */
  private CompletableFuture<Boolean> checkForProgress(Outcome watched) {
    if (watched.isProgressingUnderLoad()) {
      return completedFuture(true);
    }
    Activity before = watched.activity();
    if (before == null) {
      return completedFuture(false);
    }
    return watch
        .sampleAgain()
        .thenApply(sample -> {
          Activity after = sample.activity();
          return after != null && after.hasProgressedSince(before);
        });
  }
}
