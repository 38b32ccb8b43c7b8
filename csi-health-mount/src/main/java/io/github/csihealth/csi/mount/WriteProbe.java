package io.github.csihealth.csi.mount;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.common.annotations.VisibleForTesting;
import com.google.common.hash.Hashing;
import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongConsumer;

/** Writes and syncs a temporary file. It never leaves more than one behind. */
record WriteProbe(Path directory, Mount mount, DirectoryHistory history, VolumeAccess access) {

  /** The size of the probe file, 64 KiB. */
  private static final int BYTES = 64 << 10;

  /** How often a probe retries a write that has accepted no bytes. */
  private static final int MAX_RETRIES = 10;

  private static final int RETRY_PAUSE_MILLIS = 100;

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
    return run(WriteProbe::fileNameFor);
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
   * Returns the identity of the directory, whose hash is in the probe file's name.
   *
   * <p>Unlike {@link Mount#placeOf}, this method does not normalize slashes. A subdirectory {@code
   * sub} becomes {@code //sub} if the mount's root is {@code /}. It becomes {@code /datasub} if the
   * root {@code /data} is mounted at {@code /}. That spelling must not change, because a probe has
   * to find the file that an earlier process has left on the volume.
   */
  private Mount.Place placeInName() {
    String path = mount.root() + directory.toString().substring(mount.point().length());
    return new Mount.Place(mount.device(), mount.type(), mount.source(), path);
  }

  private VolumeHealthReport probe(Path file) {
    try {
      write(file);
      history.recordWrite();
      return VolumeHealthReport.HEALTHY;
    } catch (LeftoverException e) {
      return MountFault.CHECK_FAILED.report("the write probe has stopped: " + e.getMessage());
    } catch (IOException e) {
      return reportFailure(e);
    }
  }

  private VolumeHealthReport reportFailure(IOException error) {
    String message = "the write probe failed: " + SystemError.text(error);
    return switch (SystemError.of(error)) {
      case READ_ONLY -> reportReadOnly(message);
      case DENIED -> reportDenial(message);
      case OF_THIS_PROCESS -> MountFault.CHECK_FAILED.report(message);
      case IO, NO_SPACE, NO_DEVICE, STALE, DISCONNECTED -> MountFault.WRITE_FAILED.report(message);
      // These errors may be normal for a volume, so they are a fault only if a write has worked.
      case AMBIGUOUS, RESERVED, UNSUPPORTED, OTHER ->
          history.hasWriteWorked()
              ? MountFault.WRITE_FAILED.report(message)
              : MountFault.CHECK_FAILED.report(message);
    };
  }

  /**
   * Reports a read-only file system. A volume that never accepted writes and is not declared
   * writable is healthy, because it is a read-only snapshot or export.
   */
  private VolumeHealthReport reportReadOnly(String message) {
    if (history.hasWriteWorked() || access == VolumeAccess.READ_WRITE) {
      return MountFault.READ_ONLY.report(message);
    }
    return VolumeHealthReport.HEALTHY;
  }

  private VolumeHealthReport reportDenial(String message) {
    if (!mount.hasServerOrDaemon()) { // This process lacks the permission.
      return MountFault.CHECK_FAILED.report(message);
    }
    if (mount.isNfs()) {
      // A denial indicates only root squash: the server treats root as an unprivileged user.
      return VolumeHealthReport.HEALTHY;
    }
    // An SMB share that has become read-only denies writes. So a denial is a fault if a write has
    // worked with the same owner and mode.
    if (history.wasWrittenWithSamePermissions()) {
      return MountFault.WRITE_FAILED.report(message);
    }
    return VolumeHealthReport.HEALTHY;
  }

  /**
   * Returns the name of the probe file. It is the same for all pods and after a process restart,
   * but differs for each client of a server.
   */
  static String fileNameFor(Mount.Place place) throws IOException {
    String boot = Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id")).get(0);
    return ".csi-health-probe-" + Hashing.murmur3_128().hashUnencodedChars(boot + place);
  }

  private static void write(Path file) throws IOException {
    ByteBuffer data = ByteBuffer.allocate(BYTES);
    // The data is random, because thin pools allocate nothing for zeros.
    ThreadLocalRandom.current().nextBytes(data.array());
    // Delete any file that an earlier probe left. DELETE_ON_CLOSE unlinks the file as soon as it is
    // open, so it normally remains only if a process exited between those two calls.
    delete(file);
    FileChannel channel = FileChannel.open(file, CREATE_NEW, WRITE, DELETE_ON_CLOSE);
    try (channel) {
      writeFully(
          channel, data, millis -> Uninterruptibles.sleepUninterruptibly(millis, MILLISECONDS));
      channel.force(true);
    } catch (IOException e) {
      var _ = file.toFile().delete(); // The write's error is the one to report.
      throw e;
    }
    delete(file); // Some file systems cannot unlink an open file.
  }

  /**
   * Writes all of the data. Java reports {@code EAGAIN}, which a FUSE daemon may return without
   * end, as a write of no bytes. Such a write is retried a few times, and then fails with that
   * error.
   */
  @VisibleForTesting
  static void writeFully(WritableByteChannel channel, ByteBuffer data, LongConsumer sleepMillis)
      throws IOException {
    int retries = 0;
    while (data.hasRemaining()) {
      if (channel.write(data) > 0) {
        continue;
      }
      if (retries == MAX_RETRIES) {
        throw new IOException("Resource temporarily unavailable");
      }
      retries++;
      sleepMillis.accept(RETRY_PAUSE_MILLIS);
    }
  }

  /**
   * Deletes the probe file. While the deletion fails, each probe only retries it, and writes
   * nothing.
   */
  private static void delete(Path file) throws IOException {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      SystemError kind = SystemError.of(e);
      boolean isRejected = kind == SystemError.DENIED || kind == SystemError.UNSUPPORTED;
      if (isRejected && Files.exists(file, NOFOLLOW_LINKS)) {
        throw new LeftoverException(file, e);
      }
      throw e;
    }
  }
}
