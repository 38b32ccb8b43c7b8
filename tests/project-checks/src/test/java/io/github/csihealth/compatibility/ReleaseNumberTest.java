package io.github.csihealth.compatibility;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

class ReleaseNumberTest {
  @Test
  void theBuildHasTheNumberOfTheNextRelease() throws IOException {
    int next = Files.readAllLines(ROOT.resolve(".ci/released/commits")).size() + 1;

    assertThat(Files.readAllLines(ROOT.resolve("pom.xml")))
        .filteredOn(line -> line.contains("<csihealth.release>"))
        .map(String::strip)
        .containsExactly("<csihealth.release>" + next + "</csihealth.release>");
  }
}
