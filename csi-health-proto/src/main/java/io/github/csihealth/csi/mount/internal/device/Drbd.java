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

/** Reads the state of DRBD devices. Use one instance for one round. */
final class Drbd {

  /** A line such as {@code 0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C s-----}. */
  private static final Pattern SUSPENDED =
      Pattern.compile("^ *([0-9]+): cs:\\S+ ro:\\S+ ds:\\S+ . s", Pattern.MULTILINE);

  private final Path root;

  @GuardedBy("this")
  private @Nullable Set<String> suspended;

  Drbd(Path root) {
    this.root = root;
  }

  /** Reads a DRBD device. One that has lost its local disk keeps working through its peer. */
  Device read(Path home, List<Device> disks) throws IOException {
    Device device = Device.of(home, "drbd", disks);
    if (suspended().contains(device.node())) {
      return device.withState(State.SUSPENDED, device.name() + " is suspended");
    }
    List<Device> down = Device.down(disks);
    if (!down.isEmpty()) {
      return device.withLoss(MountFault.RAID_DEGRADED, down.get(0).problem());
    }
    return device.onAllParts();
  }

  /**
   * Returns the names of the suspended devices, whose queued requests the kernel does not count.
   * Only DRBD 8 lists its devices in {@code /proc/drbd}.
   */
  private synchronized Set<String> suspended() throws IOException {
    if (suspended == null) {
      try {
        suspended =
            SUSPENDED
                .matcher(Files.readString(root.resolve("proc/drbd")))
                .results()
                .map(line -> "drbd" + line.group(1))
                .collect(Collectors.toSet());
      } catch (NoSuchFileException e) {
        suspended = Set.of();
      }
    }
    return suspended;
  }
}
