package io.github.csihealth.csi.mount.internal.device;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.internal.device.Device.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of DRBD devices. An instance reads {@code /proc/drbd} only once, so create a new
 * instance to see changes. Concurrent checks may share an instance.
 */
final class Drbd {

  /**
   * Matches the line of a suspended device, whose I/O flags begin with {@code s}, and captures its
   * minor number: {@code 0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C s-----}.
   */
  private static final Pattern SUSPENDED_LINE =
      Pattern.compile("^ *([0-9]+): cs:\\S+ ro:\\S+ ds:\\S+ . s", Pattern.MULTILINE);

  private final Path root;

  @GuardedBy("this")
  private @Nullable Set<String> suspendedNames;

  Drbd(Path root) {
    this.root = root;
  }

  /** Reads a DRBD device. A device that has lost its local disk keeps working through its peer. */
  Device read(Path sysfsDir, List<Device> disks) throws IOException {
    Device device = Device.of(sysfsDir, "drbd", disks);
    if (suspendedNames().contains(device.kernelName())) {
      return device.withState(State.SUSPENDED, device.name() + " is suspended");
    }
    List<Device> down = Device.filterDown(disks);
    if (!down.isEmpty()) {
      return device.withLoss(MountFault.RAID_DEGRADED, down.get(0).problem());
    }
    return device.withStateFromParts();
  }

  /**
   * Returns the names of the suspended devices, whose queued requests the kernel does not count.
   * Only DRBD 8 lists its devices in {@code /proc/drbd}.
   */
  private synchronized Set<String> suspendedNames() throws IOException {
    if (suspendedNames == null) {
      try {
        suspendedNames =
            SUSPENDED_LINE
                .matcher(Files.readString(root.resolve("proc/drbd")))
                .results()
                .map(line -> "drbd" + line.group(1))
                .collect(Collectors.toSet());
      } catch (NoSuchFileException e) {
        suspendedNames = Set.of();
      }
    }
    return suspendedNames;
  }
}
