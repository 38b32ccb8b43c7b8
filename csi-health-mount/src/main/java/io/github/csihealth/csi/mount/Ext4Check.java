package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;

import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.device.Sysfs;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.Set;

/** Checks ext4 for recorded errors and for a shutdown. */
final class Ext4Check {

  /** Matches the versions of Linux from 6.15 on. */
  private static final String LINUX_6_15_OR_LATER = "(6\\.(1[5-9]|[2-9]\\d)|[7-9]|\\d\\d)\\b.*";

  /** Whether ext4 shows a shutdown in the mount table, as the option {@code shutdown}. */
  private static final boolean TABLE_SHOWS_SHUTDOWN =
      System.getProperty("os.version", "").matches(LINUX_6_15_OR_LATER);

  /** The messages of glibc and musl for EIO. */
  private static final Set<String> IO_ERROR_TEXTS = Set.of("Input/output error", "I/O error");

  private Ext4Check() {}

  static VolumeHealthReport check(
      Path path, Mount mount, Device device, CheckOptions options, ReadPolicy readPolicy) {
    try {
      String counter = "sys/fs/ext4/" + device.kernelName() + "/errors_count";
      boolean hasErrors = !Sysfs.readRequired(options.root(), counter).equals("0");
      // The probe reads the inode from the device if it is not cached, so it normally obeys the
      // read policy. After recorded errors it runs anyway, because only the probe can tell whether
      // the volume is merely degraded or has shut down.
      boolean shouldProbe = !TABLE_SHOWS_SHUTDOWN && (hasErrors || readPolicy.mayRead(device));
      if (shouldProbe && probeShutdown(path)) {
        return reportShutdown(mount);
      }
      if (hasErrors) {
        return MountFault.ERRORS.report(
            "errors were recorded since the last fsck; back up, unmount and run e2fsck");
      }
      return HEALTHY;
    } catch (IOException e) {
      return MountFault.CHECK_FAILED.report(
          "cannot read errors_count in /sys/fs/ext4: " + SystemError.text(e));
    }
  }

  static VolumeHealthReport reportShutdown(Mount mount) {
    return MountFault.SHUT_DOWN.report(mount.type() + " has shut down; see the kernel log");
  }

  /**
   * Looks up an extended attribute, and returns whether the result shows that ext4 has shut down.
   * Of the calls that write nothing, only this lookup fails after a shutdown.
   */
  static boolean probeShutdown(Path path) {
    try {
      var attributes = Files.getFileAttributeView(path, UserDefinedFileAttributeView.class);
      if (attributes != null) {
        attributes.size("csi-health");
      }
      return false;
    } catch (IOException e) {
      // Only EIO counts. Any other error comes from open(), or means that the attribute is absent.
      return IO_ERROR_TEXTS.contains(attributeErrorText(e));
    }
  }

  /** The text of the errno, without the sentence that Java adds for an extended attribute. */
  private static String attributeErrorText(IOException error) {
    String text = SystemError.text(error);
    return text.startsWith("Unable to get size")
        ? text.substring(text.lastIndexOf(": ") + ": ".length())
        : text;
  }
}
