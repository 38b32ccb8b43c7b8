package io.github.csihealth.testkit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class DocumentedRulesTest {

  @Test
  void theDocumentationListsTheRules() {
    assertThat(Path.of("../examples/driver-conformance/README.md"))
        .content()
        .contains("\n\n" + list(DriverConformance.rules()) + "\n")
        .endsWith("\n\n" + list(LegacyRules.RULES));
  }

  /** Returns a Markdown list with one item for each set of RPCs that share rules. */
  private static String list(List<Rule> rules) {
    // For example, "answers" -> [ControllerGetVolumeHealth, NodeGetVolumeHealth]
    ListMultimap<String, String> rpcsByRule = LinkedListMultimap.create();
    for (Rule rule : rules) {
      String[] parts = rule.name().split("(?<!^Health) ", 2); // "Health calls" is one subject.
      String rpc = parts[0];
      String requirement = parts[1];
      rpcsByRule.put(rule.isRequired() ? requirement : requirement + " (optional)", rpc);
    }
    // For example, "ControllerGetVolumeHealth, NodeGetVolumeHealth" -> [answers, reports a fault]
    ListMultimap<String, String> rulesByRpcs = LinkedListMultimap.create();
    rpcsByRule.asMap().forEach((rule, rpcs) -> rulesByRpcs.put(String.join(", ", rpcs), rule));
    var list = new StringBuilder();
    for (String rpcs : rulesByRpcs.keySet()) {
      list.append("- ").append(rpcs).append('\n');
      rulesByRpcs.get(rpcs).forEach(rule -> list.append("  - ").append(rule).append('\n'));
    }
    return list.toString();
  }
}
