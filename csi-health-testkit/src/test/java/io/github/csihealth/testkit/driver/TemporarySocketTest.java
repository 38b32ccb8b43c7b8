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

@Isolated
@Timeout(600)
class TemporarySocketTest {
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
    int shortest = Math.max(65, directory.toString().getBytes(UTF_8).length + 2);
    for (int bytes = shortest; bytes <= 110; bytes++) {
      int missing = bytes - directory.toString().getBytes(UTF_8).length - 1;
      Path temporary = Files.createDirectory(directory.resolve("x".repeat(missing)));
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
    File missing = directory.getRoot().resolve(directory.getFileName()).toFile();
    File usable = directory.getParent().toFile();

    assertThat(TemporarySocket.chooseParent(tooLong, List.of(missing, usable))).isEqualTo(usable);
    assertThatIOException()
        .isThrownBy(
            () -> TemporarySocket.chooseParent(tooLong, List.of(new File("."), tooLong, missing)))
        .withMessageContainingAll(tooLong.getPath(), "set java.io.tmpdir");
  }
}
