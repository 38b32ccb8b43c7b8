package io.github.csihealth.csi.mount;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads the mount table of this process, and lets requests share a recent copy. Thread-safe. */
final class MountTableCache {

  /** How old a copy of the table a caller accepts. */
  enum TableAge {
    /** The table is read again. */
    FRESH,
    /** A copy that is younger than {@link MountTableCache#MAX_AGE} will do. */
    RECENT
  }

  private static final Duration MAX_AGE = Duration.ofSeconds(1);

  private static final String NEEDS_LINUX = "mount checks need Linux and /proc/self/mountinfo";

  private final CheckOptions options;
  private final Consumer<MountTable> onRead;

  @GuardedBy("this")
  private @Nullable MountTable table;

  @GuardedBy("this")
  private long readNanos;

  /** Creates a cache that passes each table that it reads to the listener, under its lock. */
  MountTableCache(CheckOptions options, Consumer<MountTable> onRead) {
    this.options = options;
    this.onRead = onRead;
  }

  synchronized MountTable getOrRead(TableAge age) throws IOException {
    Duration maxAge = age == TableAge.RECENT ? MAX_AGE : Duration.ZERO;
    if (table == null || options.time().hasPassed(maxAge, readNanos)) {
      table = read();
      readNanos = options.time().read();
      onRead.accept(table);
    }
    return table;
  }

  private MountTable read() throws IOException {
    Path file = options.root().resolve("proc/self/mountinfo");
    // The file alone does not prove Linux: a JVM for Windows can see a Linux /proc on a drive.
    boolean isUnix = file.getFileSystem().supportedFileAttributeViews().contains("unix");
    if (!isUnix || Files.notExists(file)) {
      throw new NoSuchFileException(file.toString(), /* other= */ null, NEEDS_LINUX);
    }
    return MountTable.read(file);
  }

  /** Returns the report of a check that could not read the table. */
  static VolumeHealthReport reportFailure(IOException error) {
    return MountFault.CHECK_FAILED.report(NEEDS_LINUX + ": " + SystemError.text(error));
  }
}
