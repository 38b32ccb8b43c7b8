package example;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.testkit.apiserver.ControlPlane;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.support.Relay;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the operator, as packaged and with its RBAC, beside a real controller manager and monitor.
 */
@Timeout(300) // The default of replaceAfterSeconds, so that ignoring the tests' 5 s is a failure.
class OperatorOnAClusterTest {
  private static final Path OPERATOR = Path.of("templates/operator");

  private static final String DRIVER = "disk.example.com";

  private static ControlPlane cluster;
  private static KubernetesClient admin;

  private final Set<String> failedVolumes = ConcurrentHashMap.newKeySet();
  @TempDir private Path folder;
  private String namespace;
  private Process operator;

  @BeforeAll
  static void startCluster() throws Exception {
    cluster = new ControlPlane();
    admin =
        new KubernetesClientBuilder()
            .withConfig(Config.fromKubeconfig(cluster.kubeconfig()))
            .build();
    apply(
        Files.readString(
            OPERATOR.resolve("target/classes/META-INF/fabric8/databases.example.com-v1.yml")));
    cluster.await(() -> admin.raw("/apis/example.com/v1/databases") != null);
  }

  @AfterAll
  static void stopCluster() throws Exception {
    admin.close();
    cluster.stop();
  }

  @AfterEach
  void stopOperator() throws Exception {
    operator.destroyForcibly().waitFor();
    System.out.println(Files.readString(folder.resolve("log")));
  }

  private static void apply(String yaml) {
    admin.resource(yaml).create();
  }

