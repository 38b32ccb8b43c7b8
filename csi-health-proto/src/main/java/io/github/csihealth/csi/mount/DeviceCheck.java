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
 * The checks of the devices under a volume: first a {@link DeviceWatch}, then a direct read where
 * that is harmless. Nothing is written.
 */
final class DeviceCheck {

  /** One check of the device with this {@code major:minor}. */
  private record Run(String number, History history, Round round, DeviceWatch watch) {}

  private final PathCheck.Options options;
  private final Watchdog watchdog;

  DeviceCheck(PathCheck.Options options, Watchdog watchdog) {
    this.options = options;
    this.watchdog = watchdog;
  }

  /** Checks the devices under a file system, which does not notice their loss while it is idle. */
  CompletableFuture<Finding> checkUnder(Mount mount, History history, Round round) {
    Run run = runOf(mount.device(), history, round, stack -> stack.readUnder(mount));
    return round.once(
        mount.device(), () -> watchAndRead(run, device -> probeUnder(mount, device, run)));
  }

  /** Checks the device of a raw block volume. */
  CompletableFuture<Finding> checkRaw(Path file, History history, Round round) {
    String number;
    Content content;
    try {
      number = DeviceFiles.numberOf(file);
      boolean isReadOnly = Sysfs.readOptional(round.devices.findLink(number), "ro").equals("1");
      content = isReadOnly ? Content.READ_ONLY_BLOCK_DEVICE : Content.BLOCK_DEVICE;
    } catch (IOException e) {
      return completedFuture(Finding.of(SystemError.report("finding the device", e)));
    }
    Run run = runOf(number, history, round, stack -> Optional.of(stack.readByNumber(number)));
    return watchAndRead(run, device -> withTimeout(run, device, () -> readRaw(device, file, round)))
        .thenApply(found -> found.withContent(content));
  }

  private Run runOf(String number, History history, Round round, DeviceWatch.Lookup lookup) {
    var watch = new DeviceWatch(options, watchdog, round, history, number, lookup);
    return new Run(number, history, round, watch);
  }

  private static CompletableFuture<Finding> watchAndRead(
      Run run, Function<Device, CompletableFuture<Finding>> read) {
    return run.watch.start().thenCompose(watched -> readIfUp(run, watched, read));
  }

  private static CompletableFuture<Finding> readIfUp(
      Run run, Finding watched, Function<Device, CompletableFuture<Finding>> read) {
    Device device = watched.device();
    if (device == null || !device.isUp()) {
      return completedFuture(watched);
    }
    // The kernel also counts failed requests as completed, so only a read can end a failure.
    if (run.watch.isLoaded() && !run.history.hasFailedRead) {
      device.members().forEach(member -> run.round.loadedDevices.add(member.kernelName()));
    }
    return read.apply(device)
        .thenApply(
            found -> {
              run.history.hasFailedRead = !found.report().equals(watched.ofDevice());
              return found.combinedWith(watched.ofMount());
            });
  }

  /** Reads the devices of a file system. */
  private CompletableFuture<Finding> probeUnder(Mount mount, Device device, Run run) {
    Map<Device, Path> files;
    try {
      files = filesOfMembers(device);
    } catch (IOException e) {
      return completedFuture(failedUnlessDenied(device, e));
    }
    if (files.isEmpty()) {
      return completedFuture(findingOf(device));
    }
    return withTimeout(run, device, () -> readMembers(device, files, mount, run.round));
  }

  /**
   * Returns the files in {@code /dev} of the members that are up. The paths of a multipath device
   * are not members, and must not be read: reading a standby path can make an array fail over.
   */
  private Map<Device, Path> filesOfMembers(Device device) throws IOException {
    var files = new LinkedHashMap<Device, Path>();
    for (Device member : device.members()) {
      if (member.isUp()) {
        DeviceFiles.find(member, options.root()).ifPresent(file -> files.put(member, file));
      }
    }
    return files;
  }

  private Finding readMembers(Device device, Map<Device, Path> files, Mount mount, Round round) {
    try {
      var probed = new HashMap<String, Device>();
      for (Map.Entry<Device, Path> file : files.entrySet()) {
        Device member = file.getKey();
        if (options.mayRead(member, round)) {
          probed.put(member.kernelName(), DirectRead.probeUnder(mount, member, file.getValue()));
        }
      }
      if (device.isPool()) {
        return findingOf(round.devices.readUnder(mount, probed).orElse(device));
      }
      return findingOf(probed.getOrDefault(device.kernelName(), device));
    } catch (IOException e) {
      return failedUnlessDenied(device, e);
    }
  }

  private Finding readRaw(Device device, Path publishPath, Round round) {
    try {
      if (!options.mayRead(device, round)) {
        return findingOf(device);
      }
      // The file in /dev is preferred, because an open publish path cannot be unmounted.
      Path file = DeviceFiles.find(device, options.root()).orElse(publishPath);
      return findingOf(DirectRead.probeRaw(device, file));
    } catch (IOException e) {
      return options.isPrivileged() ? failed(device, e) : failedUnlessDenied(device, e);
    }
  }

  /** Runs a read under the watchdog, because it may hang. */
  private CompletableFuture<Finding> withTimeout(Run run, Device device, Supplier<Finding> read) {
    var step = new Step(Kind.DEVICE, run.number, run.number, null);
    return watchdog
        .run(step, run.round.table, () -> completedFuture(read.get()))
        .thenCompose(
            found -> found.isStuck() ? afterTimeout(run, device, found) : completedFuture(found));
  }

  private static Finding findingOf(Device device) {
    return Finding.NOTHING.withDevice(device, device.report());
  }

  private static Finding failed(Device device, IOException error) {
    String message = "reading " + device.name() + " failed: " + SystemError.text(error);
    return findingOf(device).combinedWith(MountFault.CHECK_FAILED.report(message));
  }

  /** Ignores a denied read, because a container may see a device that it cannot open. */
  private static Finding failedUnlessDenied(Device device, IOException error) {
    return SystemError.of(error) == SystemError.DENIED ? findingOf(device) : failed(device, error);
  }

  /**
   * Reports a read that timed out as a hang. There are two exceptions: an earlier read found, after
   * its own timeout, that the device is down; or the read only waits in the queue of a device that
   * completes other requests.
   */
  private static CompletableFuture<Finding> afterTimeout(Run run, Device device, Finding late) {
    Device lateDevice = late.device();
    if (lateDevice != null && !lateDevice.isUp()) {
      return completedFuture(late);
    }
    Device hanging = device.withProblem("reading the device hangs");
    Finding hang = Finding.NOTHING.withDevice(hanging, late.ofMount());
    return run.watch
        .isCompletingRequests()
        .thenApply(isWorking -> (isWorking ? findingOf(device) : hang).stuckIf(true));
  }
}
