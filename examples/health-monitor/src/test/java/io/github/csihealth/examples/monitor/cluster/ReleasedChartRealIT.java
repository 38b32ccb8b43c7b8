package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.examples.monitor.Baselines;
import io.github.csihealth.examples.monitor.NeedsHelm;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.node.NodeAgent;
import io.github.csihealth.examples.monitor.node.discovery.Exclusions;
import io.github.csihealth.model.PodHealthAnnotation;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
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
      assertThat(settings(current)).as(values).containsAll(settings(released).toList());
    }
  }

  /**
   * The lines of manifests, without the chart's version, the prose that may be reworded, and the
   * rules' expressions and the PVC alerts' {@code keep_firing_for}, whose behavior the tests of the
   * alerts check.
   */
  private static Stream<String> settings(String manifests) {
    return manifests
        .replaceAll("(?m)^( +)(expr:.*|keep_firing_for: 15m)\n(\\1 .*\n)*", "")
        .lines()
        .map(String::strip)
        .filter(line -> !line.startsWith("helm.sh/chart:"))
        .filter(line -> line.matches("(- )?(\\S+:)? ?\\S+") && !line.startsWith("#"));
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
    // A plain folder is a lost mount, and a link to /proc a healthy one.
    Path mount =
        Files.createDirectories(
            folder.resolve(
                "pods/%s/volumes/kubernetes.io~csi/%s/mount"
                    .formatted(pod.getMetadata().getUid(), volume)));
    Files.writeString(
        mount.resolveSibling("vol_data.json"),
        "{\"driverName\": \"plain\", \"volumeHandle\": \"data\"}");

    var thread = Executors.newSingleThreadExecutor();
    try (var connection = ApiConnection.open(Config.fromKubeconfig(kubeconfigOfAgentOn(node)));
        var agent = new NodeAgent(connection, settingsFor(node), Optional.empty())) {
      var unused =
          thread.submit(
              () -> {
                agent.run();
                return true;
              });
      for (int count = 1; count <= 2; count++) {
        awaitEvent(namespace, "VolumeHealthAbnormal", count);
        eventually("the pod is annotated", () -> isAnnotated(pod));
        Files.delete(mount);
        Files.createSymbolicLink(mount, Path.of("/proc"));
        awaitEvent(namespace, "VolumeHealthRecovered", count);
        eventually("the annotation is removed", () -> !isAnnotated(pod));
        Files.delete(mount);
        Files.createDirectory(mount);
      }
      assertThat(agent.readiness()).isEqualTo(new ProbeResult(true, "ok"));
    } finally {
      thread.shutdownNow();
      assertThat(thread.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
    }
  }

  private NodeAgent.Settings settingsFor(String node) {
    return new NodeAgent.Settings(
        node,
        folder,
        Duration.ofMillis(100),
        MountHealth.defaults().withTimeout(Duration.ofMinutes(1)),
        true,
        new Exclusions(Set.of(), Set.of("health=off")),
        Map.of(),
        Duration.ofMinutes(1));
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
