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

  /** Returns the file of a device, if this process can see it. */
  public static Optional<Path> of(Device device, Path root) throws IOException {
    Path file = root.resolve("dev/" + device.node().replace('!', '/'));
    Optional<String> number = numberIfVisible(file);
    boolean isOwn =
        number.isPresent() && number.get().equals(Sysfs.common(device.home().orElseThrow(), "dev"));
    return isOwn ? Optional.of(file) : Optional.empty();
  }

  static Optional<String> numberIfVisible(Path file) throws IOException {
    return file.toFile().exists() ? Optional.of(numberOf(file)) : Optional.empty();
  }

  /** The {@code major:minor} of a device file. */
  public static String numberOf(Path file) throws IOException {
    long number = (long) Files.getAttribute(file, "unix:rdev");
    return ((number >> 8) & 0xfff) + ":" + ((number & 0xff) | ((number >> 12) & 0xfff00));
  }
}
