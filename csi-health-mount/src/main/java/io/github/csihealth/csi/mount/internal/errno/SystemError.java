package io.github.csihealth.csi.mount.internal.errno;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The kinds of errno that the mount checks distinguish. Java exposes an errno only as the message
 * of glibc or musl, so each constant has a regular expression for its messages.
 */
public enum SystemError {
  STALE("Stale file handle|Stale NFS file handle"),
  DISCONNECTED(
      ".*not connected|Host is (down|unreachable)|No route to host|.*[Cc]onnection (abort|reset|refused).*"
          + "|.*timed out|Cannot send after .*shutdown|Network is (down|unreachable)|Link has been severed"),
  IO("Input/output error|.*I/O error|Structure needs cleaning|Bad message|No data available"),
  /** A SCSI or NVMe reservation excludes this host. */
  RESERVED("Invalid exchange"),
  NO_DEVICE("No such device.*|No medium found"),
  NO_SPACE("No space left on device|.*[Qq]uota exceeded"),
  READ_ONLY("Read-only file system"),
  DENIED("Permission denied|Operation not permitted"),
  UNSUPPORTED("Function not implemented|(Operation n|N)ot supported"),
  /**
   * An error that is caused by this process or its arguments, and says nothing about the volume.
   */
  OF_THIS_PROCESS(
      ".*memory|Too many .*|Symbolic link loop|Not a directory|File ?name too long"
          + "|Interrupted system call|File exists"),
  /**
   * An error that may come from a server or from this process. It is a fault only if the call
   * worked before.
   */
  AMBIGUOUS(".*[Kk]ey .*|No such file or directory|Resource temporarily unavailable"),
  /** Any other error, including all whose message is translated. */
  OTHER("(?s).*");

  /** Matches the message of a failed open in {@code java.io}: {@code /a/b (Permission denied)}. */
  private static final Pattern PATH_AND_REASON = Pattern.compile("(?s).* \\((.+)\\)");

  private final Pattern texts;

  SystemError(String texts) {
    this.texts = Pattern.compile(texts);
  }

  /** Returns the first kind that matches the error, in the order of declaration. */
  public static SystemError of(IOException error) {
    return Stream.of(values())
        .filter(kind -> kind.texts.matcher(text(error)).matches())
        .findFirst()
        .orElseThrow();
  }

  /**
   * Returns the error's message without the path, which would use up the 128 bytes of a CSI
   * message.
   */
  public static String text(IOException error) {
    if (error instanceof AccessDeniedException) {
      return "Permission denied";
    }
    if (error instanceof NoSuchFileException) {
      return "No such file or directory";
    }
    if (error instanceof FileAlreadyExistsException) {
      return "File exists";
    }
    String text = error instanceof FileSystemException file ? file.getReason() : error.getMessage();
    if (text == null) {
      return error.getClass().getSimpleName();
    }
    Matcher failedOpen = PATH_AND_REASON.matcher(text);
    if (error instanceof FileNotFoundException && failedOpen.matches()) {
      return failedOpen.group(1);
    }
    return text;
  }

  /**
   * Reports a failed read-only call on a file system that is not known to have allowed it before.
   */
  public static VolumeHealthReport report(String call, IOException error) {
    return report(call, error, /* workedBefore= */ false);
  }

  /**
   * Reports a failed read-only call on a file system.
   *
   * @param call the name of the call, for the message
   * @param workedBefore whether the server or daemon allowed the call before. If so, an error such
   *     as a denial is lost access, and otherwise only a failed check
   */
  public static VolumeHealthReport report(String call, IOException error, boolean workedBefore) {
    MountFault fault =
        switch (of(error)) {
          case STALE -> MountFault.STALE;
          case DISCONNECTED -> MountFault.DISCONNECTED;
          case IO, NO_DEVICE, RESERVED -> MountFault.UNREADABLE;
          case OF_THIS_PROCESS -> MountFault.CHECK_FAILED;
          default -> workedBefore ? MountFault.ACCESS_LOST : MountFault.CHECK_FAILED;
        };
    return fault.report(call + " failed: " + text(error));
  }
}
