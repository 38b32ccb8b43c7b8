package io.github.csihealth.examples.driverconformance;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static java.net.HttpURLConnection.HTTP_OK;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthWriter;
import io.github.csihealth.reconcile.ClaimWrite;
import io.github.csihealth.reconcile.Plan;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.kubelet.FakeKubelet;
import io.github.csihealth.testkit.kubelet.FakeKubelet.Problem;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Shows what Kubernetes stores for a driver's health, by polling the driver into an in-memory
 * cluster. Each volume gets a PVC and a pod. The PVC, the pod and the pod's volume share one name.
 */
final class Preview implements AutoCloseable {

  private static final String NAMESPACE = "preview";
  private static final String NODE = "node";

  /** The namespace argument for an object that has no namespace. */
  private static final String CLUSTER_SCOPED = "";

  /**
   * The path that a request omits. The volumes are mounted at paths that the preview does not know,
   * and the driver could report a made-up path as a fault.
   */
  private static final Path NO_PATH = Path.of("");

  private final InMemoryApiServer server;
  private final Map<String, String> claimsByVolume = new LinkedHashMap<>();
  private final DriverProbe.Driver driver;
  private final FakeKubelet kubelet;
  private final HealthPoller poller;
  private final ClaimHealthWriter writer;

  Preview(
      DriverProbe.Driver driver,
      UnixChannel channel,
      Duration timeout,
      Map<String, String> secrets,
      List<String> volumeIds,
      KubernetesVersion version) {
    this.driver = driver;
    server = InMemoryApiServer.start(version);
    kubelet =
        FakeKubelet.of(NODE, channel.channel(), server)
            .withTimeout(timeout)
            .withPaths((pod, id) -> NO_PATH, id -> NO_PATH);
    poller =
        HealthPoller.on(channel.channel(), timeout)
            .withSecrets(volume -> secrets)
            .withListSecrets(() -> secrets);
    writer = ClaimHealthWriter.forDriver(driver.name());
    for (String volumeId : volumeIds) {
      String claim = "data-" + claimsByVolume.size();
      if (claimsByVolume.putIfAbsent(volumeId, claim) == null) {
        server.boundClaim(NAMESPACE, claim, driver.name(), volumeId);
        server.runPod(NAMESPACE, claim, NODE, claim);
      }
    }
  }

  /** Polls the driver once, and returns lines that describe what the cluster then stores. */
  List<String> poll() {
    var lines = new ArrayList<String>();
    List<Problem> problems = List.of();
    if (driver.hasNode()) {
      problems = kubelet.poll();
    } else {
      lines.add("! no Node service: to preview pods and the CSINode, use the node plugin's socket");
    }
    if (!driver.hasController()) {
      lines.add("! no Controller service: to preview PVCs, use the controller plugin's socket");
    }
    for (var volume : claimsByVolume.entrySet()) {
      lines.addAll(volumeLines(volume.getKey(), volume.getValue(), problems));
    }
    if (driver.hasNode()) {
      lines.add("storage");
      lines.addAll(section("CSINode", storageConditions(), storageProblems(problems)));
    }
    return lines;
  }

  private List<String> volumeLines(String volumeId, String claim, List<Problem> kubeletProblems) {
    var lines = new ArrayList<>(List.of(volumeId));
    if (driver.hasNode()) {
      lines.addAll(section("pod", podConditions(claim), volumeProblems(volumeId, kubeletProblems)));
    }
    if (driver.hasController()) {
      List<String> claimProblems = writeClaim(volumeId, claim);
      lines.addAll(section("PVC", claimConditions(claim), claimProblems));
    }
    return lines;
  }

  private List<String> podConditions(String name) {
    VolumeHealthStatus health =
        server.pod(NAMESPACE, name).volumeHealth().getOrDefault(name, VolumeHealthStatus.ABSENT);
    return health.isReportedHealthy() ? List.of("Healthy") : formatConditions(health);
  }

  /**
   * Returns the PVC's conditions as text. Unlike a pod, the PVC never shows "Healthy", because the
   * writer stores that only with {@link ClaimHealthWriter#withExplicitHealth}.
   */
  private List<String> claimConditions(String name) {
    return formatConditions(server.claim(NAMESPACE, name).health());
  }

