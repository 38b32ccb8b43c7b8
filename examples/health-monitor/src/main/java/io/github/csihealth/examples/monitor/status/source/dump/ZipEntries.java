package io.github.csihealth.examples.monitor.status.source.dump;

import java.io.IOException;
import java.io.InputStream;
import java.util.Set;
import org.apache.commons.compress.archivers.zip.ZipArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipArchiveInputStream;
import org.apache.commons.compress.archivers.zip.ZipMethod;
import org.jspecify.annotations.Nullable;

/**
 * Reads a zip archive, and throws {@link UnreadableException} for an entry that would crash the
 * library.
 */
final class ZipEntries extends ZipArchiveInputStream {

  private static final Set<Integer> MODERN_METHODS =
      Set.of(
          ZipMethod.STORED.getCode(),
          ZipMethod.DEFLATED.getCode(),
          ZipMethod.ENHANCED_DEFLATED.getCode(),
          ZipMethod.BZIP2.getCode());

  /**
   * Compression methods that the library reads without validating the data, so that a damaged entry
   * can cause any exception.
   */
  private static final Set<Integer> OLD_METHODS =
      Set.of(ZipMethod.UNSHRINKING.getCode(), ZipMethod.IMPLODING.getCode());

  /** Whether the current entry has one of the {@link #OLD_METHODS}. */
  private boolean hasOldMethod;

  ZipEntries(InputStream bytes) {
    super(
        bytes,
        "UTF-8",
        /* useUnicodeExtraFields= */ true,
        /* allowStoredEntriesWithDataDescriptor= */ true);
  }

  @Override
  public @Nullable ZipArchiveEntry getNextEntry() throws IOException {
    ZipArchiveEntry entry;
    try {
      entry = super.getNextEntry();
    } catch (IOException | RuntimeException e) {
      throwIfOldMethod(e);
      throw e;
    }
    if (entry == null) {
      return null;
    }
    hasOldMethod = OLD_METHODS.contains(entry.getMethod());
    boolean isSupportedMethod = hasOldMethod || MODERN_METHODS.contains(entry.getMethod());
    if (!isSupportedMethod || !canReadEntryData(entry)) {
      throw unsupported();
    }
    return entry;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    try {
      return super.read(buffer, offset, length);
    } catch (IOException | RuntimeException e) {
      throwIfOldMethod(e);
      throw e;
    }
  }

  /** Replaces the library's error with one that says what to do, if the entry has an old method. */
  private void throwIfOldMethod(Exception error) throws UnreadableException {
    if (hasOldMethod && !(error instanceof UnreadableException)) {
      throw unsupported();
    }
  }

  @Override
  protected InputStream createZstdInputStream(InputStream compressed) throws IOException {
    throw unsupported();
  }

  private static UnreadableException unsupported() {
    return new UnreadableException(
        "an entry is damaged, is encrypted or has an unsupported compression method; extract the archive first");
  }
}
