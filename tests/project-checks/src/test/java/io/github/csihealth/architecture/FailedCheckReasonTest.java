package io.github.csihealth.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.ProjectFiles;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

/** The reason that marks a failed check is defined in {@code HealthReport}. */
class FailedCheckReasonTest {

  @Test
  void onlyTheModelSpellsOutTheReason() throws IOException {
    String literal = '"' + VolumeHealthReport.UNKNOWN.unknownConditions().get(0).reason() + '"';

    var filesWithLiteral = new ArrayList<String>();
    for (Path file : ProjectFiles.mainSources()) {
      if (Files.readString(file).contains(literal)) {
        filesWithLiteral.add(file.getFileName().toString());
      }
    }

    assertThat(filesWithLiteral)
        .as("the files with %s; read the reason from VolumeHealthReport.UNKNOWN instead", literal)
        .containsExactly("HealthReport.java");
  }
}
