package io.github.csihealth.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.ProjectFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Malformed input makes the Base64 decoder of an unpatched JDK corrupt memory (CVE-2026-114938).
 * Tenants can put such text in a Lease, and the library runs on JVMs that we do not choose.
 */
class Base64DecoderTest {

  @Test
  void noMainSourceUsesTheDecoderOfTheJdk() throws IOException {
    List<Path> sources = ProjectFiles.mainSources();
    assertThat(sources).anyMatch(file -> file.endsWith("HeartbeatLease.java"));
    for (Path source : sources) {
      assertThat(Files.readAllLines(source))
          .as("%s: decode with Guava's BaseEncoding", source)
          .noneMatch(line -> line.matches(".*\\bget(Url|Mime)?Decoder\\b.*"));
    }
  }
}