  private void startOperator(String kubeconfig, Map<String, String> environment, String... args)
      throws Exception {
    var command =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                OPERATOR + "/target/classes" + File.pathSeparator + OPERATOR + "/target/lib/*",
                "example.DatabaseReconciler")
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile());
    command.command().addAll(List.of(args));
    command.environment().putAll(environment);
    command
        .environment()
        .put("KUBECONFIG", Files.writeString(folder.resolve("kubeconfig"), kubeconfig).toString());
    operator = command.start();
  }

  private void createDatabase(String name) throws InterruptedException {
    admin.raw(
        "/apis/example.com/v1/namespaces/" + namespace + "/databases",
        "POST",
        """
        {"apiVersion": "example.com/v1", "kind": "Database", "metadata": {"name": "%s"},
         "spec": {"image": "example.com/db", "replaceAfterSeconds": 5}}
        """
            .formatted(name));
    cluster.await(() -> hasReason(name, "Healthy"));
  }

  @Test
  void aFailedDiskIsReplaced() throws Exception {
    namespace = "default";
    apply("apiVersion: v1\nkind: Namespace\nmetadata: {name: storage}");
    admin.resourceList(Files.readString(OPERATOR.resolve("rbac.yaml"))).create();
    var account = admin.serviceAccounts().inNamespace("storage").withName("database-operator");
    String kubeconfig =
        KubeApiServer.kubeconfig(
            admin.getMasterUrl().toString(), account.tokenRequest().getStatus().getToken());
    String heartbeatNamespace = "kube-system";
    // An empty variable counts as unset: it watches all namespaces, and trusts only heartbeats.
    startOperator(
        kubeconfig, Map.of("WATCH_NAMESPACE", "", "TRUSTED_DRIVER", ""), heartbeatNamespace);

    try (var monitor =
        HealthMonitor.builder(Fabric8.api(admin), DRIVER)
            .source(handles -> handles.stream().collect(toMap(handle -> handle, this::health)))
            .interval(Duration.ofSeconds(1))
            .heartbeat(heartbeatNamespace)
            .start()) {
      createDatabase("db");
      assertThat(folder.resolve("log"))
          .content()
          .as("the PVC of a new database is not logged as missing")
          .doesNotContain("There is no PVC");
      Claim failed = claim();

      failedVolumes.add(failed.uid()); // It is also the handle of the volume.
      cluster.await(() -> hasReason("db", "DiskFailure"));
      cluster.await(() -> hasReason("db", "Healthy"));
      assertWasReplaced(failed);
    }
  }

  @Test
  void aFailedDiskIsReplacedInOneNamespaceBesideAWriterLikeUpstreamsSidecar() throws Exception {
    namespace = "shop";
    apply("apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}");
    String kubeconfig =
        cluster.kubeconfig("database-operator-volumes", OPERATOR.resolve("rbac-volumes.yaml"));
    grantTheClusterRoleOnlyInShop();
    createVolumeInAnotherNamespace();
    startOperator(kubeconfig, Map.of("WATCH_NAMESPACE", "shop", "TRUSTED_DRIVER", DRIVER));
    // The driver has other volumes, so the operator must see a healthy one to rule out an outage.
    createDatabase("witness");
    createDatabase("db");
    Claim failed = claim();

    // A write every 3 s renews the stored time, which must not restart the wait of 5 s.
    var polls = Executors.newSingleThreadScheduledExecutor();
    try {
      var writer =
          polls.scheduleWithFixedDelay(() -> writeAsUpstream(failed), 0, 3, TimeUnit.SECONDS);
      cluster.await(() -> hasReason("db", "DiskFailure"));
      cluster.await(writer::isDone); // Its next write fails once the old PVC is gone.
      assertThat(admin.raw("/api/v1/namespaces/shop/events"))
          .as("only the replacement has ended the writer")
          .contains("ReplacingVolume");
      cluster.await(() -> hasReason("db", "Healthy"));
    } finally {
      polls.shutdownNow();
    }
    assertWasReplaced(failed);
  }

  /** Turns the ClusterRole, the first document of rbac.yaml, into a Role, and binds that. */
  private static void grantTheClusterRoleOnlyInShop() throws Exception {
    apply(
        Files.readString(OPERATOR.resolve("rbac.yaml"))
            .split("---")[0]
            .replace("kind: ClusterRole", "kind: Role")
            .replace("name: database-operator", "name: database-operator, namespace: shop"));
    apply(
        """
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: database-operator, namespace: shop}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: database-operator}
        subjects: [{kind: ServiceAccount, namespace: kube-system, name: database-operator-volumes}]
        """);
  }

  /** The operator sees its PV, but has no permission to read its PVC. */
  private static void createVolumeInAnotherNamespace() throws InterruptedException {
    apply("apiVersion: v1\nkind: Namespace\nmetadata: {name: bank}");
    apply(
        """
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: ledger, namespace: bank}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
        """);
    var claim = admin.persistentVolumeClaims().inNamespace("bank").withName("ledger");
    cluster.await(() -> "Bound".equals(claim.get().getStatus().getPhase()));
  }

  /** Without pings, the framework would reopen its watch only after this test's timeout. */
  @Test
  void itRecoversFromDeadConnections() throws Exception {
    namespace = "relayed";
    apply("apiVersion: v1\nkind: Namespace\nmetadata: {name: relayed}");
    try (var relay = new Relay(admin.getMasterUrl().toString())) {
      startOperator(
          KubeApiServer.kubeconfig(relay.url(), admin.getConfiguration().getAutoOAuthToken()),
          Map.of("WATCH_NAMESPACE", namespace, "TRUSTED_DRIVER", DRIVER));
      createDatabase("before");

      relay.dropConnections();
      var time = Stopwatch.createStarted();
      createDatabase("after"); // This needs the informer, the operator's requests and the watcher.
      System.out.printf("The operator recovered in %d s%n", time.elapsed().toSeconds());
    }
  }

  /**
   * Stores a fault as upstream's sidecar does: without a heartbeat, and with a new transition time
   * for each new message. Throws once the PVC is gone.
   */
  private void writeAsUpstream(Claim claim) {
    var options =
        new PatchContext.Builder()
            .withPatchType(PatchType.JSON_MERGE)
            .withFieldManager("csi-external-health-monitor-controller")
            .build();
    admin
        .persistentVolumeClaims()
        .inNamespace(namespace)
        .withName(claim.name())
        .subresource("status")
        .patch(
            options,
            """
            {"metadata": {"uid": "%s"}, "status": {"healthStatus": {"lastTransitionTime": "%s",
              "healthConditions": [{"status": "Inaccessible", "reason": "DiskFailure", "message": "at %2$s"}]}}}
            """
                .formatted(claim.uid(), Instant.now().truncatedTo(ChronoUnit.SECONDS)));
  }

  private void assertWasReplaced(Claim failed) {
    assertThat(claim().uid()).isNotEqualTo(failed.uid());
    var old = admin.persistentVolumes().withName(failed.volumeName()).get();
    assertThat(old.getSpec().getPersistentVolumeReclaimPolicy()).isEqualTo("Retain");
    assertThat(old.getMetadata().getLabels()).containsKey("csihealth.github.io/replaced");
    assertThat(admin.raw("/api/v1/namespaces/" + namespace + "/events"))
        .containsOnlyOnce("ReplacingVolume");
  }

  private VolumeHealthReport health(String handle) {
    return failedVolumes.contains(handle)
        ? VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", ""))
        : VolumeHealthReport.HEALTHY;
  }

  private Claim claim() {
    return Claim.parse(
        admin.raw("/api/v1/namespaces/" + namespace + "/persistentvolumeclaims/data-db"));
  }

  private boolean hasReason(String database, String reason) {
    assertThat(operator.isAlive()).as("the operator runs").isTrue();
    return admin
        .raw("/apis/example.com/v1/namespaces/" + namespace + "/databases/" + database)
        .contains("\"reason\":\"" + reason + '"');
  }
}
