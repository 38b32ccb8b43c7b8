package io.github.csihealth.examples.monitor.cli;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The names that operators rely on stay: the program has exactly those in the released list. */
class ReleasedNamesTest {

  private static final Path LIST = Path.of("../../docs/api/health-monitor.txt");

  private static final String GONE =
      " is gone, but was released: bring it back, or keep it working beside the new name"
          + " (CONTRIBUTING.md, \"Nothing breaks\")";

  private static final String NEW =
      " is new: add it to docs/api/health-monitor.txt with mvn -pl examples/health-monitor -am test"
          + " -Dapi.update -Dtest=ReleasedNamesTest -Dsurefire.failIfNoSpecifiedTests=false";

  @Test
  void whatIsReleasedStaysAndWhatIsNewIsListed() throws IOException {
    SetMultimap<String, String> program = newSections();
    program.putAll(CommandLineNames.collect());
    program.putAll(MetricNames.collect());
    program.putAll(ObjectNames.collect());
    program.putAll(DeployNames.collect());

    // The first section is an introduction. Each other one is a heading and its lines.
    List<String> sections = Splitter.on("\n\n").splitToList(Files.readString(LIST).strip());
    SetMultimap<String, String> released = newSections();
    for (String section : sections.subList(1, sections.size())) {
      List<String> lines = section.lines().map(String::strip).toList();
      released.putAll(lines.get(0), lines.subList(1, lines.size()));
    }
    if (Boolean.getBoolean("api.update")) {
      released.putAll(program); // What is gone stays in the list: only people remove it.
      Files.writeString(LIST, sections.get(0) + "\n" + text(released));
    }
    assertThat(
            Stream.concat(
                difference(released, program).map(line -> line + GONE),
                difference(program, released).map(line -> line + NEW)))
        .isEmpty();
  }

  private static Stream<String> difference(
      SetMultimap<String, String> list, SetMultimap<String, String> other) {
    return Sets.difference(list.entries(), other.entries()).stream()
        .map(line -> line.getKey() + ": " + line.getValue().replaceAll(" +", " "));
  }

  private static String text(SetMultimap<String, String> list) {
    return list.asMap().entrySet().stream()
        .map(section -> "\n" + section.getKey() + "\n  " + String.join("\n  ", section.getValue()))
        .collect(joining("\n", "", "\n"));
  }

  /** Returns an empty map of lines by their heading. */
  private static SetMultimap<String, String> newSections() {
    return MultimapBuilder.linkedHashKeys().treeSetValues().build();
  }
}
