package io.github.csihealth.testkit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DocumentedRulesTest {

  @Test
  void theDocumentationListsTheRules() throws Exception {
    List<String> table =
        Stream.concat(DriverConformance.rules().stream(), LegacyRules.RULES.stream())
            .map(
                rule ->
                    "| %s%s | %s |"
                        .formatted(
                            rule.name(), rule.isRequired() ? "" : " (optional)", rule.source()))
            .toList();
    List<String> page = Files.readAllLines(Path.of("../docs/driver-conformance.md"));
    assertThat(page)
        .as("needs these lines:\n" + String.join("\n", table))
        .endsWith(table.toArray(String[]::new));
  }
}
