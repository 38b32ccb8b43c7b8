package io.github.csihealth.csi.mount;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.github.csihealth.csi.mount.Watchdog.Kind;
import io.github.csihealth.csi.mount.Watchdog.Step;
import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.device.DeviceFiles;
import io.github.csihealth.csi.mount.internal.device.DirectRead;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Runs a {@link DirectRead} of a volume's device under the watchdog, where the round's {@link
 * ReadPolicy} allows it. The finding depends on how the read ends:
 *
 * <ul>
 *   <li>If the read is skipped, the finding reports the device as it was passed in.
 *   <li>If the read works or shows a fault, the finding reports the device in its new state.
 *   <li>If the read times out, the finding is that of the watchdog.
 *   <li>If the read fails for a reason that says nothing about the device, the finding has a failed
 *       check.
 * </ul>
 *
 * <p>A denied read is a special case. Under a file system, it counts as skipped: a container may
 * see a device that it cannot open, and the checks of the file system still follow. A raw block
 * volume has no such checks, so there a denial is a failed check, unless the process is declared
 * {@linkplain MountHealth#unprivileged unprivileged}.
 *
 * @param deviceNumber the {@code major:minor} of the device
 */
record DeviceReader(CheckOptions options, Watchdog watchdog, Round round, String deviceNumber) {

  /** Starts the read of the devices of a file system, if this process can see them in /dev. */
  CompletableFuture<Finding> startUnder(Mount mount, Device device) {
    Map<Device, Path> files;
    try {
      files = findFilesToRead(device);
    } catch (IOException e) {
      return completedFuture(failedCheckUnlessDenied(device, e));
    }
    if (files.isEmpty()) {
      return completedFuture(findingOf(device));
    }
    return runWithTimeout(() -> readUnder(mount, device, files));
  }

  /** Starts the read of the device of a raw block volume. */
  CompletableFuture<Finding> startRaw(Path publishPath, Device device) {
    return runWithTimeout(() -> readRaw(publishPath, device));
  }

  private CompletableFuture<Finding> runWithTimeout(Supplier<Finding> read) {
    Step step = Step.onDevice(Kind.DEVICE, deviceNumber, /* subject= */ deviceNumber);
    return watchdog.run(step, round.table(), () -> completedFuture(read.get()));
  }

  /**
   * Returns the file in {@code /dev} of the device, or those of the working members of a btrfs
   * pool. The paths of a multipath device must not be read: reading a standby path can make an
   * array fail over.
   */
  private Map<Device, Path> findFilesToRead(Device device) throws IOException {
    var files = new LinkedHashMap<Device, Path>();
    for (Device opened : device.openedDevices()) {
      if (opened.isUp()) {
        DeviceFiles.find(opened, options.root()).ifPresent(file -> files.put(opened, file));
      }
    }
    return files;
  }

  private Finding readUnder(Mount mount, Device device, Map<Device, Path> files) {
    try {
      var probed = new HashMap<String, Device>();
      for (Map.Entry<Device, Path> file : files.entrySet()) {
        Device opened = file.getKey();
        if (round.readPolicy().mayRead(opened)) {
          probed.put(opened.kernelName(), DirectRead.probeUnder(mount, opened, file.getValue()));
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

  private Finding readRaw(Path publishPath, Device device) {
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

  private static Finding findingOf(Device device) {
    return Finding.ofDevice(device, device.report());
  }

  private static Finding failedCheck(Device device, IOException error) {
    String message = DirectRead.describeFailure(device.name(), error);
    return findingOf(device).plusMountReport(MountFault.CHECK_FAILED.report(message));
  }

  private static Finding failedCheckUnlessDenied(Device device, IOException error) {
    return SystemError.of(error) == SystemError.DENIED
        ? findingOf(device)
        : failedCheck(device, error);
  }
}
