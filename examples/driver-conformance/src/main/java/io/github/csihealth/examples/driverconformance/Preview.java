package io.github.csihealth.examples.driverconformance;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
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
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** An in-memory cluster with a pod for each volume of a driver. */
final class Preview implements AutoCloseable {

  private static final String NAMESPACE = "preview";
  private static final String NODE = "node";

  private final InMemoryApiServer server;
  private final Map<String, String> claimsByVolume = new LinkedHashMap<>();
  private final FirstCalls.Driver driver;
  private final FakeKubelet kubelet;
  private final HealthPoller poller;
  private final ClaimHealthWriter writer;

  Preview(
      FirstCalls.Driver driver,
      UnixChannel channel,
      Duration limit,
      Map<String, String> secrets,
      List<String> volumeIds,
      KubernetesVersion version) {
    this.driver = driver;
    server = InMemoryApiServer.start(version);
    kubelet = FakeKubelet.of(NODE, channel.channel(), server).withTimeout(limit);
    poller =
        HealthPoller.on(channel.channel(), limit)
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
  List<String> lines() {
    var lines = new ArrayList<String>();
    List<Problem> problems = kubelet.poll();
    claimsByVolume.forEach(
        (volumeId, claim) -> {
          lines.add(volumeId);
          var inPod =
              server
                  .pod(NAMESPACE, claim)
                  .volumeHealth()
                  .getOrDefault(claim, VolumeHealthStatus.ABSENT);
          add(
              lines,
              "pod",
              inPod.isReportedHealthy() ? List.of("Healthy") : inPod.conditions(),
              about(volumeId, problems));
          List<String> reasons = writeClaim(volumeId, claim);
          add(lines, "PVC", server.claim(NAMESPACE, claim).health().conditions(), reasons);
        });
    lines.add("storage");
    List<String> reasons =
        driver.calls().contains("NodeGetStorageHealth")
            ? about("", problems)
            : List.of(
                "the kubelet does not poll: let NodeGetCapabilities offer GET_STORAGE_HEALTH");
    StorageHealthStatus storage = inCsiNode();
    add(
        lines,
        "CSINode",
        storage.isReportedHealthy()
            ? List.of("StorageHealthy")
            : storage.conditions().stream().map(Preview::text).toList(),
        reasons);
    return lines;
  }

  /**
   * Formats a condition like {@code StorageDegraded/PathLost (ReadWriteOnce, Block): 1 of 2 paths
   * is lost}.
   */
  private static String text(StorageHealthCondition condition) {
    AccessMode accessMode = condition.accessMode();
    VolumeMode volumeMode = condition.volumeMode();
    return condition.status().value()
        + "/"
        + condition.reason()
        + (accessMode == null || volumeMode == null
            ? ""
            : " (%s, %s)".formatted(accessMode.value(), volumeMode.value()))
        + (condition.message().isEmpty() ? "" : ": " + condition.message());
  }

  private static List<String> about(String volumeId, List<Problem> problems) {
    return problems.stream()
        .filter(problem -> problem.volumeId().equals(volumeId))
        .map(Problem::text)
        .toList();
  }

  private StorageHealthStatus inCsiNode() {
    return server.get("csinodes", "", NODE).isEmpty()
        ? StorageHealthStatus.ABSENT
        : server
            .csiNode(NODE)
            .storageHealth()
            .getOrDefault(driver.name(), StorageHealthStatus.ABSENT);
  }

  /** Updates the PVC as the health monitor does, and returns why anything was not stored. */
  private List<String> writeClaim(String volumeId, String claim) {
    // Poll the volume as if it were unhealthy: otherwise its absence from a list means nothing.
    VolumeHealthReport report = poller.poll(List.of(volumeId), List.of(volumeId)).get(volumeId);
    if (report == null) {
      return List.of("nothing changes: " + poller.problem().orElse("the driver reports nothing"));
    }
    var reasons = new ArrayList<>(report.problems());
    Plan plan =
        writer
            .plan(
                server.get("persistentvolumeclaims", NAMESPACE, claim).orElseThrow(),
                server
                    .get("persistentvolumes", "", server.claim(NAMESPACE, claim).volumeName())
                    .orElseThrow(),
                Map.of(volumeId, report),
                Instant.now())
            .sendInline(patch -> send(claim, patch));
    if (plan.reason() == Plan.Reason.PACED) {
      reasons.add("a change to only the message is stored at most once in 5 minutes");
    }
    plan.problem().ifPresent(reasons::add);
    return reasons;
  }

  private ApiAnswer send(String claim, ClaimWrite patch) {
    return new ApiAnswer(
        200,
        Map.of(),
        server.patchStatus("persistentvolumeclaims", NAMESPACE, claim, patch.body()));
  }

  private void add(List<String> lines, String place, List<?> conditions, List<String> reasons) {
    var texts = new ArrayList<String>();
    conditions.forEach(condition -> texts.add(condition.toString()));
    if (conditions.isEmpty()) {
      texts.add(server.version() == V1_37 ? "nothing is stored" : "nothing: not reported");
    }
    reasons.forEach(reason -> texts.add("! " + reason));
    for (int i = 0; i < texts.size(); i++) {
      lines.add("  %-8s %s".formatted(i == 0 ? place : "", texts.get(i)));
    }
  }

  @Override
  public void close() {
    server.close();
  }
}
