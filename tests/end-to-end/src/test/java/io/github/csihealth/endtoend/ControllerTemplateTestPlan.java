package io.github.csihealth.endtoend;

import static io.github.csihealth.endtoend.MonitoredPod.EXIT_SIGTERM;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.examples.monitor.cluster.Binder;
import io.github.csihealth.model.Claim;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.support.Ports;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** The controller template, from its Dockerfile and its manifests, under the real kubelet. */
@Timeout(900)
class ControllerTemplateTestPlan {

  private static final Path IMAGE = Path.of("../../target/controller-template.tar");
  private static final String LEADS = "csi_health_monitor_leader{driver_name=\"csi.vendor.com\"} 1";

  /** The logs of a failed run stay there. */
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path folder;

  @Test
  void aFaultReachesThePvcAndTheStandbyTakesOver() throws Exception {
    try (var server = new KubeApiServer()) {
      server.start(/* volumeHealth= */ true);
      try (var client = Cluster.client(server.kubeconfig());
          var node = new Node(folder, server, /* volumeHealth= */ true)) {
        assertThat(node.importImage(IMAGE)).as("image import").isTrue();
        var shell = new Shell(Files.createDirectory(folder.resolve("admin")), server.kubeconfig());
        install(shell, server);
        new Binder(client, "default").bind("data", "csi.vendor.com", "vol-1");

        MonitoredPod leader = startReplica(client);
        eventually("the first replica leads", () -> leads(leader));
        // This ConfigMap stands in for the storage API.
        shell.run(
            "kubectl -n storage get configmap my-controller-volumes -o yaml | sed s/online/offline/ | kubectl replace -f -");
        MonitoredPod standby = startReplica(client);
        eventually("the PVC has the fault", () -> health(client).equals("[Inaccessible/Offline]"));
        assertThat(leads(standby)).isFalse();
        assertThat(leader.restarts()).isZero();

        leader.delete();
        assertThat(leader.awaitExit().getExitCode())
            .as("SIGTERM has reached Java")
            .isEqualTo(EXIT_SIGTERM);
        eventually("the standby leads", () -> leads(standby));
        assertThat(standby.restarts()).isZero();
        assertThat(server.audit())
            .isNotEmpty()
            .noneMatch(event -> event.at("/responseStatus/code").asInt() == HTTP_FORBIDDEN);
      }
    }
  }

  private void install(Shell shell, KubeApiServer server) throws Exception {
    var values = Map.of("NODE", KubeApiServer.NODE, "API_PORT", URI.create(server.url()).getPort());
    Path patch =
        Files.writeString(
            folder.resolve("patch.yaml"), Resources.text("template/patch.yaml", values));
    Path authority = Files.write(folder.resolve("ca.crt"), server.authority());
    shell.run(
        """
        kubectl apply -f '%s'
        kubectl -n storage create configmap kube-root-ca.crt --from-file='%s'
        cd ../standalone/controller
        kubectl apply -f rbac.yaml -f deployment.yaml
        kubectl -n storage patch deployment my-controller --patch-file='%s'
        """
            .formatted(Resources.path("agent/cluster.yaml"), authority, patch));
  }

  /** Creates a pod as the Deployment's controller would, on a free port of the host. */
  private static MonitoredPod startReplica(KubernetesClient client) {
    PodTemplateSpec template =
        client
            .apps()
            .deployments()
            .inNamespace("storage")
            .withName("my-controller")
            .get()
            .getSpec()
            .getTemplate();
    int port = Ports.free();
    Container container = template.getSpec().getContainers().get(0);
    container.getPorts().get(0).setContainerPort(port);
    container
        .getEnv()
        .add(new EnvVar("JAVA_TOOL_OPTIONS", "-Dhost=127.0.0.1 -Dport=" + port, null));
    Pod pod =
        new PodBuilder()
            .withNewMetadataLike(template.getMetadata())
            .withGenerateName("my-controller-")
            .withNamespace("storage")
            .withFinalizers("example.com/test") // Keeps the exit code of a deleted pod.
            .endMetadata()
            .withSpec(template.getSpec())
            .build();
    var replica = new MonitoredPod(client.resource(client.resource(pod).create()), port);
    replica.awaitReady();
    return replica;
  }

  private static boolean leads(MonitoredPod replica) {
    return replica.samples().anyMatch(sample -> sample.startsWith(LEADS));
  }

  private static String health(KubernetesClient client) {
    return Claim.parse(client.raw("/api/v1/namespaces/default/persistentvolumeclaims/data"))
        .health()
        .conditions()
        .toString();
  }
}
