package io.github.csihealth.csi.mount;

import io.github.csihealth.csi.mount.internal.table.Mount;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads the capacity of one volume with statfs, and tells a capacity of 0 from an error.
 *
 * <p>Java has two ways to call statfs. {@link File} is fast, but returns 0 on errors. A {@link
 * FileStore} reports errors, but getting one parses the mount table. So the reader starts in fast
 * mode, with {@code File}. After a 0 that may hide an error, it keeps a {@code FileStore} and stays
 * in strict mode until it reads a capacity other than 0.
 *
 * <p>The watchdog's threads use it without a lock.
 */
final class CapacityReader {

  /** The store of strict mode. It is valid only for this path, and not for that of another pod. */
  private record StrictMode(Path path, FileStore store) {}

  /** Null in fast mode. */
  private volatile @Nullable StrictMode strictMode;

  /**
   * Returns true if one fast statfs shows at least this much usable space. False proves nothing:
   * the call may have failed, and in strict mode it is not made at all.
   */
  boolean canConfirmUsableSpace(Path path, long bytes) {
    boolean isStrict = storeOf(path) != null;
    return !isStrict && path.toFile().getUsableSpace() >= bytes;
  }

  /**
   * Reads the capacity in bytes, and enters or leaves strict mode as the class comment describes.
   *
   * @return the capacity, or 0 if the file system reports no size
   * @throws IOException if statfs fails
   */
  long readCapacity(Path path, Mount mount) throws IOException {
    FileStore store = storeOf(path);
    if (store == null) {
      long fastCapacity = path.toFile().getTotalSpace();
      boolean mayHaveFailed = fastCapacity == 0 && (mount.hasServerOrDaemon() || mount.isOnDisk());
      if (!mayHaveFailed) {
        strictMode = null; // Another pod's path may have started strict mode.
        return fastCapacity;
      }
      store = Files.getFileStore(path);
      strictMode = new StrictMode(path, store);
    }
    long capacity = store.getTotalSpace();
    if (capacity != 0) {
      strictMode = null;
    }
    return capacity;
  }

  /** Returns the store of strict mode, or null if this path is in fast mode. */
  private @Nullable FileStore storeOf(Path path) {
    StrictMode mode = strictMode;
    return mode != null && mode.path().equals(path) ? mode.store() : null;
  }
}
