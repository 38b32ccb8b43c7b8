package io.github.csihealth.architecture;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.ProjectFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@code %d} uses the digits of the host's locale, such as Arabic ones, and {@code %s} does not.
 */
class AsciiDigitsTest {

  @ParameterizedTest
  @ValueSource(strings = {"model", "reconcile", "grpc", "mount", "runtime", "operator", "testkit"})
  void theLibraryFormatsNoNumberWithTheDefaultLocale(String module) throws IOException {
    for (Path file : ProjectFiles.under(ROOT.resolve("csi-health-" + module + "/src/main/java"))) {
      // That class replaces the placeholder itself.
      if (!file.endsWith("VolumeArbitraries.java")) {
        assertThat(Files.readAllLines(file))
            .as("use %%s for the numbers in %s", file)
            // Guava formats the names of threads with the root locale.
            .noneMatch(line -> line.contains("%d") && !line.contains("setNameFormat"));
      }
    }
  }
}
