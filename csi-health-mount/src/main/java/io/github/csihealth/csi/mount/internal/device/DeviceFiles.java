package io.github.csihealth.csi.mount.internal.device;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Finds device files in {@code /dev}. A container may have none, or use the same name for another
 * device.
 */
public final class DeviceFiles {

  private DeviceFiles() {}

  /** Returns the file of a device, if this process can see it and it has the device's number. */
  public static Optional<Path> find(Device device, Path root) throws IOException {
    // Sysfs writes a "/" in the name of a device as "!".
    Path file = root.resolve("dev/" + device.kernelName().replace('!', '/'));
    Optional<String> numberOfFile = numberIfVisible(file);
    if (numberOfFile.isEmpty()) {
      return Optional.empty();
    }
    String numberOfDevice = Sysfs.readExpected(device.sysfsDir().orElseThrow(), "dev");
    return numberOfFile.get().equals(numberOfDevice) ? Optional.of(file) : Optional.empty();
  }

  static Optional<String> numberIfVisible(Path file) throws IOException {
    return file.toFile().exists() ? Optional.of(numberOf(file)) : Optional.empty();
  }

  /** The {@code major:minor} of a device file. */
  public static String numberOf(Path file) throws IOException {
    long number = (long) Files.getAttribute(file, "unix:rdev");
    // In hexadecimal digits, a Linux dev_t is mmmMMMmm: M for major, m for minor. See makedev(3).
    long major = (number >> 8) & 0xfff;
    long minor = (number & 0xff) | ((number >> 12) & 0xfff00);
    return major + ":" + minor;
  }
}
