package io.github.csihealth.examples.monitor.cli;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.SetMultimap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** A file in docs/api lists the names that operators use, so that a review sees each change. */
class ReleasedNamesTest {

  private static final Path LIST = Path.of("../../docs/api/health-monitor.txt");

  private static final String INTRODUCTION =
      """
      The names that operators of the health monitor use. A test compares this list with the program.
      A flag is followed by its default value and by the environment variable that can set it. [=true] is what a flag alone means.
      """;

  private static final String UPDATE =
      "mvn -pl examples/health-monitor -am test -Dapi.update -Dtest=ReleasedNamesTest"
          + " -Dsurefire.failIfNoSpecifiedTests=false";

  @Test
  void theListHasTheNamesOfTheProgram() throws IOException {
    SetMultimap<String, String> linesByHeading = MultimapBuilder.treeKeys().treeSetValues().build();
    linesByHeading.putAll(CommandLineNames.collect());
    linesByHeading.putAll(MetricNames.collect());
    linesByHeading.putAll(ObjectNames.collect());
    String names = INTRODUCTION + text(linesByHeading);

    if (Boolean.getBoolean("api.update")) {
      Files.writeString(LIST, names);
    }
    assertThat(LIST).as("The names have changed. Update their list: " + UPDATE).hasContent(names);
  }

  private static String text(SetMultimap<String, String> list) {
    return list.asMap().entrySet().stream()
        .map(section -> "\n" + section.getKey() + "\n  " + String.join("\n  ", section.getValue()))
        .collect(joining("\n", "", "\n"));
  }
}
