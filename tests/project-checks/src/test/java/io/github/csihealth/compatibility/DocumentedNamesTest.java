package io.github.csihealth.compatibility;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A program that follows the user docs of the last release still finds each name that it uses. */
class DocumentedNamesTest {

  @Test
  void theProductHasEachDocumentedName() throws IOException {
    List<String> documented =
        Files.readAllLines(ROOT.resolve("docs/api/documented.txt")).stream()
            .filter(line -> !line.startsWith("#"))
            .toList();
    Set<String> product = ProductNames.collect();

    assertThat(documented).isNotEmpty();
    assertThat(documented.stream().filter(name -> !product.contains(name)))
        .as(
            "documented names that the product lacks. Bring them back, or follow"
                + " \"Break something on purpose\" in CONTRIBUTING.md")
        .isEmpty();
  }
}
