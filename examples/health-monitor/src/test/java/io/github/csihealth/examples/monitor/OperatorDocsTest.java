package io.github.csihealth.examples.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The operator's pages agree with the program. */
class OperatorDocsTest {

  /** ReleasedNamesTest compares this list with the program. */
  private final String releasedNames = read("docs/api/health-monitor.txt");

  private final String reference = read("docs/reference.md");

  OperatorDocsTest() throws IOException {}

  @Test
  void theReferenceHasEveryMetric() {
    assertThat(find("`(csi_\\w+)`", reference))
        .hasSameElementsAs(find("^  (csi_\\w+?)(?:_bucket|_count|_sum)?[{ ]", releasedNames));
  }

  @Test
  void theReferenceHasEveryEvent() {
    assertThat(find("^\\| `(\\w+)` \\| (?:Warning|Normal) ", reference))
        .hasSameElementsAs(find("^  (\\w+) \\((?:Warning|Normal)\\)", releasedNames));
  }

  @Test
  void theReferenceHasEveryExitCode() {
    assertThat(find("^\\| (\\d+) \\|", reference))
        .containsAll(find("^  0?(\\d+) \\w", releasedNames));
  }

  @Test
  void documentedFlagsExist() {
    assertThat(find("^  (--[\\w-]+)", releasedNames))
        .containsAll(find("^\\| `(--[\\w-]+)", reference));
  }

  @Test
  void quotedLogMessagesExist() throws IOException {
    var code = new StringBuilder();
    for (String module :
        List.of("examples/health-monitor", "csi-health-reconcile", "csi-health-runtime")) {
      try (Stream<Path> files = Files.walk(Path.of("../..", module, "src/main/java"))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          // Joins the parts of a string literal that is split over lines.
          code.append(Files.readString(file).replaceAll("\"\\s*\\+\\s*\"", ""));
        }
      }
    }
    assertThat(find("^\\| `(.+?)` \\|", read("docs/troubleshooting.md")))
        .flatMap(message -> List.of(message.split(" ?… ?")))
        .allMatch(part -> code.indexOf(part) >= 0);
  }

  /** Returns the first group of each match, and asserts that there is one. */
  private static List<String> find(String regex, String text) {
    List<String> found =
        Pattern.compile(regex, Pattern.MULTILINE)
            .matcher(text)
            .results()
            .map(match -> match.group(1))
            .toList();
    assertThat(found).as(regex).isNotEmpty();
    return found;
  }

  private static String read(String path) throws IOException {
    return Files.readString(Path.of("../..", path));
  }
}
