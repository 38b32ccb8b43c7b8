package io.github.csihealth.examples.monitor.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/**
 * A user's file with its encoding. That is UTF-16 if a byte order mark says so, as in the files of
 * Windows PowerShell, and otherwise UTF-8.
 *
 * @param bytes includes the byte order mark
 */
public record EncodedText(InputStream bytes, Charset charset) {

  /** Reads the beginning of the stream. The caller still has to close that stream. */
  public static EncodedText open(InputStream file) throws IOException {
    BOMInputStream bytes =
        BOMInputStream.builder()
            .setInputStream(file)
            .setByteOrderMarks(ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
            .setInclude(true)
            .get();
    String charset = bytes.getBOMCharsetName();
    return new EncodedText(bytes, charset == null ? UTF_8 : Charset.forName(charset));
  }
}
