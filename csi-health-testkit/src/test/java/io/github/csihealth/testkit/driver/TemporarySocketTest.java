package io.github.csihealth.testkit.driver;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.ProbeRequest;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("It changes java.io.tmpdir.")
@Timeout(600)
class TemporarySocketTest {
  /** A few less than {@link TemporarySocket#MAX_PARENT_BYTES}, on each operating system. */
  private static final int BYTES_THAT_FIT = 65;

  /** More than {@code sun_path}, which has at most 108 bytes. */
  private static final int BYTES_BEYOND_ANY_SOCKET = 110;

  private final String original = System.getProperty("java.io.tmpdir");
  private Path directory;

  @BeforeEach
  void createDirectory() throws IOException {
    directory = TemporarySocket.newPath().getParent();
  }

  @AfterEach
  void cleanUp() throws IOException {
    System.setProperty("java.io.tmpdir", original);
    Files.delete(directory);
  }

  @Test
  void aDriverStartsWithATemporaryDirectoryOfAnyLength() throws IOException {
    int prefixBytes = (directory + File.separator).getBytes(UTF_8).length;
    int shortest = Math.max(BYTES_THAT_FIT, prefixBytes + 1);
    for (int bytes = shortest; bytes <= BYTES_BEYOND_ANY_SOCKET; bytes++) {

      Path temporary = Files.createDirectory(directory.resolve("x".repeat(bytes - prefixBytes)));
      System.setProperty("java.io.tmpdir", temporary.toString());
      try (var driver = FakeDriver.start()) {
        var identity = IdentityGrpc.newBlockingStub(driver.channel());
        assertThat(identity.probe(ProbeRequest.getDefaultInstance()).getReady().getValue())
            .isTrue();
        assertThat(Path.of(driver.endpoint().path()).startsWith(temporary))
            .isEqualTo(bytes <= TemporarySocket.MAX_PARENT_BYTES);
      } finally {
        Files.delete(temporary);
      }
    }
  }

  @Test
  void aFallbackMustBeAbsoluteShortAndWritable(@TempDir Path other) throws IOException {
    File tooLong = Files.createDirectory(other.resolve("x".repeat(80))).toFile();
    // This short path does not exist, so it is not writable.
    File missing = directory.getRoot().resolve(directory.getFileName()).toFile();
    File usable = directory.getParent().toFile();

    assertThat(TemporarySocket.chooseParent(tooLong, List.of(missing, usable))).isEqualTo(usable);
    assertThatIOException()
        .isThrownBy(
            () -> TemporarySocket.chooseParent(tooLong, List.of(new File("."), tooLong, missing)))
        .withMessageContainingAll(tooLong.getPath(), "set java.io.tmpdir");
  }
}
