package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Streams;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.examples.monitor.Baselines;
import io.github.csihealth.examples.monitor.FakeMounts;
import io.github.csihealth.examples.monitor.NeedsHelm;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.examples.monitor.Yaml;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.node.NodeAgent;
import io.github.csihealth.examples.monitor.node.discovery.Exclusions;
import io.github.csihealth.model.PodHealthAnnotation;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The values and the RBAC of a released chart keep working. */
@OnRealCluster
@EnabledIfEnvironmentVariable(
    named = Baselines.VARIABLE,
    matches = ".+",
    disabledReason = "it must name the folder that .ci/released/build prints")
@NeedsHelm
class ReleasedChartRealIT {

  private static final String AGENT = "csi-health-node";

  private final RealCluster cluster = RealCluster.shared();
  @TempDir private Path folder;
  private Shell shell;

  static Stream<Path> baselines() throws IOException {
    return Baselines.with("chart");
  }

  @BeforeEach
  void createShell() throws IOException {
    shell = new Shell(folder, cluster.server.kubeconfig());
  }

  /** As with {@code helm upgrade --reuse-values}, which also keeps the released defaults. */
  @ParameterizedTest
  @MethodSource("baselines")
  void releasedValuesRenderAllThatTheyDid(Path baseline) throws Exception {
    String template = "\"$HELM\" template " + AGENT + " %s -f %s/chart/values.yaml %s";
    for (String values :
        new String[] {
          "--set image.repository=health-monitor", "-f src/test/resources/node/values-format-3.yaml"
        }) {
      String released = shell.run(template.formatted(baseline.resolve("chart"), baseline, values));
      String current = shell.run(template.formatted("chart", baseline, values));
      assertThat(missing(/* path= */ "", objects(released), objects(current))).as(values).isEmpty();
    }
  }

  /** Parses manifests into one tree, with a field for each object. */
  private static JsonNode objects(String manifests) {
    ObjectNode objects = new JsonMapper().createObjectNode();
    for (JsonNode object : Yaml.parseAll(manifests)) {
      if (object.isObject()) {
        objects.set(
            object.path("kind").asText() + " " + object.at("/metadata/name").asText(), object);
      }
    }
    return objects;
  }

  /**
   * Returns the path and value of each released setting that the current tree lacks. The current
   * tree may have more fields and list items, in any order.
   */
  private static List<String> missing(String path, JsonNode released, JsonNode current) {
    if (released.equals(current) || mayChange(path, released)) {
      return List.of();
    }
    var missing = new ArrayList<String>();
    if (released.isObject() && current.isObject()) {
      for (Map.Entry<String, JsonNode> field : released.properties()) {
        String name = field.getKey();
        missing.addAll(missing(path + "/" + name, field.getValue(), current.path(name)));
      }
    } else if (released.isArray() && current.isArray()) {
      for (int i = 0; i < released.size(); i++) {
        missing.addAll(missingInClosestItem(path + "/" + i, released.get(i), current));
      }
    } else {
      missing.add(path + ": " + released);
    }
    return missing;
  }

  private static List<String> missingInClosestItem(String path, JsonNode released, JsonNode items) {
    return Streams.stream(items)
        .map(item -> missing(path, released, item))
        .min(Comparator.comparingInt(List::size))
        .orElse(List.of(path + ": " + released));
  }

  /**
   * Whether this is the chart's version, prose that may be reworded, a rule's expression or a PVC
   * alert's {@code keep_firing_for}. The tests of the alerts check the behavior of the last two. A
   * PVC alert is recognized by its released value of 15m.
   */
  private static boolean mayChange(String path, JsonNode released) {
    return path.matches(".*/(helm.sh/chart|summary|description|message|expr)")
        || (path.endsWith("/keep_firing_for") && released.asText().equals("15m"));
  }

