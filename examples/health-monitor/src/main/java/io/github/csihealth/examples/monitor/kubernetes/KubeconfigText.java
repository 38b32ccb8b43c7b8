package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.examples.monitor.kubernetes.KubectlYaml.MalformedException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The content of a kubeconfig file, in one of the encodings that kubectl reads.
 *
 * @param text includes the byte order mark, so that {@link #bytes} restores the file
 */
record KubeconfigText(Path file, String text, Charset charset) {
  private static final int MAX_MEBIBYTES = 64;

  static KubeconfigText read(Path file) throws IOException {
    try (InputStream content = Files.newInputStream(file)) {
      return read(file, content);
    }
  }

  /** Reads a file that is already open. */
  static KubeconfigText read(Path file, InputStream content) throws IOException {
    byte[] bytes = content.readNBytes(MAX_MEBIBYTES * 1024 * 1024);
    boolean hasMore = content.read() >= 0;
    if (hasMore) {
      throw new MalformedException(file.toString(), "is larger than " + MAX_MEBIBYTES + " MiB");
    }
    Charset charset = charsetOf(bytes);
    try {
      return new KubeconfigText(
          file, charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString(), charset);
    } catch (CharacterCodingException e) {
      throw new MalformedException(
          file.toString(), "is not valid " + charset + ": save it as UTF-8");
    }
  }

  /**
   * Detects UTF-16 by its byte order mark, as Windows PowerShell writes it. Anything else is read
   * as UTF-8.
   */
  private static Charset charsetOf(byte[] bytes) {
    if (bytes.length < Character.BYTES) {
      return UTF_8;
    }
    char byteOrderMark = ByteBuffer.wrap(bytes).getChar();
    return switch (byteOrderMark) {
      case 0xFEFF -> UTF_16BE;
      case 0xFFFE -> UTF_16LE;
      default -> UTF_8;
    };
  }

  KubeconfigText withText(String newText) {
    return new KubeconfigText(file, newText, charset);
  }

  byte[] bytes() {
    return text.getBytes(charset);
  }

  JsonNode parse() {
    return KubectlYaml.parse(file.toString(), text);
  }

  /** Leaves out the text, which has credentials. */
  @Override
  public String toString() {
    return file.toString();
  }
}
