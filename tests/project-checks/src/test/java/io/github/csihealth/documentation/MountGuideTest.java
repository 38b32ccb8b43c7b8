package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.ProjectFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The guide's table of missed faults agrees with what the kernel tests expect. */
class MountGuideTest {

  /** Captures the second column, "Found with", and the third, which names the scenarios. */
  private static final Pattern ROW = Pattern.compile("(?m)^\\| [^|]+ \\| ([^|]+) \\| (`.+`) \\|$");

  @Test
  void theGuideListsExactlyTheScenariosThatADefaultCheckMisses() throws IOException {
    var expected = new TreeMap<String, String>();
    for (Path scenario : ProjectFiles.under(ROOT.resolve("tests/kernel/scenarios"))) {
      foundWith(Files.readString(scenario))
          .ifPresent(means -> expected.put(scenario.getFileName().toString(), means));
    }
    assertThat(table()).isNotEmpty().containsExactlyEntriesOf(expected);
  }

  /** The column "Found with", by scenario. */
  private static Map<String, String> table() throws IOException {
    String guide = Files.readString(ROOT.resolve("docs/mount-checks.md"));
    int start = guide.indexOf("## What a default check misses");
    Matcher row = ROW.matcher(guide.substring(start, guide.indexOf("\n## ", start)));
    var table = new TreeMap<String, String>();
    while (row.find()) {
      for (String scenario : row.group(2).replace("`", "").split(", ", -1)) {
        table.put(scenario, row.group(1));
      }
    }
    return table;
  }

  /**
   * Returns what the guide must say of a scenario, whose settings {@code tests/kernel/README.md}
   * explains. Empty if a default check finds the fault, or if there is none.
   */
  private static Optional<String> foundWith(String scenario) {
    if (setting(scenario, "limit").equals("MISSED")) {
      return Optional.of("nothing");
    }
    if (setting(scenario, "expect").equals("healthy")) {
      return Optional.empty();
    }
    if (setting(scenario, "since").equals("probe")) {
      return Optional.of("the write probe");
    }
    return switch (setting(scenario, "needs")) {
      case "device" -> Optional.of("privileges");
      case "option" -> Optional.of("reads of all devices");
      default -> Optional.empty();
    };
  }

  private static String setting(String scenario, String name) {
    Matcher value = Pattern.compile("(?m)(?:^| )" + name + "=(\\S+)").matcher(scenario);
    return value.find() ? value.group(1) : "";
  }
}
