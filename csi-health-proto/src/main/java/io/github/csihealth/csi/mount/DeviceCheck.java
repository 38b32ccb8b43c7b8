package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.mount.Finding.Content;
import io.github.csihealth.csi.mount.Watchdog.Kind;
import io.github.csihealth.csi.mount.Watchdog.Step;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The checks of the devices under a volume: first sysfs, then a direct read. Nothing is written.
 */
final class DeviceCheck {

  /** A resize or a snapshot suspends a device for less than this. */
  private static final Duration BRIEF_SUSPENSION = Duration.ofSeconds(2);

  private static final int LOOKS_AT_A_SUSPENSION = 10;

  private interface Lookup {
    Optional<Device> in(DeviceStack stack) throws IOException;
  }

  private final PathCheck.Options options;
  private final Watchdog watchdog;

  DeviceCheck(PathCheck.Options options, Watchdog watchdog) {
    this.options = options;
    this.watchdog = watchdog;
  }

  /** An idle file system does not notice that its disk is gone. */
  CompletableFuture<Finding> under(Mount mount, Round round) {
    String number = mount.device();
    return round.once(
        number,
        () ->
            watchdog.run(
                new Step(Kind.SYSFS, number, number, null),
                round.table,
                () ->
                    readIfAllowed(
                        look(stack -> stack.under(mount, Map.of()), round), mount, round)));
  }

  /** Checks a raw block volume. It blocks if the device hangs. */
  Finding at(Path file, Round round) {
    try {
      String number = numberOf(file);
      Finding seen = look(stack -> Optional.of(stack.numbered(number)), round);
      Device device = seen.device();
      if (device == null || !device.isUp()) {
        return seen;
      }
      boolean isReadOnly = Sysfs.text(options.sysfs(), "dev/block/" + number + "/ro").equals("1");
      return readRaw(
          device, file, isReadOnly ? Content.READ_ONLY_BLOCK_DEVICE : Content.BLOCK_DEVICE);
    } catch (IOException e) {
      return Finding.of(SystemError.report("stat", e));
    }
  }

  /** Adds what the device's state means, which for queued I/O depends on how long it has lasted. */
  Finding judge(Finding found, History history) {
    Device device = found.device();
    if (device == null) {
      return found;
    }
    long now = options.ticker().read();
    long since = Optional.ofNullable(history.queuingSince).orElse(now);
    history.queuingSince = device.queues() ? since : null;
    VolumeHealthReport report = device.report(now - since >= Watchdog.HUNG_AFTER.toNanos());
    return found.on(device, report.isHealthy() ? found.ofDevice() : report.plus(found.ofDevice()));
  }

  private Finding look(Lookup lookup, Round round) {
    try {
      Optional<Device> device = lookup.in(round.devices);
      Duration patience = Comparators.min(BRIEF_SUSPENSION, options.timeout().dividedBy(2));
      for (int i = 0; i < LOOKS_AT_A_SUSPENSION && isSuspended(device); i++) {
        Uninterruptibles.sleepUninterruptibly(patience.dividedBy(LOOKS_AT_A_SUSPENSION));
        device = lookup.in(new DeviceStack(options.sysfs()));
      }
      return Finding.NOTHING.on(device.orElse(null), HEALTHY);
    } catch (IOException e) {
      return Finding.NOTHING.on(
          null,
          MountFault.CHECK_FAILED.report("cannot read /sys/dev/block: " + SystemError.text(e)));
    }
  }

  private static boolean isSuspended(Optional<Device> device) {
    return device.stream()
        .flatMap(Device::all)
        .anyMatch(part -> part.state() == Device.State.SUSPENDED);
  }

  private Finding readRaw(Device device, Path file, Content content) {
    try {
      return Finding.of(HEALTHY, content).on(DirectRead.of(device, file, 0), HEALTHY);
    } catch (IOException e) {
      return Finding.of(HEALTHY, content)
          .on(
              device,
              !options.isPrivileged() && SystemError.of(e) == SystemError.DENIED
                  ? HEALTHY
                  : MountFault.CHECK_FAILED.report(
                      "reading the device failed: " + SystemError.text(e)));
    }
  }

  /** A read of a device that is known to queue would only keep it busy. */
  private CompletableFuture<Finding> readIfAllowed(Finding seen, Mount mount, Round round) {
    Device device = seen.device();
    List<Device> targets = device == null || !device.isUp() ? List.of() : readable(device, mount);
    if (device == null || targets.isEmpty()) {
      return completedFuture(seen);
    }
    return watchdog
        .run(
            new Step(Kind.DEVICE, mount.device(), mount.device(), null),
            round.table,
            () -> completedFuture(Finding.NOTHING.on(read(device, targets, mount, round), HEALTHY)))
        .thenApply(
            read -> {
              // After a timeout, this is what an earlier read found late, which says more.
              Device after = Optional.ofNullable(read.device()).orElse(device);
              if (!after.isUp() || !read.isStuck()) {
                return seen.on(after, after.isUp() ? read.ofMount() : HEALTHY)
                    .stuckIf(read.isStuck());
              }
              return seen.on(after.losing(null, "reading the device hangs"), read.ofMount())
                  .stuckIf(true);
            });
  }

  private Device read(Device device, List<Device> targets, Mount mount, Round round) {
    try {
      var tested = new HashMap<String, Device>();
      for (Device target : targets) {
        tested.put(
            target.node(), DirectRead.of(target, fileOf(target), DirectRead.offsetFor(mount)));
      }
      return device.isPool()
          ? round.devices.under(mount, tested).orElse(device)
          : tested.getOrDefault(device.node(), device);
    } catch (IOException e) {
      return device; // A container may see a device that it cannot open.
    }
  }

  /** Never a path of a multipath device: reading a standby path can make an array fail over. */
  private List<Device> readable(Device device, Mount mount) {
    return (device.isPool() ? device.parts() : List.of(device))
        .stream()
            .filter(each -> each.isUp() && isOwnFile(each, device.isPool() ? "" : mount.device()))
            .toList();
  }

  /**
   * In a container, {@code /dev} may have no such file, or give the name to another device.
   *
   * @param number empty if only sysfs knows it
   */
  private boolean isOwnFile(Device device, String number) {
    Path file = fileOf(device);
    try {
      return file.toFile().canRead()
          && numberOf(file)
              .equals(
                  number.isEmpty()
                      ? Sysfs.text(options.sysfs(), "class/block/" + device.node() + "/dev")
                      : number);
    } catch (IOException e) {
      return false;
    }
  }

  private Path fileOf(Device device) {
    return options.root().resolve("dev/" + device.node().replace('!', '/'));
  }

  /** The {@code major:minor} of a device file. */
  private static String numberOf(Path file) throws IOException {
    long number = (long) Files.getAttribute(file, "unix:rdev");
    return ((number >> 8) & 0xfff) + ":" + ((number & 0xff) | ((number >> 12) & 0xfff00));
  }
}