  @ParameterizedTest
  @MethodSource("baselines")
  void theCurrentAgentWorksWithTheReleasedRbac(Path baseline) throws Exception {
    shell.run("kubectl apply -f " + baseline.resolve("deploy/node/annotations/agent.yaml"));
    String namespace = cluster.newNamespace();
    String node = "node-of-" + namespace;
    var binder = new Binder(cluster.admin, namespace);
    binder.bind("data", "plain", "data");
    Pod pod = runPod(namespace, node, "default");
    String volume =
        shell.run("kubectl get pvc data -o jsonpath={.spec.volumeName} -n " + namespace);
    Path mount = FakeMounts.createLost(folder, pod.getMetadata().getUid(), volume, "plain", "data");

    var thread = Executors.newSingleThreadExecutor();
    try (var connection = ApiConnection.open(Config.fromKubeconfig(kubeconfigOfAgentOn(node)));
        var agent = new NodeAgent(connection, settingsFor(node), /* lease= */ Optional.empty())) {
      Future<Boolean> result =
          thread.submit(
              () -> {
                agent.run();
                return true;
              });
      try {
        // The second fault patches the Events, which needs another permission.
        for (int count = 1; count <= 2; count++) {
          awaitEvent(namespace, "VolumeHealthAbnormal", count);
          eventually("the pod is annotated", () -> isAnnotated(pod));
          FakeMounts.makeHealthy(mount);
          awaitEvent(namespace, "VolumeHealthRecovered", count);
          eventually("the annotation is removed", () -> !isAnnotated(pod));
          FakeMounts.makeLost(mount);
        }
        assertThat(agent.readiness()).isEqualTo(new ProbeResult(/* isOk= */ true, "ok"));
      } finally {
        thread.shutdownNow();
        eventually("the agent stops", thread::isTerminated);
        // If the agent has failed, this replaces the failure of a wait with its cause.
        assertThatThrownBy(result::get).cause().isInstanceOf(InterruptedException.class);
      }
    }
  }

  private NodeAgent.Settings settingsFor(String node) {
    return new NodeAgent.Settings(
        node,
        folder,
        /* interval= */ Duration.ofMillis(100),
        MountHealth.defaults().withTimeout(Duration.ofMinutes(1)),
        /* annotates= */ true,
        new Exclusions(Set.of(), Set.of("health=off")),
        /* sockets= */ Map.of(),
        /* timeout= */ Duration.ofMinutes(1));
  }

  /** The admission policy reads the node from a token that is bound to the agent's pod. */
  private String kubeconfigOfAgentOn(String node) throws Exception {
    String token =
        shell.run(
            "kubectl create token %1$s -n %1$s --bound-object-kind=Pod --bound-object-name=%2$s"
                .formatted(AGENT, createPod(AGENT, node, AGENT).getMetadata().getName()));
    return KubeApiServer.kubeconfig(cluster.server.url(), token.strip());
  }

  private Pod runPod(String namespace, String node, String account) {
    Pod pod = createPod(namespace, node, account);
    pod.getStatus().setPhase("Running");
    return cluster.admin.resource(pod).updateStatus();
  }

  private Pod createPod(String namespace, String node, String account) {
    String json =
        """
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "%s", "generateName": "pod-"},
         "spec": {"nodeName": "%s", "serviceAccountName": "%s",
           "containers": [{"name": "c", "image": "i"}],
           "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}}
        """;
    return (Pod) cluster.admin.resource(json.formatted(namespace, node, account)).create();
  }

  private boolean isAnnotated(Pod pod) {
    var annotations = cluster.admin.resource(pod).get().getMetadata().getAnnotations();
    return annotations.containsKey(PodHealthAnnotation.NAME);
  }

  private void awaitEvent(String namespace, String reason, int count) {
    var events = cluster.admin.v1().events().inNamespace(namespace).withField("reason", reason);
    eventually(
        reason + " " + count,
        () -> events.list().getItems().stream().anyMatch(event -> event.getCount() == count));
  }
}
