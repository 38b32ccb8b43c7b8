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

  private MdArrays() {}

  /**
   * Reads an array. The state of each part counts too, because an idle array does not notice that a
   * member is gone, and still shows that member as in sync.
   */
  static Device read(Path sysfsDir, List<Device> parts) throws IOException {
    var members = new ArrayList<Device>();
    var downMembers = new ArrayList<Device>();
    int downButInSync = 0;
    for (Device part : parts) {
      String role = readOptional(sysfsDir, "md/dev-" + part.kernelName() + "/state");
      boolean isFaulty = role.contains("faulty");
      Device member = isFaulty ? asFaulty(part) : part;
      members.add(member);
      if (isFaulty) {
        downMembers.add(member);
      } else if (role.contains("in_sync") && member.isDown()) {
        downMembers.add(member);
        downButInSync++;
      }
    }
    String level = readOptional(sysfsDir, "md/level");
    Device array = Device.of(sysfsDir, "MD " + level, members);
    if (!level.startsWith("raid")) {
      return array.withStateFromParts();
    }
    int size = readNumber(sysfsDir, "md/raid_disks");
    int lostCount = downButInSync + readNumber(sysfsDir, "md/degraded");
    // Name no more members than are lost: a faulty member stays listed after a spare replaced it.
    List<Device> membersToReport = downMembers.subList(0, Math.min(lostCount, downMembers.size()));
    int absent = lostCount - membersToReport.size();
    Device evaluated = array.withRaidState(membersToReport, absent, size, toleranceOf(level, size));
    boolean isDegradedWithoutDownMember = evaluated.loss() != null && membersToReport.isEmpty();
    if (isDegradedWithoutDownMember && isRebuilding(sysfsDir)) {
      return array.withLoss(
          MountFault.RAID_DEGRADED,
          "%s is rebuilding, with %s of %s RAID members in sync"
              .formatted(array.name(), size - lostCount, size));
    }
    return evaluated;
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
