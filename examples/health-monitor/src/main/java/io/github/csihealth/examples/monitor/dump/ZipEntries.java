package io.github.csihealth.examples.monitor.dump;

import java.io.IOException;
import java.io.InputStream;
import java.util.Set;
import org.apache.commons.compress.archivers.zip.ZipArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipArchiveInputStream;
import org.apache.commons.compress.archivers.zip.ZipMethod;
import org.jspecify.annotations.Nullable;

/** A zip archive that rejects rare compression methods, on which the library would crash. */
final class ZipEntries extends ZipArchiveInputStream {

  private static final Set<Integer> METHODS =
      Set.of(
          ZipMethod.STORED.getCode(),
          ZipMethod.DEFLATED.getCode(),
          ZipMethod.ENHANCED_DEFLATED.getCode(),
          ZipMethod.BZIP2.getCode());

  ZipEntries(InputStream bytes) {
    super(bytes, "UTF-8", true, true);
  }

  @Override
  public @Nullable ZipArchiveEntry getNextEntry() throws IOException {
    ZipArchiveEntry entry = super.getNextEntry();
    if (entry != null && (!METHODS.contains(entry.getMethod()) || !canReadEntryData(entry))) {
      throw unsupported();
    }
    return entry;
  }

  @Override
  protected InputStream createZstdInputStream(InputStream compressed) throws IOException {
    throw unsupported();
  }

  private static UnreadableException unsupported() {
    return new UnreadableException(
        "an entry is encrypted or has an unsupported compression method; extract the archive first");
  }
}
