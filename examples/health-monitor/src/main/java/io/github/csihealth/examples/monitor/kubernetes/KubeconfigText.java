package io.github.csihealth.examples.monitor.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.examples.monitor.base.EncodedText;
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
    EncodedText encoded = EncodedText.open(content);
    byte[] bytes = encoded.bytes().readNBytes(MAX_MEBIBYTES * 1024 * 1024);
    boolean hasMore = encoded.bytes().read() >= 0;
    if (hasMore) {
      throw new MalformedException(file.toString(), "is larger than " + MAX_MEBIBYTES + " MiB");
    }
    Charset charset = encoded.charset();
    try {
      return new KubeconfigText(
          file, charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString(), charset);
    } catch (CharacterCodingException e) {
      throw new MalformedException(
          file.toString(), "is not valid " + charset + ": save it as UTF-8");
    }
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
