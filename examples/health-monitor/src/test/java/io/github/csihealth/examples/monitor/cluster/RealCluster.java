package io.github.csihealth.examples.monitor.cluster;

import static java.util.concurrent.TimeUnit.HOURS;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Suppliers;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.authentication.TokenRequestBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** A real API server, with what the manifests in {@code deploy} create there. */
final class RealCluster implements AutoCloseable {

  /** The namespace of the deployment. */
  static final String DEPLOYED = "csi-health";

  static final String ACCOUNT = "health-monitor";

  private static final Path DEPLOY = Path.of("deploy");
  private static final AtomicInteger NAMESPACES = new AtomicInteger();

  /** For all tests that leave the server itself alone. It ends with the JVM. */
  private static final Supplier<RealCluster> SHARED = Suppliers.memoize(RealCluster::new);

  /** Starts an API server of one version or another. */
  private interface Start {
    void start(KubeApiServer server) throws Exception;
  }

  final KubeApiServer server;
  final KubernetesClient admin;

  RealCluster() {
    this(server -> server.start(/* volumeHealth= */ true));
  }

  private RealCluster(Start start) {
    try {
      server = new KubeApiServer();
      start.start(server);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
    Config config = Config.fromKubeconfig(server.kubeconfig());
    admin = new KubernetesClientBuilder().withConfig(config).build();
    for (String file : List.of("namespace.yaml", "driver.yaml")) {
      admin.resourceList(manifest(file)).create();
    }
    admin.resourceList(sidecarRbac()).create();
  }

  /** Starts the oldest supported API server, which has no fields for health. */
  static RealCluster oldest() {
    return new RealCluster(KubeApiServer::startOldest);
  }

  static RealCluster withFeatureGateDisabled() {
    return new RealCluster(server -> server.start(/* volumeHealth= */ false));
  }

  static RealCluster shared() {
    return SHARED.get();
  }

  /** Returns a new copy of the sidecar's roles and bindings, for the driver in the deployment. */
  List<HasMetadata> sidecarRbac() {
    String rbac =
        manifest("sidecar/rbac.yaml")
            .replace("NAMESPACE", DEPLOYED)
            .replace("CONTROLLER", "csi-driver-controller")
            .replace("ACCOUNT", ACCOUNT);
    return admin.resourceList(rbac).items();
  }

  private static String manifest(String file) {
    try {
      return Files.readString(DEPLOY.resolve(file));
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Creates a namespace that no other test uses. */
  String newNamespace() {
    String name = "shop" + NAMESPACES.incrementAndGet();
    admin
        .resource(new NamespaceBuilder().withNewMetadata().withName(name).endMetadata().build())
        .create();
    return name;
  }

  /** A token of a service account in the namespace of the deployment. */
  String token(String account) {
    return admin
        .serviceAccounts()
        .inNamespace(DEPLOYED)
        .withName(account)
        .tokenRequest(
            new TokenRequestBuilder()
                .withNewSpec()
                .withExpirationSeconds(HOURS.toSeconds(1))
                .endSpec()
                .build())
        .getStatus()
        .getToken();
  }

  /** The requests of a service account so far, as audit events. */
  List<JsonNode> requestsOf(String account) throws IOException {
    String user = "system:serviceaccount:" + DEPLOYED + ":" + account;
    return server.audit().stream()
        .filter(event -> event.at("/user/username").asText().equals(user))
        .toList();
  }

  @Override
  public void close() throws IOException {
    admin.close();
    server.close();
  }
}
