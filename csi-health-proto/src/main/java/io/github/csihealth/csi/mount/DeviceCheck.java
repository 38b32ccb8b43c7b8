package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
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

/**
 * The checks of the devices under a volume: first a {@link DeviceWatch}, then a direct read where
 * that is harmless. Nothing is written.
 */
final class DeviceCheck {

  private interface Read {
    /** Returns the device, with what the read has shown. */
    Device run() throws IOException;
  }

  private final PathCheck.Options options;
  private final Watchdog watchdog;

  DeviceCheck(PathCheck.Options options, Watchdog watchdog) {
    this.options = options;
    this.watchdog = watchdog;
  }

  /** An idle file system does not notice that its disk is gone. */
  CompletableFuture<Finding> under(Mount mount, History history, Round round) {
    String number = mount.device();
    var watch =
        new DeviceWatch(
            options, watchdog, round, history, number, stack -> stack.under(mount, Map.of()));
    return round.once(
        number, () -> watch.start().thenCompose(seen -> readUnder(mount, seen, round)));
  }

  /** Checks a raw block volume. */
  CompletableFuture<Finding> at(Path file, History history, Round round) {
    String number;
    Content content;
    try {
      number = DeviceFiles.numberOf(file);
      boolean isReadOnly = Sysfs.text(round.devices.linkTo(number), "ro").equals("1");
      content = isReadOnly ? Content.READ_ONLY_BLOCK_DEVICE : Content.BLOCK_DEVICE;
    } catch (IOException e) {
      return completedFuture(Finding.of(SystemError.report("finding the device", e)));
    }
    return new DeviceWatch(
            options, watchdog, round, history, number, stack -> Optional.of(stack.numbered(number)))
        .start()
        .thenCompose(seen -> readRaw(file, number, seen, round))
        .thenApply(found -> found.withContent(content));
  }

  /** Never reads a path of a multipath device: reading a standby can make an array fail over. */
  private CompletableFuture<Finding> readUnder(Mount mount, Finding seen, Round round) {
    Device device = seen.device();
    if (device == null || !device.isUp()) {
      return completedFuture(seen);
    }
    var files = new LinkedHashMap<Device, Path>();
    try {
      for (Device member : device.members().stream().filter(Device::isUp).toList()) {
        DeviceFiles.of(member, options.root()).ifPresent(file -> files.put(member, file));
      }
    } catch (IOException e) {
      return completedFuture(failed(device, e, true));
    }
    if (files.isEmpty()) {
      return completedFuture(seen);
    }
    return run(mount.device(), device, true, round, () -> readFiles(device, files, mount, round));
  }

  private Device readFiles(Device device, Map<Device, Path> files, Mount mount, Round round)
      throws IOException {
    var tested = new HashMap<String, Device>();
    for (var file : files.entrySet()) {
      Device member = file.getKey();
      if (options.mayRead(member, round)) {
        tested.put(member.node(), DirectRead.under(mount, member, file.getValue()));
      }
    }
    return device.isPool()
        ? round.devices.under(mount, tested).orElse(device)
        : tested.getOrDefault(device.node(), device);
  }

  /** It prefers the file in {@code /dev}, because an open publish path cannot be unmounted. */
  private CompletableFuture<Finding> readRaw(Path path, String number, Finding seen, Round round) {
    Device device = seen.device();
    if (device == null || !device.isUp()) {
      return completedFuture(seen);
    }
    Read read =
        () ->
            options.mayRead(device, round)
                ? DirectRead.raw(device, DeviceFiles.of(device, options.root()).orElse(path))
                : device;
    return run(number, device, !options.isPrivileged(), round, read);
  }

  private CompletableFuture<Finding> run(
      String number, Device device, boolean mayBeDenied, Round round, Read read) {
    return watchdog
        .run(
            new Step(Kind.DEVICE, number, number, null),
            round.table,
            () -> completedFuture(attempt(device, mayBeDenied, read)))
        .thenApply(found -> found.isStuck() ? afterTimeout(device, found) : found);
  }

  private static Finding attempt(Device device, boolean mayBeDenied, Read read) {
    try {
      Device after = read.run();
      return Finding.NOTHING.on(after, after.report(false));
    } catch (IOException e) {
      return failed(device, e, mayBeDenied);
    }
  }

  /** A container may see a device that it cannot open. */
  private static Finding failed(Device device, IOException error, boolean mayBeDenied) {
    VolumeHealthReport report =
        mayBeDenied && SystemError.of(error) == SystemError.DENIED
            ? HEALTHY
            : MountFault.CHECK_FAILED.report(
                "reading " + device.name() + " failed: " + SystemError.text(error));
    return Finding.NOTHING.on(device, device.report(false)).plus(report);
  }

  /** What an earlier read found late says more than the timeout. */
  private static Finding afterTimeout(Device device, Finding late) {
    Device after = late.device();
    if (after != null && !after.isUp()) {
      return late;
    }
    Device hanging = device.losing(null, "reading the device hangs");
    return Finding.NOTHING.on(hanging, late.ofMount()).stuckIf(true);
  }
}
