package example;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import example.TemplateCopy.Program;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.LeaderElection;
import io.github.csihealth.testkit.apiserver.ControlPlane;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each template works with the commands of its README, and says so if it cannot. */
@Timeout(600)
class ReadmesTest {
  private static ControlPlane cluster;
  private static KubernetesClient admin;

  /** A kubeconfig that may read the built-in resources, and nothing else. */
  private static String readOnly;

  @TempDir private Path folder;
  private TemplateCopy template;

  @BeforeAll
  static void startCluster(@TempDir Path roles) throws Exception {
    cluster = new ControlPlane();
    admin =
        new KubernetesClientBuilder()
            .withConfig(Config.fromKubeconfig(cluster.kubeconfig()))
            .build();
    String role =
        """
        metadata: {name: read-only}
        rules: [{apiGroups: ['', storage.k8s.io, coordination.k8s.io], resources: ['*'], verbs: [list, watch]}]
        """;
    readOnly = cluster.kubeconfig("read-only", Files.writeString(roles.resolve("role"), role));
  }

  @AfterAll
  static void stopCluster() throws Exception {
    admin.close();
    cluster.stop();
  }

  @AfterEach
  void stopPrograms() {
    template.stopPrograms();
    template.assertAllCommandsWereTaken();
  }

  /** To the operator, the failed volume of an earlier test would look like an outage. */
  @AfterEach
  void deleteStaticClaims() throws InterruptedException {
    var claims = admin.persistentVolumeClaims().inNamespace("default").withLabel("static");
    claims.delete();
    cluster.await(() -> claims.list().getItems().isEmpty());
  }

  @Test
  void theReaderBuilds() throws Exception {
    copyAndBuild("reader");
  }

  @Test
  void theDriverConformsAndServesTheSidecar() throws Exception {
    assertThat(copyAndBuild("driver")).as("no stack trace").doesNotContain("\tat ");
    String command = template.takeCommand("example.DiskDriver");
    Program driver = startUntilItPrints(command, "listening on");
    assertThat(template.start(command, /* kubeconfig= */ "").exitsWith(1))
        .as("a second replica")
        .contains("csi.sock");
    assertThat(
            run(
                "csi-sanity --csi.endpoint=unix://$PWD/csi.sock --csi.mountdir=$PWD/mount --csi.stagingdir=$PWD/staging"
                    + " --ginkgo.focus='Identity Service' --ginkgo.no-color"))
        .contains("3 Passed | 0 Failed");
    assertThat(run(template.takeCommand("disk-1=offline"))).contains("Inaccessible/Offline");
    assertThat(run(template.takeCommand("--inject"))).contains("The driver conforms");

    bind("disk", "disk.example.com", "disk-1");
    run("echo disk-2=online >disks.properties");
    Program sidecar =
        startUntilItPrints(template.takeCommand("health-monitor.jar"), "with a poll every 10 s");
    awaitHealth("disk", "Inaccessible/VolumeNotFound");
    run("rm disks.properties");
    awaitOutput(sidecar, "UNAVAILABLE: cannot read the disks");

    driver.terminate();
    assertThat(template.folder.resolve("csi.sock")).doesNotExist();
  }

  @Test
  void theControllerMonitorsAndItsDeploymentIsAdmitted() throws Exception {
    copyAndBuild("controller");
    run(template.takeCommand("offline"));
    assertMonitorsSafely("controller", template.takeCommand("MyController"));

    // These commands are not run here, because the end-to-end tests build the image.
    String imageCommands = template.takeCommand("docker build");
    run("kubectl label namespace storage pod-security.kubernetes.io/enforce=restricted");
    assertThat(run(template.takeCommand("kubectl apply"))).doesNotContain("Warning");
    var deployment =
        admin.apps().deployments().inNamespace("storage").withName("my-controller").get().getSpec();
    PodSpec spec = deployment.getTemplate().getSpec();
    var pod =
        new PodBuilder()
            .withNewMetadata()
            .withName("admitted")
            .endMetadata()
            .withSpec(spec)
            .build();
    admin.pods().inNamespace("storage").resource(pod).dryRun().create();

    Container container = spec.getContainers().get(0);
    assertThat(deployment.getReplicas()).isEqualTo(2);
    assertThat(imageCommands).contains(container.getImage());
    // The SDK's PodMonitor must scrape this Deployment too: any pod, by the name of its port.
    assertThat(run("cat \"$SDK/examples/health-monitor/deploy/pod-monitor/pod-monitor.yaml\""))
        .contains("selector: {}", "port: " + container.getPorts().get(0).getName() + "\n");
  }

  @Test
  void theSpringApplicationMonitorsAndHasProbes() throws Exception {
    copyAndBuild("spring");
    run(template.takeCommand("offline"));
    String command = template.takeCommand("java -jar");
    assertMonitorsSafely("spring", command);

    Program ready = startUntilItPrints(command, "Started Application");
    cluster.await(() -> ready.springStatusOf("/actuator/health/readiness") == 200);
    assertThat(ready.springStatusOf("/actuator/prometheus")).isEqualTo(200);
    ready.terminate();
    try (var closedPort = new Socket()) {
      closedPort.bind(new InetSocketAddress("127.0.0.1", 0));
      String url = "https://127.0.0.1:" + closedPort.getLocalPort();
      Program waiting = template.start(command, KubeApiServer.kubeconfig(url, "none"));
      awaitOutput(waiting, "waiting for the API server");
      cluster.await(() -> waiting.springStatusOf("/actuator/health/liveness") == 200);
      assertThat(waiting.springStatusOf("/actuator/health/readiness")).isEqualTo(503);
    }
  }

