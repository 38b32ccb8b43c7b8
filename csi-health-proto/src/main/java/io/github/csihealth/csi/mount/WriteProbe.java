package io.github.csihealth.csi.mount;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.annotations.VisibleForTesting;
import com.google.common.hash.Hashing;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;

/** Writes and syncs a temporary file. It never leaves more than one behind. */
record WriteProbe(Path directory, Mount mount, History history, VolumeAccess access) {

  private static final int BYTES = 64 << 10;

  /** Thrown if the probe file cannot be deleted, for a reason that is not a fault of the volume. */
  private static final class LeftoverException extends IOException {
    private static final long serialVersionUID = 1;

    LeftoverException(Path file, IOException cause) {
      super("cannot delete " + file.getFileName() + ": " + SystemError.text(cause), cause);
    }
  }

  /** Names the probe file of a directory. */
  interface FileNames {
    String of(Mount.Place place) throws IOException;
  }

  VolumeHealthReport run() {
    return run(WriteProbe::name);
  }

  @VisibleForTesting
  VolumeHealthReport run(FileNames names) {
    String name;
    try {
      name = names.of(placeInName());
    } catch (IOException e) { // This error says nothing about the volume.
      return MountFault.CHECK_FAILED.report(
          "the write probe cannot read the boot ID in /proc: " + SystemError.text(e));
    }
    return probe(directory.resolve(name));
  }

  /**
   * Returns the place from which the file's name derives. Unlike in {@link Mount#placeOf}, its path
   * may have a slash too many or too few. That spelling must not change, because a probe has to
   * find the file that an earlier release has left.
   */
  private Mount.Place placeInName() {
    String path = mount.root() + directory.toString().substring(mount.point().length());
    return new Mount.Place(mount.device(), mount.type(), mount.source(), path);
  }

  private VolumeHealthReport probe(Path file) {
    try {
      write(file);
      history.writtenWith = history.permissions;
      return VolumeHealthReport.HEALTHY;
    } catch (LeftoverException e) {
      return MountFault.CHECK_FAILED.report("the write probe has stopped: " + e.getMessage());
    } catch (IOException e) {
      return failed(e);
    }
  }

  private VolumeHealthReport failed(IOException error) {
    String message = "the write probe failed: " + SystemError.text(error);
    boolean hasWorked = history.writtenWith != null;
    return switch (SystemError.of(error)) {
      // If it never accepted writes and need not, the volume is a read-only snapshot or export.
      case READ_ONLY ->
          hasWorked || access == VolumeAccess.READ_WRITE
              ? MountFault.READ_ONLY.report(message)
              : VolumeHealthReport.HEALTHY;
      case DENIED -> denied(message);
      case OF_THIS_PROCESS -> MountFault.CHECK_FAILED.report(message);
      case AMBIGUOUS, RESERVED, UNSUPPORTED, OTHER ->
          (hasWorked ? MountFault.WRITE_FAILED : MountFault.CHECK_FAILED).report(message);
      default -> MountFault.WRITE_FAILED.report(message);
    };
  }

  /**
   * Reports a denied write. On SMB, that is how a read-only share fails; on NFS, it indicates only
   * root squash.
   */
  private VolumeHealthReport denied(String message) {
    if (!mount.hasServerOrDaemon()) {
      return MountFault.CHECK_FAILED.report(message);
    }
    return !mount.isNfs() && history.permissions.equals(history.writtenWith)
        ? MountFault.WRITE_FAILED.report(message)
        : VolumeHealthReport.HEALTHY;
  }

  /**
   * Returns the name of the probe file. It is the same for all pods and after a process restart,
   * but differs for each client of a server.
   */
  static String name(Mount.Place place) throws IOException {
    String boot = Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id")).get(0);
    return ".csi-health-probe-" + Hashing.murmur3_128().hashUnencodedChars(boot + place);
  }

  private static void write(Path file) throws IOException {
    ByteBuffer data = ByteBuffer.allocate(BYTES);
    ThreadLocalRandom.current().nextBytes(data.array()); // Thin pools allocate nothing for zeros.
    // The file is unlinked as soon as it is open. It remains only if a process exited in between.
    delete(file);
    FileChannel channel = FileChannel.open(file, CREATE_NEW, WRITE, DELETE_ON_CLOSE);
    try (channel) {
      while (data.hasRemaining()) {
        channel.write(data);
      }
      channel.force(true);
    } catch (IOException e) {
      var unused = file.toFile().delete(); // The write's error is the one to report.
      throw e;
    }
    delete(file); // Some file systems cannot unlink an open file.
  }

  /** Deletes the probe file. While that fails, each probe only retries it, and writes nothing. */
  private static void delete(Path file) throws IOException {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      SystemError kind = SystemError.of(e);
      boolean isRefused = kind == SystemError.DENIED || kind == SystemError.UNSUPPORTED;
      throw isRefused && Files.exists(file, NOFOLLOW_LINKS) ? new LeftoverException(file, e) : e;
    }
  }
}
