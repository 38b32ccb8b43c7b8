package io.github.csihealth.examples.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The node agent has only the access that SECURITY.md names. {@link ChartRealTest} checks that
 * these manifests are the output of the chart.
 */
class NodeAgentManifestTest {

  @ParameterizedTest
  @ValueSource(strings = {"deploy/node", "deploy/node/annotations"})
  void itRunsAsRootWithoutCapabilitiesAndWithTwoReadOnlyMounts(Path folder) throws IOException {
    JsonNode pod = objects(folder, "DaemonSet").get(0).at("/spec/template/spec");
    JsonNode context = pod.at("/containers/0/securityContext");

    assertThat(pod.path("hostPID")).hasToString("true");
    assertThat(context.path("runAsUser")).hasToString("0");
    assertThat(context.path("runAsGroup")).hasToString("65533");
    assertThat(context.path("capabilities")).hasToString("{\"drop\":[\"ALL\"]}");
    assertThat(context.has("privileged")).isFalse();
    assertThat(pod.path("volumes").findValuesAsText("path"))
        .containsExactly("/var/lib/kubelet/pods", "/var/lib/kubelet/plugins/kubernetes.io/csi");
    assertThat(pod.findValuesAsText("readOnly")).containsExactly("true", "true");
  }

  @ParameterizedTest
  @CsvSource({"deploy/node, false", "deploy/node/annotations, true"})
  void itsOnlyWritesBesidesEventsHaveAnAdmissionPolicy(Path folder, boolean annotates)
      throws IOException {
    // Only an agent that annotates pods may patch them.
    assertThat(permissions(folder, "ClusterRole"))
        .filteredOn(permission -> !(annotates && permission.equals("patch pods/status")))
        .containsExactlyInAnyOrder(
            "list pods",
            "watch pods",
            "get persistentvolumeclaims",
            "get persistentvolumes",
            "list events",
            "create events",
            "patch events");
    assertThat(permissions(folder, "Role")).containsExactly("create leases", "patch leases");
    assertThat(objects(folder, "ValidatingAdmissionPolicy"))
        .allMatch(policy -> policy.at("/spec/failurePolicy").asText().equals("Fail"))
        .map(policy -> policy.findValue("resources").path(0).asText())
        .isEqualTo(annotates ? List.of("leases", "pods/status") : List.of("leases"));
    assertThat(objects(folder, "ValidatingAdmissionPolicyBinding"))
        .hasSize(annotates ? 2 : 1)
        .allMatch(binding -> binding.at("/spec/validationActions/0").asText().equals("Deny"));
  }

  private static List<String> permissions(Path folder, String kind) throws IOException {
    var permissions = new ArrayList<String>();
    for (JsonNode role : objects(folder, kind)) {
      for (JsonNode rule : role.path("rules")) {
        for (JsonNode resource : rule.path("resources")) {
          rule.path("verbs")
              .forEach(verb -> permissions.add(verb.asText() + " " + resource.asText()));
        }
      }
    }
    return permissions;
  }

  private static List<JsonNode> objects(Path folder, String kind) throws IOException {
    String yaml = Files.readString(folder.resolve("agent.yaml"));
    return Yaml.parseAll(yaml).stream()
        .filter(object -> object.path("kind").asText().equals(kind))
        .toList();
  }
}