  private static List<String> formatConditions(VolumeHealthStatus health) {
    return health.conditions().stream().map(VolumeHealthCondition::toString).toList();
  }

  private List<String> storageConditions() {
    if (server.get("csinodes", CLUSTER_SCOPED, NODE).isEmpty()) {
      return List.of();
    }
    StorageHealthStatus health =
        server
            .csiNode(NODE)
            .storageHealth()
            .getOrDefault(driver.name(), StorageHealthStatus.ABSENT);
    return health.isReportedHealthy()
        ? List.of("StorageHealthy")
        : health.conditions().stream().map(Preview::format).toList();
  }

  /**
   * Formats a condition like {@code StorageDegraded/PathLost (ReadWriteOnce, Block): 1 of 2 paths
   * is lost}.
   */
  private static String format(StorageHealthCondition condition) {
    AccessMode accessMode = condition.accessMode();
    VolumeMode volumeMode = condition.volumeMode();
    String text = condition.status().value() + "/" + condition.reason();
    if (accessMode != null && volumeMode != null) {
      text += " (%s, %s)".formatted(accessMode.value(), volumeMode.value());
    }
    return condition.message().isEmpty() ? text : text + ": " + condition.message();
  }

  private static List<String> volumeProblems(String volumeId, List<Problem> problems) {
    return problems.stream()
        .filter(problem -> problem.volumeId().equals(volumeId))
        .map(Problem::text)
        .toList();
  }

  private List<String> storageProblems(List<Problem> problems) {
    if (!driver.healthRpcs().contains("NodeGetStorageHealth")) {
      return List.of("the kubelet does not poll: let NodeGetCapabilities offer GET_STORAGE_HEALTH");
    }
    // A problem with the storage health has no volume ID.
    return problems.stream()
        .filter(problem -> problem.volumeId().isEmpty())
        .map(Problem::text)
        .toList();
  }

  /** Updates the PVC as the health monitor does, and returns why anything was not stored. */
  private List<String> writeClaim(String volumeId, String claim) {
    // Pass the volume as unhealthy, so that the poller requests it if the driver's list omits it.
    List<String> volumes = List.of(volumeId);
    VolumeHealthReport report = poller.poll(volumes, /* unhealthy= */ volumes).get(volumeId);
    if (report == null) {
      return List.of("nothing changes: " + poller.problem().orElse("the driver reports nothing"));
    }
    var problems = new ArrayList<>(report.problems());
    String claimJson = server.get("persistentvolumeclaims", NAMESPACE, claim).orElseThrow();
    String volumeName = server.claim(NAMESPACE, claim).volumeName();
    String volumeJson = server.get("persistentvolumes", CLUSTER_SCOPED, volumeName).orElseThrow();
    Plan plan =
        writer
            .plan(claimJson, volumeJson, Map.of(volumeId, report), Instant.now())
            .sendInline(patch -> send(claim, patch));
    if (plan.reason() == Plan.Reason.PACED) {
      problems.add("a change to only the message is stored at most once in 5 minutes");
    }
    plan.problem().ifPresent(problems::add);
    return List.copyOf(problems);
  }

  private ApiAnswer send(String claim, ClaimWrite patch) {
    String patched = server.patchStatus("persistentvolumeclaims", NAMESPACE, claim, patch.body());
    return new ApiAnswer(HTTP_OK, /* headers= */ Map.of(), patched);
  }

  /** Returns the lines for one object: its kind, beside its conditions and then its problems. */
  private List<String> section(String kind, List<String> conditions, List<String> problems) {
    var texts = new ArrayList<>(conditions);
    if (conditions.isEmpty()) {
      // Kubernetes v1.37 cannot store "Healthy", so it does not show whether health was reported.
      texts.add(server.version() == V1_37 ? "nothing is stored" : "nothing: not reported");
    }
    problems.forEach(problem -> texts.add("! " + problem));
    var lines = new ArrayList<String>();
    for (String text : texts) {
      lines.add("  %-8s %s".formatted(lines.isEmpty() ? kind : "", text));
    }
    return lines;
  }

  @Override
  public void close() {
    server.close();
  }
}
