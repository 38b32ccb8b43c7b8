package io.github.csihealth.examples.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Splitter;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The alerts, on the histories in the folder {@code alerts} of the test resources. */
@EnabledIfEnvironmentVariable(
    named = KubeApiServer.ASSETS,
    matches = ".+",
    disabledReason = "it must name the folder that .ci/build-tools prints")
class AlertsRealTest {

  @ParameterizedTest
  @ValueSource(strings = {"claims", "monitors", "writes", "node-volumes", "node-agents"})
  void alertsFireOnlyWhenTheirConditionHolds(String histories) throws Exception {
    assertPasses("src/test/resources/alerts/" + histories + ".yaml");
  }

  @ParameterizedTest
  @CsvSource({
    "'', ''",
    "idle, 0",
    "agent, 1",
    "sidecar, 1",
    "agent sidecar exported, 1",
    "agent other, 2"
  })
  void aTileCountsEachPvcOnceAndNothingWithoutASource(
      String sources, String count, @TempDir Path folder) throws Exception {
    String fault = "persistentvolumeclaim=\"orders\", status=\"Inaccessible\"}";
    Map<String, String> series =
        Map.of(
            "idle", "csi_health_node_ready",
            "agent", "csi_health_node_volume_status{namespace=\"shop\", pod=\"a\", " + fault,
            "exported",
                "csi_health_node_volume_status{namespace=\"x\", exported_namespace=\"shop\", "
                    + fault,
            "sidecar", "csi_controller_volume_health_status{namespace=\"shop\", " + fault,
            "other", "csi_controller_volume_health_status{namespace=\"bank\", " + fault);
    var json = new JsonMapper();
    JsonNode tile = json.readTree(Path.of("deploy/dashboard.json").toFile()).at("/panels/1");
    assertThat(tile.findValue("steps").at("/0/color").asText())
        .as("without data")
        .isEqualTo("gray");

    ObjectNode file = json.createObjectNode();
    ObjectNode test = file.putArray("tests").addObject().put("interval", "1m");
    for (String source : Splitter.on(' ').omitEmptyStrings().split(sources)) {
      test.withArray("input_series")
          .addObject()
          .put("series", series.get(source))
          .put("values", "1");
    }
    String query = tile.findValue("expr").asText().replace("$namespace", ".*");
    ArrayNode expected =
        test.putArray("promql_expr_test").addObject().put("expr", query).putArray("exp_samples");
    if (!count.isEmpty()) {
      expected.addObject().put("labels", "{}").put("value", Integer.parseInt(count));
    }
    assertPasses(Files.writeString(folder.resolve("test.yaml"), file.toString()).toString());
  }

  private static void assertPasses(String file) throws Exception {
    var promtool =
        new ProcessBuilder(
                Path.of(System.getenv(KubeApiServer.ASSETS), "promtool").toString(),
                "test",
                "rules",
                file)
            .redirectErrorStream(true)
            .start();
    String output = new String(promtool.getInputStream().readAllBytes(), UTF_8);
    assertThat(promtool.waitFor()).as(output).isZero();
  }
}
