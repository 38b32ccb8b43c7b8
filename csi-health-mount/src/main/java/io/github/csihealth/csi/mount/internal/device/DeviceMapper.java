package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.readExpected;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.readOptional;
import static java.util.Objects.requireNonNullElse;

import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;
import io.github.csihealth.csi.mount.internal.device.Device.Kind;
import io.github.csihealth.csi.mount.internal.device.Device.State;
import java.io.IOException;
import java.math.RoundingMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Reads device-mapper devices in sysfs: multipath, LVM, dm-crypt and others. Only root may read a
 * device's table, so its function is inferred from its UUID and the names of its <i>parts</i>,
 * which are the devices directly below it.
 */
final class DeviceMapper {

  /** Matches the <i>images</i> of an LVM RAID or mirror: the sub-volumes that hold its data. */
  private static final Pattern LVM_IMAGE = Pattern.compile(".*_[rm]image_[0-9]+");

  /**
   * Matches the sub-volumes that show that an LVM volume is redundant. RAID 0 has images too, but
   * no metadata.
   */
  private static final Pattern LVM_REDUNDANCY = Pattern.compile(".*_([rm]meta|mimage)_[0-9]+");

  /** Reads the devices directly below a device-mapper device. */
  interface PartsReader {
    List<Device> readParts(Path sysfsDir) throws IOException;
  }

  private DeviceMapper() {}

  /**
   * Reads a device-mapper device and the devices below it.
   *
   * <p>Limit: a device has only one {@link Device.Status}. If a device that has lost a path or a
   * member is suspended, that loss is not reported until the device resumes.
   */
  static Device read(Path sysfsDir, PartsReader reader) throws IOException {
    String name = readExpected(sysfsDir, "dm/name");
    String uuid = readExpected(sysfsDir, "dm/uuid");
    List<Device> parts = reader.readParts(sysfsDir);
    Device device =
        isMultipath(sysfsDir, uuid)
            ? multipathOf(sysfsDir, name, parts)
            : readOtherTarget(sysfsDir, name, labelOf(uuid), parts);
    if (device.isUp() && readExpected(sysfsDir, "dm/suspended").equals("1")) {
      return device.withState(State.SUSPENDED, name + " is suspended");
    }
    return device;
  }

  private static boolean isMultipath(Path sysfsDir, String uuid) {
    if (uuid.startsWith("mpath-")) {
      return true;
    }
    if (uuid.startsWith("LVM-")) {
      return false;
    }
    // The UUID does not tell. Only multipath has request queues, which sysfs lists in "mq".
    return sysfsDir.resolve("mq").toFile().exists();
  }

  private static String labelOf(String uuid) {
    if (uuid.startsWith("LVM-")) {
      return "LVM";
    }
    return uuid.startsWith("CRYPT-") ? "dm-crypt" : "device-mapper";
  }

  private static Device multipathOf(Path sysfsDir, String name, List<Device> parts) {
    List<Device> paths = parts.stream().map(DeviceMapper::asPath).toList();
    return Device.of(Kind.MULTIPATH, sysfsDir, name, "multipath", paths).withStateFromPaths();
  }

  /**
   * Marks a part of a multipath device as a storage path, unless it already is one, as an iSCSI
   * disk is.
   */
  private static Device asPath(Device part) {
    if (part.link() != Device.Link.NONE) {
      return part;
    }
    return part.withLink(/* isUp= */ !part.isDown());
  }

  /** Reads a device-mapper device other than multipath. */
  private static Device readOtherTarget(
      Path sysfsDir, String name, String label, List<Device> parts) throws IOException {
    Device device = Device.of(Kind.BLOCK_DEVICE, sysfsDir, name, label, parts);
    if (isErrorTarget(sysfsDir, name, parts)) {
      return device.withState(State.FAILED, name + " maps to no device");
    }
    return isDegradedLvmRaid(device)
        ? withLvmRaidState(sysfsDir, device)
        : device.withStateFromParts();
  }

  /**
   * Whether the device has the target "error". A table without devices has either that target or
   * "zero", which sparse snapshots sit on. Only the device's name tells the two apart.
   */
  private static boolean isErrorTarget(Path sysfsDir, String name, List<Device> parts) {
    // The parts are listed in "slaves". If that directory is missing, the table is not known.
    boolean mapsToNoDevice = parts.isEmpty() && Files.isDirectory(sysfsDir.resolve("slaves"));
    // LVM names the zero device under a sparse snapshot "..._vorigin".
    return mapsToNoDevice && !name.matches(".*(zero|_vorigin).*");
  }

  /** Whether the device is a redundant LVM RAID or mirror, and at least one image is down. */
  private static boolean isDegradedLvmRaid(Device device) {
    List<Device> images = partsMatching(device, LVM_IMAGE);
    return images.size() > 1
        && !Device.filterDown(images).isEmpty()
        && !partsMatching(device, LVM_REDUNDANCY).isEmpty();
  }

  /**
   * Derives the state of a degraded LVM RAID. Sysfs does not show its level, so the number of
   * images that it needs is inferred: its size divided by the size of the largest image.
   */
  private static Device withLvmRaidState(Path sysfsDir, Device device) throws IOException {
    List<Device> images = partsMatching(device, LVM_IMAGE);
    long imageSize = 1; // Not 0, because it is a divisor.
    for (Device image : images) {
      imageSize =
          Math.max(imageSize, readSectors(sysfsDir.resolve("slaves/" + image.kernelName())));
    }
    long needed =
        Math.max(1, LongMath.divide(readSectors(sysfsDir), imageSize, RoundingMode.HALF_UP));
    int tolerance = (int) Math.max(0, images.size() - needed);
    return device.withRaidState(
        Device.filterDown(images), /* absent= */ 0, images.size(), tolerance);
  }

  /** Returns the size of a device, or 0 if the device is gone. */
  private static long readSectors(Path sysfsDir) throws IOException {
    return requireNonNullElse(Longs.tryParse(readOptional(sysfsDir, "size")), 0L);
  }

  private static List<Device> partsMatching(Device device, Pattern name) {
    return device.parts().stream().filter(part -> name.matcher(part.name()).matches()).toList();
  }
}
