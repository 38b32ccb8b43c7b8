package io.github.csihealth.endtoend;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.examples.monitor.MonitorProcess;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.examples.monitor.cluster.Binder;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.kubelet.OddAnswers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** A cluster with one node, where the driver and the health monitor run. */
final class Cluster implements AutoCloseable {

  private static final String CLAIMS = "/api/v1/namespaces/default/persistentvolumeclaims/";
  private static final String PODS = "/api/v1/namespaces/default/pods/";
  private static final String CSI_NODE = "/apis/storage.k8s.io/v1/csinodes/" + KubeApiServer.NODE;

  /** An annotation that the kubelet sets on its CSINode when it starts. */
  private static final String SET_AT_STARTUP = "storage.alpha.kubernetes.io/migrated-plugins";

  private static final String HEALTH_OF_CLAIM =
      """
      {"status": {"healthStatus": {"lastTransitionTime": "2026-01-01T00:00:00Z",
        "healthConditions": [{"status": "DataLoss", "reason": "Lie"}]}}}
      """;

  private final KubeApiServer server = new KubeApiServer();
  private final KubernetesClient client;
  private final KubernetesClient clientOfNode;
  private final KubernetesVersion version = KubeApiServer.version();
  private final Node node;
  private final FolderDriver driver;
  private final Shell shell;
  private MonitorProcess monitor;

  Cluster(Path folder) throws Exception {
    server.start(/* volumeHealth= */ true);
    client = client(server.kubeconfig());
    clientOfNode = client(server.kubeconfigOfNode());
    node = new Node(folder, server, /* volumeHealth= */ true);
    awaitKubeletAcceptingDrivers();
    driver = new FolderDriver(folder, node.kubeletFolder());
    shell = new Shell(Files.createDirectory(folder.resolve("admin")), server.kubeconfig());
    shell.run("kubectl apply -k " + Resources.path("driver"));
    startMonitor();
  }

  static KubernetesClient client(String kubeconfig) {
    return new KubernetesClientBuilder().withConfig(Config.fromKubeconfig(kubeconfig)).build();
  }

  KubernetesVersion version() {
    return version;
  }

  Node node() {
    return node;
  }

  FolderDriver driver() {
    return driver;
  }

  private void startMonitor() throws Exception {
    String token = shell.run("kubectl create token folders --namespace=storage").strip();
    monitor =
        MonitorProcess.start(
            KubeApiServer.kubeconfig(server.url(), token),
            driver.endpoint(),
            Duration.ofMillis(500));
  }

  /** Restarts all that depends on the feature gate, with each gate enabled or disabled. */
  void restart(boolean isEnabledInServer, boolean isEnabledInKubelet) throws Exception {
    monitor.stop();
    stopKubelet();
    server.kill();
    server.start(isEnabledInServer);
    startKubelet(isEnabledInKubelet);
    startMonitor();
  }

  void stopKubelet() throws Exception {
    node.stopKubelet();
    driver.registration().deregister();
    // Remove the annotation, so that its return shows when the next kubelet is ready.
    shell.run("kubectl annotate csinode " + KubeApiServer.NODE + " " + SET_AT_STARTUP + "-");
  }

  void startKubelet(boolean volumeHealth) throws IOException {
    node.startKubelet(volumeHealth);
    awaitKubeletAcceptingDrivers();
    driver.registration().register();
  }

  /**
   * Waits until the kubelet has read its Node. If a driver registers too early on a new node, the
   * registrar exits, and nothing restarts it here. After a restart, the kubelet would instead take
   * the CSINode for that of another node, and delete it with its health.
   */
  private void awaitKubeletAcceptingDrivers() {
    eventually(
        "the kubelet has initialized its CSINode",
        () -> {
          var csiNode = client.storage().v1().csiNodes().withName(KubeApiServer.NODE).get();
          return csiNode != null
              && csiNode.getMetadata().getAnnotations().containsKey(SET_AT_STARTUP);
        });
  }

  /** Creates a pod and a PVC of this name. The PVC is bound to the volume of this name. */
  void createPod(String name) {
    createPod(name, FolderDriver.NAME, KubeApiServer.NODE);
  }

  void createPod(String name, String driverName, String nodeName) {
    new Binder(client, "default").bind(name, driverName, name);
    var values = Map.of("NAME", name, "NODE", nodeName, "IMAGE", Node.IMAGE);
    client.resource(Resources.text("pod.yaml", values)).create();
  }

  String phase(String pod) {
    return client.pods().inNamespace("default").withName(pod).get().getStatus().getPhase();
  }

  Set<VolumeHealthCondition> claimHealth(String name) {
    return claimHealth(name, HealthPlace.STATUS);
  }

  Set<VolumeHealthCondition> claimHealth(String name, HealthPlace place) {
    return Set.copyOf(Claim.parse(client.raw(CLAIMS + name)).healthIn(place).conditions());
  }

  /** The conditions of the pod's only volume. */
  List<VolumeHealthCondition> podHealth(String name) {
    return podStatus(name).conditions();
  }

  VolumeHealthStatus podStatus(String name) {
    return Pod.parse(client.raw(PODS + name))
        .volumeHealth()
        .getOrDefault("data", VolumeHealthStatus.ABSENT);
  }

  CsiNode csiNode() {
    return CsiNode.parse(client.raw(CSI_NODE));
  }

  StorageHealthStatus storageStatus(String driverName) {
    return csiNode().storageHealth().getOrDefault(driverName, StorageHealthStatus.ABSENT);
  }

  /**
   * The adverse conditions as they are stored, with the duplicates that {@link #storageStatus}
   * omits, and without their times.
   */
  List<StorageHealthCondition> storageHealth(String driverName) {
    return OddAnswers.storedIn(client.raw(CSI_NODE), driverName, version);
  }

  /**
   * The resourceVersions of the PVC and pod of this name, and of the CSINode. They change with each
   * write.
   */
  List<String> versions(String name) {
    return Stream.of(CLAIMS + name, PODS + name, CSI_NODE)
        .map(path ->
            client.getKubernetesSerialization().unmarshal(client.raw(path), HasMetadata.class))
        .map(object -> object.getMetadata().getResourceVersion())
        .toList();
  }

  boolean hasEvent(String claim, String text) {
    return client
        .v1()
        .events()
        .inNamespace("default")
        .withField("involvedObject.name", claim)
        .list()
        .getItems()
        .stream()
        .anyMatch(event -> event.getMessage().contains(text));
  }

  /**
   * Whether the node is authorized to patch an object's status. The patch is always a PVC's health,
   * because a node may write only some fields of a PVC. Other kinds ignore that field.
   */
  boolean nodeMayWrite(Class<? extends HasMetadata> type, String name) {
    try {
      clientOfNode
          .resources(type)
          .inNamespace("default")
          .withName(name)
          .subresource("status")
          .patch(PatchContext.of(PatchType.JSON_MERGE), HEALTH_OF_CLAIM);
      return true;
    } catch (KubernetesClientException e) {
      if (e.getCode() == HTTP_FORBIDDEN) {
        return false;
      }
      throw e;
    }
  }

  @Override
  public void close() throws IOException {
    monitor.kill();
    driver.close();
    node.close();
    clientOfNode.close();
    client.close();
    server.close();
  }
}