  /** Checks missing permissions, a failover during an outage of the vendor, and a recovery. */
  private void assertMonitorsSafely(String claim, String command) throws Exception {
    assertThat(template.start(command, readOnly).exitsWith(1)).contains("no permission to patch");

    bind(claim, "csi.vendor.com", "vol-1");
    Program leader = startUntilItPrints(command, "which is this replica");
    awaitHealth(claim, "Inaccessible/Offline");
    Program standby = startUntilItPrints(command, "is held by");
    assertThat(standby.output()).doesNotContain("which is this replica");

    run("rm volumes.json");
    leader.terminate();
    awaitOutput(standby, "health poll failed");
    standby.terminate();
    var lease =
        admin
            .leases()
            .inNamespace("storage")
            .withName(LeaderElection.defaultLeaseName("csi.vendor.com"));
    assertThat(lease.get().getSpec().getHolderIdentity()).isNull();
    assertThat(claim(claim).health().isHealthy()).isFalse();

    run(template.takeCommand("online"));
    Program clearing = startUntilItPrints(command, "which is this replica");
    cluster.await(() -> claim(claim).health().isHealthy());
    clearing.terminate();
  }

  @Test
  void theOperatorReplacesAFailedVolume() throws Exception {
    copyAndBuild("operator");
    run(template.takeCommand("kubectl apply"));
    String command = template.takeCommand("example.DatabaseReconciler");
    assertThat(template.start(command, readOnly).exitsWith(1)).contains("databases", "forbidden");

    run("kubectl get namespace storage || kubectl create namespace storage");
    List<Program> replicas =
        List.of(startUntilItPrints(command, "started"), startUntilItPrints(command, "started"));
    run(
        "kubectl -n default apply -f - <<END\n%sEND"
            .formatted(
                template
                    .blocks("yaml")
                    .get(0)
                    .replace("replaceAfterSeconds: 300", "replaceAfterSeconds: 5")));
    awaitCondition("NoHeartbeat");

    var faults = new ConcurrentHashMap<String, VolumeHealthReport>();
    try (var monitor =
        HealthMonitor.builder(Fabric8.api(admin), "disk.example.com")
            .source(handles -> Maps.toMap(handles, handle -> faults.getOrDefault(handle, HEALTHY)))
            .interval(Duration.ofSeconds(1))
            .heartbeat("storage")
            .start()) {
      awaitCondition("Healthy");
      Claim failed = claim("data-orders"); // Its UID is also the handle of its volume.
      faults.put(
          failed.uid(),
          VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", "")));
      awaitCondition("DiskFailure");
      awaitCondition("Healthy");
      assertThat(
              admin.persistentVolumes().withLabel("csihealth.github.io/replaced").list().getItems())
          .map(volume -> volume.getMetadata().getName())
          .containsExactly(failed.volumeName());
    }
    assertThat(admin.raw("/api/v1/events"))
        .as("no replica has failed to create what the other had created")
        .doesNotContain("already exists");
    for (Program replica : replicas) {
      replica.terminate();
    }
  }

  private static void awaitCondition(String reason) throws InterruptedException {
    cluster.await(
        () -> admin.raw("/apis/example.com/v1/databases").contains("\"reason\":\"" + reason + '"'));
  }

  private String copyAndBuild(String name) throws Exception {
    template = new TemplateCopy(name, folder);
    String output = run(template.takeCommand("mvn package"));
    assertThat(output).containsPattern("Tests run: [1-9]");
    return output;
  }

  private String run(String script) throws Exception {
    return template.start(script, cluster.kubeconfig()).exitsWith(0);
  }

  private Program startUntilItPrints(String script, String expectedOutput) throws Exception {
    Program program = template.start(script, cluster.kubeconfig());
    awaitOutput(program, expectedOutput);
    return program;
  }

  private static void awaitOutput(Program program, String text) throws InterruptedException {
    while (!program.output().contains(text)) {
      assertThat(program.process().isAlive()).as("it runs until it prints: %s", text).isTrue();
      Thread.sleep(200);
    }
  }

  private static void bind(String name, String driver, String handle) throws InterruptedException {
    admin
        .resourceList(
            """
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: %1$s}
            spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, csi: {driver: %2$s, volumeHandle: %3$s}}
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {namespace: default, name: %1$s, labels: {static: ""}}
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, volumeName: %1$s, storageClassName: ""}
            """
                .formatted(name, driver, handle))
        .create();
    cluster.await(() -> claim(name).isBound());
  }

  private static Claim claim(String name) {
    return Claim.parse(admin.raw("/api/v1/namespaces/default/persistentvolumeclaims/" + name));
  }

  private static void awaitHealth(String name, String condition) throws InterruptedException {
    cluster.await(() -> claim(name).health().conditions().toString().contains(condition));
  }
}
