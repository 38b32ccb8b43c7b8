package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.support.NeedsTools;
import java.io.IOException;
import java.io.StringReader;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of the guide to the model and the engine, one after the other. */
class ModelGuideTest {
  /** A whole class begins with its imports, and is built by {@code tests/consumers/run}. */
  private static final Pattern EXAMPLE = Pattern.compile("(?s)```java\n(?!import )(.*?)```");

  /** As in {@code health.state(); // => UNHEALTHY}. */
  private static final Pattern RESULT = Pattern.compile("(?m)^(.+); +// => (.+)$");

  private static final String CLAIM =
      """
      {"metadata": {"name": "data"},
       "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}\
      """;

  private static final String PROGRAM =
      """
      import static io.github.csihealth.model.VolumeHealthStatusType.*;
      import io.github.csihealth.model.*;
      import io.github.csihealth.reconcile.*;
      import io.fabric8.kubernetes.client.KubernetesClient;
      import io.fabric8.kubernetes.client.dsl.base.*;
      import io.kubernetes.client.custom.V1Patch;
      import io.kubernetes.client.openapi.ApiClient;
      import io.kubernetes.client.openapi.apis.CoreV1Api;
      import io.kubernetes.client.util.PatchUtils;
      import java.time.Instant;
      import java.util.List;
      import java.util.Map;

      public class Guide {
        public static void run(%s) throws Exception {
          %s
        }
      }
      """;

  @Test
  void eachExpressionHasTheValueInItsComment(@TempDir Path folder) throws Exception {
    String examples = examples().filter(code -> !code.contains(".patch(")).collect(joining());
    List<String> documented =
        RESULT.matcher(examples).results().map(line -> line.group(2)).toList();

    String statements = RESULT.matcher(examples).replaceAll("results.add(String.valueOf($1));");
    var results = new ArrayList<String>();

    run(folder, "List<String> results", statements, results);

    assertThat(documented)
        .as("the results that RESULT has recognized")
        .hasSameSizeAs(Pattern.compile("// =>").matcher(examples).results().toList());
    assertThat(results).isNotEmpty().containsExactlyElementsOf(documented);
  }

  @Test
  @NeedsTools({"etcd", "kube-apiserver"})
  void bothClientsStoreAFaultAndARecoveryOnARealServer(@TempDir Path folder) throws Exception {
    List<String> calls = examples().filter(code -> code.contains(".patch(")).toList();
    var lost =
        new VolumeHealthStatus(
            List.of(new VolumeHealthCondition(VolumeHealthStatusType.DATA_LOSS, "Lost", "")),
            Instant.parse("2026-03-01T10:00:00Z"));
    assertThat(calls).hasSize(2);
    try (var server = new KubeApiServer()) {
      Rest rest = server.start(/* volumeHealth= */ true);
      rest.post("/api/v1/namespaces", "{\"metadata\": {\"name\": \"shop\"}}");
      Claim claim = Claim.parse(rest.post(Rest.CLAIMS, CLAIM).text());
      var apiClient =
          io.kubernetes.client.util.Config.fromConfig(new StringReader(server.kubeconfig()));
      try (var fabric8 =
          new KubernetesClientBuilder()
              .withConfig(Config.fromKubeconfig(server.kubeconfig()))
              .build()) {
        for (String call : calls) {
          for (var health : List.of(lost, VolumeHealthStatus.ABSENT)) {
            var patch = HealthPatch.ofClaim(claim, health, KubernetesVersion.V1_37);
            run(
                folder,
                "KubernetesClient fabric8, ApiClient apiClient, Claim claim, HealthPatch patch",
                call,
                fabric8,
                apiClient,
                claim,
                patch);
            claim = Claim.parse(rest.get(Rest.CLAIMS + "/data").text());
            assertThat(claim.health()).isEqualTo(health);
          }
        }
      }
    }
  }

  private static Stream<String> examples() throws IOException {
    Path guide = ROOT.resolve("docs/model-and-engine.md");
    List<String> quoted = Quote.in(guide).stream().map(Quote::code).toList();
    return EXAMPLE
        .matcher(Files.readString(guide))
        .results()
        .map(example -> example.group(1))
        .filter(code -> !quoted.contains(code));
  }

  /** Compiles the statements into a method with these parameters, and calls it. */
  private void run(Path folder, String parameters, String statements, Object... arguments)
      throws Exception {
    Path source =
        Files.writeString(folder.resolve("Guide.java"), PROGRAM.formatted(parameters, statements));
    Javac.compile(List.of(source), folder);
    try (var loader =
        new URLClassLoader(new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
      Stream.of(loader.loadClass("Guide").getMethods())
          .filter(method -> method.getName().equals("run"))
          .findFirst()
          .orElseThrow()
          .invoke(null, arguments);
    }
  }
}
