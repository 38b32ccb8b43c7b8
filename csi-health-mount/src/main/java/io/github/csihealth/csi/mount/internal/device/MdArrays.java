package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.readNumber;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.readOptional;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.internal.device.Device.State;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Reads MD arrays, the software RAID of Linux, in sysfs. */
final class MdArrays {

  /**
   * The devices that an array lists.
   *
   * @param down the members that the array has marked as faulty, and those that are down although
   *     the array shows them as in sync
   * @param unnoticedCount how many members are down although the array shows them as in sync. An
   *     idle array does not notice that a member is gone
   */
  private record Members(List<Device> all, List<Device> down, int unnoticedCount) {}

  private MdArrays() {}

  /** Reads an array, and derives its state from its own records and the state of its parts. */
  static Device read(Path sysfsDir, List<Device> parts) throws IOException {
    Members members = readMembers(sysfsDir, parts);
    String level = readOptional(sysfsDir, "md/level");
    Device array = Device.of(sysfsDir, "MD " + level, members.all());
    if (!level.startsWith("raid")) {
      return array.withStateFromParts();
    }
    int size = readNumber(sysfsDir, "md/raid_disks");
    // "degraded" counts the losses that the array knows of: faulty, missing and rebuilding members.
    int lostCount = readNumber(sysfsDir, "md/degraded") + members.unnoticedCount();
    // Name no more members than are lost: a faulty member stays listed after a spare replaced it.
    List<Device> named = members.down().subList(0, Math.min(lostCount, members.down().size()));
    int unnamedCount = lostCount - named.size();
    Device evaluated = array.withRaidState(named, unnamedCount, size, toleranceOf(level, size));
    boolean isDegradedWithoutDownMember =
        evaluated.hasLoss(MountFault.RAID_DEGRADED) && named.isEmpty();
    if (isDegradedWithoutDownMember && isRebuilding(sysfsDir)) {
      return array.withLoss(
          MountFault.RAID_DEGRADED,
          "%s is rebuilding, with %s of %s RAID members in sync"
              .formatted(array.name(), size - lostCount, size));
    }
    return evaluated;
  }

  private static Members readMembers(Path sysfsDir, List<Device> parts) throws IOException {
    var all = new ArrayList<Device>();
    var down = new ArrayList<Device>();
    int unnoticedCount = 0;
    for (Device part : parts) {
      String role = readOptional(sysfsDir, "md/dev-" + part.kernelName() + "/state");
      boolean isFaulty = role.contains("faulty");
      Device member = isFaulty ? asFaulty(part) : part;
      all.add(member);
      if (isFaulty) {
        down.add(member);
      } else if (role.contains("in_sync") && member.isDown()) {
        down.add(member);
        unnoticedCount++;
      }
    }
    return new Members(all, down, unnoticedCount);
  }

  /** Marks a member as failed. A member that is already down keeps its own state and problem. */
  private static Device asFaulty(Device member) {
    return member.isDown() ? member : member.withState(State.FAILED, member.name() + " is faulty");
  }

  /** Returns how many members an array can lose and still work. */
  private static int toleranceOf(String level, int size) {
    return switch (level) {
      case "raid0" -> 0;
      case "raid4", "raid5" -> 1;
      case "raid6" -> 2;
      // RAID 1 and 10. RAID 10 may fail sooner, depending on which members are lost, and a direct
      // read detects that failure.
      default -> size - 1;
    };
  }

  private static boolean isRebuilding(Path sysfsDir) throws IOException {
    return readOptional(sysfsDir, "md/sync_action").equals("recover");
  }
}
