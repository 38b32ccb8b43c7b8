package io.github.csihealth.endtoend;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.support.Ports;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Consumer;

/** Installs the Helm chart, and creates pods as the DaemonSet controller would. */
final class AgentChart {

  private static final String NAME = "csi-health-node";
  private static final String NAMESPACE = "storage";
  static final String IMAGE = "localhost/health-monitor";

  private final KubernetesClient client;
  private final Shell shell;
  private final Node node;
  private final Path patch;

  AgentChart(Path folder, KubeApiServer server, KubernetesClient client, Shell shell, Node node)
      throws Exception {
    this.client = client;
    this.shell = shell;
    this.node = node;
    // Build the monitor's image, as image.tar.
    shell.run(
        "cd '%s'; '%s' %s:latest '%s' '%s'"
            .formatted(
                folder,
                Resources.path("agent/image"),
                IMAGE,
                Path.of("target/health-monitor.tar.gz").toAbsolutePath(),
                System.getProperty("java.home")));
    assertThat(node.importImage(folder.resolve("image.tar"))).as("image import").isTrue();
    Path authority = Files.write(folder.resolve("ca.crt"), server.authority());
    shell.run(
        "kubectl create configmap kube-root-ca.crt -n %s --from-file='%s'"
            .formatted(NAMESPACE, authority));
    var values = Map.of("NODE", KubeApiServer.NODE, "API_PORT", URI.create(server.url()).getPort());
    patch =
        Files.writeString(folder.resolve("patch.yaml"), Resources.text("agent/patch.yaml", values));
  }

  /** Starts an agent with these Helm flags. */
  AgentPod start(String flags) throws Exception {
    return start(flags, spec -> {});
  }

  AgentPod start(String flags, Consumer<PodSpec> change) throws Exception {
    int port = Ports.free();
    // The pod uses the host network, so sed limits its HTTP endpoint to loopback.
    shell.run(
        """
        "$HELM" template %1$s chart -n %2$s --set image.repository=%3$s,image.pullPolicy=Never \\
          --set 'annotatePods=true,kubeletDir=%4$s,port=%5$s' %6$s |
          sed 's/--http-endpoint=/&127.0.0.1/' | kubectl apply -f -
        kubectl patch daemonset %1$s -n %2$s --patch-file='%7$s'
        """
            .formatted(NAME, NAMESPACE, IMAGE, node.kubeletFolder(), port, flags, patch));
    var daemonSet = client.apps().daemonSets().inNamespace(NAMESPACE).withName(NAME);
    PodTemplateSpec template = daemonSet.get().getSpec().getTemplate();
    change.accept(template.getSpec());
    Pod pod =
        new PodBuilder()
            .withNewMetadataLike(template.getMetadata())
            .withGenerateName(NAME + "-")
            .withNamespace(NAMESPACE)
            .endMetadata()
            .withSpec(template.getSpec())
            .build();
    return new AgentPod(client.resource(client.resource(pod).create()), port);
  }
}
