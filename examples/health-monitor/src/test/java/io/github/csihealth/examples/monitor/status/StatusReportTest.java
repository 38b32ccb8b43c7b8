package io.github.csihealth.examples.monitor.status;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.Yaml;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.examples.monitor.status.report.StatusReport;
import io.github.csihealth.examples.monitor.status.source.ClusterSource;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code status} makes of the health, Events and heartbeats that a real controller writes. */
@Timeout(600)
class StatusReportTest {
  private static final String DRIVER = "disk.example.com";
  private static final String CLAIMS = "persistentvolumeclaims";
  private static final JsonMapper JSON = new JsonMapper();

  private static final String EVENT =
      """
      {"kind": "Event", "metadata": {"namespace": "shop", "generateName": "orders.", "annotations": {%s}},
       "involvedObject": {"kind": "PersistentVolumeClaim", "namespace": "shop", "name": "orders"},
       "reason": "%s", "message": "%s", "firstTimestamp": "%s", "lastTimestamp": "%s"}
      """;

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  @TempDir private Path folder;

  @BeforeEach
  void bindOrders() {
    server.boundClaim("shop", "orders", DRIVER, "vol");
  }

  /**
   * Plays a sidecar whose driver reports these statuses for the PVC "orders". Without statuses, the
   * volume is healthy.
   */
  private void runSidecar(VolumeHealthStatusType... statuses) throws Exception {
    runSidecar("storage", Instant.now(), statuses);
  }

  /**
   * Plays three polls, the last at this time, of a sidecar with its heartbeat in this namespace.
   * The heartbeat covers a patched PVC only once a later poll has observed it, and a write that
   * covers more waits five seconds after the last. So the polls are six seconds apart.
   */
  private void runSidecar(String namespace, Instant end, VolumeHealthStatusType... statuses)
      throws Exception {
    var controller =
        ClaimHealthController.builder(DRIVER)
            .annotations(false)
            .heartbeat(namespace, Duration.ofMinutes(1))
            .build();
    var report =
        VolumeHealthReport.of(
            Stream.of(statuses)
                .map(status -> new VolumeHealthCondition(status, "DiskFault", "a disk has failed"))
                .toList());
    try (var connection = ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()))) {
      var api = connection.api();
      for (Instant now : List.of(end.minusSeconds(12), end.minusSeconds(6), end)) {
        controller.observeAll(
            server.list(CLAIMS).stream().map(Claim::parse).toList(),
            server.list("persistentvolumes").stream().map(PersistentVolume::parse).toList());
        controller.report(Map.of("vol", report), now);
        controller.confirm("vol"::equals, now, now);
        controller.sendDue(
            r -> api.send(r.method(), r.path(), r.contentType(), r.body()), () -> now);
      }
    }
  }

  /** Creates a pod of the Deployment "web" on node-1, which uses the PVC "orders". */
  private void createPod(String name, String phase) {
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "%s", "labels": {"app": "web", "pod-template-hash": "5d9"},
          "ownerReferences": [{"kind": "ReplicaSet", "name": "web-5d9", "uid": "1", "controller": true}]},
         "spec": {"nodeName": "node-1", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]}, "status": {"phase": "%s"}}
        """
            .formatted(name, phase));
  }

  private void createLease(String namespace, String name, Instant renewed) {
    server.create(
        """
        {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"namespace": "%s", "name": "%s"},
         "spec": {"holderIdentity": "a", "leaseDurationSeconds": 120, "renewTime": "%s"}}
        """
            .formatted(namespace, name, renewed));
  }

  private Program status(String... flags) {
    return Program.status(server.kubeconfig(), flags);
  }

  private String table(String... flags) {
    return status(flags).table();
  }

  private String driverRow(String... flags) {
    return status(flags).rowOfDriver(DRIVER);
  }

  /** Saves these resources as they are now, and returns the flag that reads the file. */
  private String saveDumpAsFlag(String... resources) throws IOException {
    return "--filename="
        + Files.write(
            Files.createTempFile(folder, "dump", ".json"),
            Stream.of(resources).flatMap(resource -> server.list(resource).stream()).toList());
  }

  @Test
  void anAllClearNeedsAHeartbeat() throws Exception {
    assertThat(driverRow())
        .contains("PVCS=1 SIDECAR=not-found FRESH=0 NODE-AGENT=0 STORED-IN=<none>");
    assertThat(table()).contains("Install the sidecar", "incomplete");
    assertThat(status().code()).isZero();
    assertThat(status("--fail-on-gaps").code()).isEqualTo(Code.HEALTH_UNKNOWN.number);
    assertThat(status("-o", "json").err()).contains("warning: the report is incomplete");
    runSidecar();
    assertThat(driverRow()).contains("PVCS=1 SIDECAR=running(storage) FRESH=1 NODE-AGENT=0");
    assertThat(table()).doesNotContain("gap");
    assertThat(status("--fail-on-gaps").code()).isZero();
    // The sidecar confirms only the volume "vol".
    server.boundClaim("shop", "unpolled", DRIVER, "other");
    runSidecar();
    assertThat(table()).contains("1 of 2 PVCs is unknown", "has not confirmed");
  }

  @Test
  void aTenantsHeartbeatHidesNoStoppedMonitor() throws Exception {
    runSidecar("storage", Instant.now().minusSeconds(600)); // Its heartbeat has expired since.
    assertThat(driverRow()).contains("SIDECAR=stopped(storage) FRESH=0");
    assertThat(table()).contains("no longer renews");
    runSidecar("shop", Instant.now()); // "shop" is the namespace of the tenant.
    assertThat(driverRow()).contains("(shop,storage) FRESH=0");
    assertThat(table()).contains("incomplete");
    assertThat(driverRow("--heartbeat-namespace=storage"))
        .contains("SIDECAR=stopped(storage) FRESH=0");
  }

  @Test
  void aTrustedNamespaceWithoutAHeartbeatIsAGap() throws Exception {
    runSidecar();
    assertThat(table("--heartbeat-namespace=storage")).doesNotContain("gap");
    // The second namespace is misspelled on purpose.
    assertThat(table("--heartbeat-namespace=storage,storgae"))
        .contains("No heartbeat was found in namespace storgae.");
  }

  @Test
  void aSidecarWithoutAHeartbeatIsRecognized() throws Exception {
    createLease("storage", "external-health-monitor-leader-disk-example-com", Instant.now());
    assertThat(driverRow()).contains("SIDECAR=no-heartbeat(storage) FRESH=0");
    assertThat(table()).contains("incomplete");
  }

  @Test
  void upstreamsSidecarIsNamedByItsPodItsLeaseOrItsWrites() throws Exception {
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "storage", "name": "a"}, "status": {"phase": "Running"},
         "spec": {"containers": [{"name": "m", "image": "mirror.example/csi-external-health-monitor-controller:v0.19.0"}]}}
        """);
    // With only its pod, nothing shows which driver it monitors.
    assertThat(table()).contains("runs in storage/a", "not-found").doesNotContain("Install");

    // Its Lease names the driver.
    String leaseName = "external-health-monitor-leader-disk-example-com";
    createLease("storage", leaseName, Instant.now());
    assertThat(table())
        .contains("no-heartbeat(storage)", "csi-external-health-monitor-controller writes")
        .doesNotContain("Upgrade", "upgrade", "Install");

    // So its pod is not taken for a possible sidecar of another driver.
    server.boundClaim("bank", "data", "other.example.com", "vol");
    assertThat(table()).doesNotContain("unattributed-sidecar");
    server.delete(CLAIMS, "bank", "data");

    // Without its pod and its Lease, the field manager of its write still names it.
    server.delete("leases", "storage", leaseName);
    server.delete("pods", "storage", "a");
    try (var connection = ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()))) {
      connection
          .api()
          .send(
              "PATCH",
              "/api/v1/namespaces/shop/persistentvolumeclaims/orders/status"
                  + "?fieldManager=csi-external-health-monitor-controller",
              "application/merge-patch+json",
              """
              {"status": {"healthStatus": {"healthConditions": [{"status": "Degraded", "reason": "Slow"}]}}}\
              """);
    }
    JsonNode report = JSON.readTree(status("-o", "json").out());
    assertThat(report.at("/drivers/0/writer").asText()).startsWith("csi-external-health-monitor");
    assertThat(report.at("/gapDetails/0/cause").asText()).isEqualTo("upstream-sidecar");
  }

  @Test
  void aPvcWithoutAVolumeIsNotCalledHealthy() throws Exception {
    server.create(
        """
        {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "bank", "name": "new"},
         "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}, "status": {"phase": "Pending"}}
        """);
    runSidecar();
    assertThat(table("-n", "bank"))
        .contains("No unhealthy volume was found.")
        .doesNotContain("are healthy");
  }

  @Test
  void aHealthyReportSaysSoAndListsKeptVolumes() throws Exception {
    assertThat(table()).contains("No unhealthy volume was found, but not all could be verified.");
    server.create(
        """
        {"kind": "PersistentVolume", "metadata": {"name": "old", "labels": {"csihealth.github.io/replaced": "true"},
           "annotations": {"csihealth.github.io/replaced-since": "2026-03-01T10:00:00Z"}},
         "spec": {"capacity": {"storage": "8Gi"}, "claimRef": {"namespace": "shop", "name": "orders"}}, "status": {"phase": "Released"}}
        """);
    runSidecar();
    assertThat(table())
        .contains("All volumes are healthy.", "old 8Gi Released shop orders 2026-03-01T10:00:00Z");
    assertThat(status("--fail-on-gaps").code()).isZero();
    assertThat(table("-n", "bank")).doesNotContain("8Gi");
    assertThat(JSON.readTree(status("-o", "json").out()).at("/keptVolumes/0/volume").asText())
        .isEqualTo("old");
  }

  @Test
  void theWideTableHasTheNodeThePvcAndTheWholeMessage() throws Exception {
    String message = "long ".repeat(40) + "end";
    var slow = new VolumeHealthCondition(DEGRADED, "Slow", message);
    createPod("web", "Running");
    server.setHealth("shop", "orders", Instant.EPOCH, slow);
    server.setPodHealth("shop", "web", "data", Instant.EPOCH, slow);
    assertThat(table()).doesNotContain(message);
    assertThat(table("-o", "wide").lines().limit(3))
        .satisfiesExactly(
            header -> assertThat(header).endsWith("AGE NODE PVC MESSAGE"),
            claim -> assertThat(claim).endsWith("node-1 orders " + message),
            pod -> assertThat(pod).startsWith("Pod").endsWith("node-1 orders " + message));
    assertThat(table("-o", "wide")).containsOnlyOnce(" web ");
  }

  @Test
  void aLostPvcIsAGapAndHasNoCondition() throws Exception {
    server.patchStatus(
        "persistentvolumeclaims",
        "shop",
        "orders",
        "{\"status\": {\"phase\": \"Lost\", \"healthStatus\": null}}");
    assertThat(status("-o", "json").out())
        .containsOnlyOnce("Lost PVCs are not monitored")
        .doesNotContain("ClaimLost");
  }

  /** A volume's conditions share one lastTransitionTime. The table marks a lower bound with ">". */
  @Test
  void anAgeThatConditionsShareIsALowerBound() throws Exception {
    Instant time = Instant.parse("2020-01-01T00:00:00Z");
    var lost = new VolumeHealthCondition(DATA_LOSS, "Lost", "");
    var slow = new VolumeHealthCondition(DEGRADED, "Slow", "");
    createPod("web", "Running");
    server.setHealth("shop", "orders", time, lost, slow);
    server.setPodHealth("shop", "web", "data", time, slow);
    assertThat(table())
        .containsPattern("Claim .* Lost status >\\d+d")
        .containsPattern("Claim .* Slow status >\\d+d")
        .containsPattern("Pod .* Slow status \\d+d");

    server.setHealth("shop", "orders", time, lost);
    server.setPodHealth("shop", "web", "data", time, lost, slow);
    assertThat(table())
        .containsPattern("Claim .* Lost status \\d+d")
        .containsPattern("Pod .* Lost status >\\d+d");
    assertThat(JSON.readTree(status("-o", "json").out()).findValuesAsText("lastTransitionTime"))
        .as("one condition of the PVC, and two of the pod")
        .hasSize(3)
        .containsOnly(time.toString());
  }

  @Test
  void theAgeOfARenewedEventCountsFromItsFirstTimestamp() {
    createWarningOfThreeDays(/* annotations= */ "");
    assertAgeOfEventMatches(">3d");
  }

  @Test
  void theAgeOfAFaultThatReturnedCountsFromItsAnnotation() {
    createRecoverySixHoursAgo();
    Instant since = Instant.now().minus(Duration.ofHours(5));
    createWarningOfThreeDays("\"csihealth.github.io/since\": \"%s\"".formatted(since));
    assertAgeOfEventMatches(">5h");
  }

  @Test
  void withoutTheAnnotationTheAgeOfAFaultThatReturnedCountsFromItsLastTimestamp() {
    createRecoverySixHoursAgo();
    createWarningOfThreeDays(/* annotations= */ "");
    assertAgeOfEventMatches(">1\\dm"); // Ten minutes, or a few more on a slow machine.
  }

  /** Creates a Warning that was first seen three days ago, and last seen ten minutes ago. */
  private void createWarningOfThreeDays(String annotations) {
    Instant now = Instant.now();
    server.create(
        EVENT.formatted(
            annotations,
            "VolumeHealthAbnormal",
            "The driver reports Degraded/Slow",
            now.minus(Duration.ofDays(3)),
            now.minus(Duration.ofMinutes(10))));
  }

  private void createRecoverySixHoursAgo() {
    Instant time = Instant.now().minus(Duration.ofHours(6));
    server.create(EVENT.formatted("", "VolumeHealthRecovered", "No condition", time, time));
  }

  private void assertAgeOfEventMatches(String pattern) {
    assertThat(table()).containsPattern("Degraded Slow event " + pattern);
    assertThat(status("-o", "json").out()).contains("\"lastSeen\":", "\"firstSeen\":");
  }

  @Test
  void missingClusterWidePermissionsAreOneGap() throws Exception {
    server.failNext(
        Integer.MAX_VALUE,
        request -> request.namespace().isEmpty(),
        Fault.status(403, "Forbidden"));
    assertThat(table("-n", "shop").lines().filter(line -> line.startsWith("gap: ")))
        .singleElement()
        .asString()
        .contains("You cannot list leases.coordination.k8s.io, csinodes", "pods in all namespaces");
    assertThat(status("-n", "shop", "--fail-on-gaps", "--accept-gap=incomplete-input").code())
        .isZero();
    assertThat(table("-n", "shop", "--accept-gap=incomplete-input"))
        .contains("No volume could be verified.");
  }

  /** A grace period of 0 means that the kubelet is done, and only finalizers hold the pod. */
  @ParameterizedTest
  @CsvSource({
    // seconds past, deletionGracePeriodSeconds, is named
    "600,            30,                         true",
    "60,             30,                         false",
    "600,            0,                          false"
  })
  void aPodFiveMinutesPastItsGracePeriodIsNamed(int secondsPast, int gracePeriod, boolean isNamed)
      throws Exception {
    Path dump =
        Files.writeString(
            folder.resolve("pod.json"),
            """
            {"kind": "Pod", "metadata": {"namespace": "shop", "name": "web", "deletionTimestamp": "%s", "deletionGracePeriodSeconds": %s},
             "spec": {"nodeName": "node-1", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]}, "status": {"phase": "Succeeded"}}
            """
                .formatted(Instant.now().minusSeconds(secondsPast), gracePeriod));
    assertThat(table("-f", dump.toString()).contains("Pods cannot terminate: shop/web."))
        .isEqualTo(isNamed);
  }

  @Test
  void aPodThatWaitsForAVolumeIsAGapThatNoSidecarCloses() throws Exception {
    runSidecar();
    createPod("web", "Pending");
    assertThat(status("--fail-on-gaps").code()).isZero();
    for (String message :
        List.of("the superblock is damaged", "Unable to attach or mount volumes: timed out")) {
      server.create(
          """
          {"kind": "Event", "metadata": {"namespace": "shop", "generateName": "web."}, "reason": "FailedMount", "message": "%s",
           "involvedObject": {"kind": "Pod", "namespace": "shop", "name": "web", "uid": "%s"}}
          """
              .formatted(message, server.pod("shop", "web").uid()));
    }
    // The later Event only says that the kubelet has waited, so the earlier one is shown.
    assertThat(table())
        .containsPattern("Pod shop/web waits for a volume.* the superblock is damaged");
    assertThat(status("--fail-on-gaps").code()).isEqualTo(Code.HEALTH_UNKNOWN.number);
    server.patchStatus("pods", "shop", "web", "{\"status\": {\"phase\": \"Running\"}}");
    assertThat(status("--fail-on-gaps").code()).isZero();

    // Without Events, a long time without a sandbox shows the wait.
    server.patchStatus(
        "pods",
        "shop",
        "web",
        """
        {"status": {"conditions": [{"type": "PodReadyToStartContainers", "status": "False", "lastTransitionTime": "2020-01-01T00:00:00Z"}]}}
        """);
    assertThat(table(saveDumpAsFlag("pods"))).contains("no sandbox since 2020-01-01");
  }

  @ParameterizedTest
  @ValueSource(strings = {"table", "json", "yaml"})
  void noControlOrDirectionCharacterIsPrinted(String format) throws Exception {
    // Escape, line feed, delete, a C1 control, three direction marks and a line separator.
    int[] odd = {0x1b, '\n', 0x7f, 0x9b, 0x202e, 0x2066, 0x200f, 0x2028};
    String message = "a" + new String(odd, 0, odd.length) + "z";
    server.setHealth(
        "shop", "orders", Instant.EPOCH, new VolumeHealthCondition(DEGRADED, "Odd", message));
    String out = status("-o", format).out();
    assertThat(out).contains("Odd").as("only printable ASCII").matches("[ -~\\r\\n]*");
    if (!format.equals("table")) {
      JsonNode report = Yaml.parse(out);
      assertThat(report.at("/items/0/message").asText()).isEqualTo(message);
    }
  }

  @Test
  void aGapHasNoControlCharacterOfAnEvent() throws Exception {
    createPod("web", "Pending");
    server.create(
        """
        {"kind": "Event", "metadata": {"namespace": "shop", "name": "web.1"}, "reason": "FailedMount", "message": "one\\u001b[31m\\ntwo",
         "involvedObject": {"kind": "Pod", "namespace": "shop", "name": "web", "uid": "%s"}}
        """
            .formatted(server.pod("shop", "web").uid()));
    assertThat(table()).contains("one [31m two [waiting-for-volume]").doesNotContain("\u001b");
  }

  @Test
  void aWatchThatLosesItsConnectionDoesNotBlameTheSidecar() throws Exception {
    var clock = new ManualClock(Instant.now());
    runSidecar("storage", clock.instant());
    var scope = new Scope(Scope.ALL_NAMESPACES, /* selector= */ null, Set.of(), Set.of());
    try (var connection = ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()));
        var cluster = new ClusterSource(connection, /* isWatching= */ true, clock)) {
      cluster.load(scope);
      assertThat(StatusReport.of(cluster.takeSnapshot(), scope).gaps()).isEmpty();

      server.failNext(Integer.MAX_VALUE, request -> true, Fault.status(503, "ServiceUnavailable"));
      clock.advance(Duration.ofMinutes(2)); // The heartbeat expires meanwhile.
      Snapshot snapshot = cluster.takeSnapshot();
      assertThat(StatusReport.of(snapshot, scope).gaps())
          .singleElement()
          .asString()
          .contains("A watch is down");
      server.clearFaults();
      assertThat(StatusReport.of(cluster.takeSnapshot(), scope).gaps())
          .singleElement()
          .asString()
          .contains("no longer renews");
    }
  }

  @Test
  void healthInEventsIsMarkedAndEndsWithTheRecovery() throws Exception {
    server.setVolumeHealthEnabled(false);
    runSidecar(DATA_LOSS);
    assertThat(table())
        .containsPattern("orders \\S+ DataLoss DiskFault event >\\d+s a disk has failed")
        .contains("look in its log for failed patches");
    assertThat(status("--fail-on=DataLoss").code()).isEqualTo(Code.UNHEALTHY.number);
    runSidecar();
    assertThat(table()).contains("0 conditions").doesNotContain("gap");
  }

  @Test
  void aBrokenMountIsShownFromTheEventsOfTheNodeAgent() throws Exception {
    createPod("web", "Running");
    JsonNode pod = JSON.readTree(server.list("pods").get(0));
    var agent = NodeHealthController.builder("node-1").build();
    agent.observePod(pod);
    var full = VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "VolumeFull", "no space"));
    var tables = new ArrayList<String>();
    try (var connection = ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()))) {
      var api = connection.api();
      Duration sinceFirstRound = Duration.ZERO;
      for (VolumeHealthReport report : List.of(full, VolumeHealthReport.HEALTHY)) {
        Instant now = Instant.now().plus(sinceFirstRound);
        sinceFirstRound = sinceFirstRound.plusMinutes(1);
        agent.report(pod.at("/metadata/uid").asText(), "data", Map.of("mount", report), now);
        agent.sendDue(r -> api.send(r.method(), r.path(), r.contentType(), r.body()), () -> now);
        tables.add(table());
      }
    }
    assertThat(tables.get(0))
        .as("while the volume is full")
        .contains(
            "Pod shop web data Degraded VolumeFull event",
            "node-1 data orders <above> <above>",
            "conditions of pod shop/web");
    assertThat(tables.get(1)).as("after the recovery").contains("0 conditions");
  }

  @Test
  void anEventEndsWithItsPvc() throws Exception {
    runSidecar(DATA_LOSS);
    assertThat(table()).contains("1 condition in");
    assertThat(driverRow())
        .contains("SIDECAR=running(storage) FRESH=1 NODE-AGENT=0 STORED-IN=status");
    server.delete(CLAIMS, "shop", "orders");
    assertThat(table()).contains("0 conditions");
    server.boundClaim("shop", "orders", DRIVER, "new");
    assertThat(table()).contains("0 conditions");
  }

  @Test
  void affectedPodsHaveTheirWorkloadAndNode() throws Exception {
    createPod("web-5d9-x", "Pending");
    createPod("finished", "Succeeded");
    runSidecar(DEGRADED, DATA_LOSS);
    String row = "shop web-5d9-x Deployment/web node-1 data orders DataLoss DiskFault";
    assertThat(table()).contains(row).doesNotContain("finished");
    assertThat(table(saveDumpAsFlag("pods", "events"))).contains(row, "were not read: shop/orders");
  }

  @Test
  void aNamespaceHidesNoUnreachableBackend() throws Exception {
    createPod("web", "Running");
    server.create(
        """
        {"apiVersion": "storage.k8s.io/v1", "kind": "CSINode", "metadata": {"name": "node-1"}, "spec": {"drivers": [{"name": "disk.example.com"}]},
         "status": {"storageHealth": [{"name": "disk.example.com", "healthConditions": [{"status": "StorageUnreachable", "reason": "NoPath"}]}]}}
        """);
    assertThat(table("-n", "shop"))
        .contains("orders StorageUnreachable NoPath", "unhealthy on node node-1");
    assertThat(status("-n", "shop", "--fail-on=Inaccessible").code())
        .isEqualTo(Code.UNHEALTHY.number);
  }

  @Test
  void aSelectorFindsThePvcsOfAPod() throws Exception {
    createPod("web", "Running");
    runSidecar(DEGRADED);
    assertThat(table("-l", "app in (web,db)"))
        .contains("1 condition in 1 PersistentVolumeClaim, 1 Pod");
    assertThat(table("-l", "app=typo")).contains("0 conditions", "No PVC was found");
    assertThat(table("-n", "typo", "-A")).contains("1 condition in");
    status("-l", "app:web").assertFailed(ExitException.Code.USAGE, "--selector", "app:web");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"volume-health!=off", "!volume-health", "app=web,volume-health notin (off)"})
  void aPodDoesNotSelectAnExcludedPvc(String selector) throws Exception {
    server.boundClaim("shop", "excluded", DRIVER, "unpolled");
    label("excluded", "volume-health", "off");
    server.setHealth(
        "shop", "excluded", Instant.now(), new VolumeHealthCondition(DATA_LOSS, "Old", ""));
    server.runPod("shop", "web", "node-1", "orders", "excluded");
    server.patch("pods", "shop", "web", "{\"metadata\": {\"labels\": {\"app\": \"web\"}}}");
    runSidecar();

    assertThat(status("-l", "app=web", "--fail-on-gaps").code())
        .isEqualTo(Code.HEALTH_UNKNOWN.number);
    assertThat(status("-l", "app=web", "--fail-on=DataLoss").code())
        .isEqualTo(Code.UNHEALTHY.number);
    assertThat(table("-l", selector))
        .contains("1 PersistentVolumeClaim, 1 Pod")
        .doesNotContain("excluded");
    assertThat(status("-l", selector, "--fail-on-gaps", "--fail-on=DataLoss").code()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"app=web", "app=storage"})
  void aPodAndItsPvcSelectEachOtherDespiteDifferentLabels(String selector) throws Exception {
    createPod("web", "Running");
    label("orders", "app", "storage");
    runSidecar(DEGRADED);

    assertThat(table("-l", selector))
        .contains("1 condition in 1 PersistentVolumeClaim, 1 Pod", "node-1 data orders Degraded");
  }

  /** The exit code is 13 for an unhealthy volume, 14 for unknown health, and 2 for bad usage. */
  @ParameterizedTest
  @CsvSource({
    // reported,   --fail-on,    exit code
    "DEGRADED,     Inaccessible, 0",
    "INACCESSIBLE, inaccessible, 13",
    "DATA_LOSS,    Degraded,     13",
    "UNKNOWN,      DataLoss,     14",
    "UNKNOWN,      Unknown,      13",
    "DEGRADED,     Bad,          2"
  })
  void failOnIsAThreshold(VolumeHealthStatusType reported, String threshold, int code)
      throws Exception {
    runSidecar(reported);
    assertThat(status("--fail-on=" + threshold).code()).isEqualTo(code);
  }

  @ParameterizedTest
  @ValueSource(strings = {"leases", "events", "persistentvolumes"})
  void anOptionalPermissionIsOnlyAGap(String resource) throws Exception {
    runSidecar(DEGRADED);
    server.failNext(1, ApiRequest.matching("list", resource, ""), Fault.status(403, "Forbidden"));
    Program status = status("--fail-on=DataLoss");
    assertThat(status.code()).isZero();
    assertThat(status.out()).contains("DiskFault", "cannot list " + resource, "incomplete");
  }

  @Test
  void freshnessInADumpIsAsOfItsTime() throws Exception {
    Instant then = Instant.now().minus(Duration.ofDays(3));
    runSidecar("storage", then);
    assertThat(driverRow(saveDumpAsFlag("leases", CLAIMS, "persistentvolumes")))
        .contains("SIDECAR=stopped(storage) FRESH=0");

    // The Lease of a node shows when the dump was taken.
    createLease("kube-node-lease", "node-1", then);
    Program status = status(saveDumpAsFlag("leases", CLAIMS, "persistentvolumes"));
    assertThat(status.rowOfDriver(DRIVER)).contains("SIDECAR=running(storage) FRESH=1");
    assertThat(status.table()).contains("The dump has no pods, csinodes.storage.k8s.io, events.");
  }

  @Test
  void theNewestCopyInDumpsCounts() throws Exception {
    String healthy = saveDumpAsFlag(CLAIMS);
    runSidecar(DATA_LOSS);
    String failed = saveDumpAsFlag(CLAIMS);
    // An old client dumps the same resourceVersion without the health. That copy must not win.
    Path stripped =
        Files.writeString(
            folder.resolve("old-client.json"),
            server.list(CLAIMS).get(0).replace("healthStatus", "other"));
    assertThat(table(failed, healthy, "-f" + stripped))
        .contains("1 condition in 1 PersistentVolumeClaim");
    runSidecar();
    assertThat(table(saveDumpAsFlag(CLAIMS), failed))
        .contains("0 conditions in 1 PersistentVolumeClaim");
  }

  @Test
  void aDamagedDumpFailsAndShowsTheRest() throws Exception {
    runSidecar(DEGRADED);
    Program status =
        status(
            saveDumpAsFlag(CLAIMS),
            "-f" + Files.writeString(folder.resolve("cut.json"), "{\"items\": ["));
    assertThat(status.code()).isEqualTo(Code.USAGE.number);
    assertThat(status.out()).contains("DiskFault", "incomplete");
    assertThat(status.err()).contains("cut.json");
  }

  @Test
  void malformedHealthIsAGap() throws Exception {
    runSidecar(DEGRADED);
    // The conditions become a number, and their list moves to an unknown field.
    Path file =
        Files.writeString(
            folder.resolve("pvc.json"),
            server
                .list(CLAIMS)
                .get(0)
                .replace("\"healthConditions\":", "\"healthConditions\":7,\"x\":"));
    assertThat(table("-f" + file)).contains("invalid or too new in PVC shop/orders");
  }

  @Test
  void yamlAndJsonHaveTheSameContent() throws Exception {
    createPod("web", "Running");
    runSidecar(DEGRADED);
    JsonNode json = JSON.readTree(status("-o", "json").out());
    assertThat(json.at("/affectedPods/0/workload").asText()).isEqualTo("Deployment/web");
    assertThat(json.at("/drivers/0/sidecar").asText()).isEqualTo("running");
    JsonNode yaml = Yaml.parse(status("-o", "yaml").out());
    assertThat(yaml).isEqualTo(json);
  }

  @ParameterizedTest
  @CsvSource({
    // is stored as a condition, reason in the table
    "true, VolumeNotFound",
    "false, VolumeHealthNotFound"
  })
  void anInferredDeletionIsListedOnce(boolean isStored, String reason) throws Exception {
    var controller = ClaimHealthController.builder(DRIVER).missingVolumeCondition(isStored).build();
    controller.observe(server.claim("shop", "orders"));
    controller.observe(PersistentVolume.parse(server.list("persistentvolumes").get(0)));
    controller.reportMissing(List.of("vol"), Instant.now());
    try (var connection = ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()))) {
      controller.sendDue(
          r -> connection.api().send(r.method(), r.path(), r.contentType(), r.body()),
          Instant::now);
    }
    assertThat(server.list("events")).singleElement().asString().contains("VolumeHealthNotFound");
    assertThat(table().lines())
        .filteredOn(line -> line.contains("orders") && line.contains("NotFound"))
        .singleElement()
        .asString()
        .contains(reason);
  }

  private void label(String claim, String key, String value) {
    server.patch(
        CLAIMS,
        "shop",
        claim,
        "{\"metadata\": {\"labels\": {\"%s\": \"%s\"}}}".formatted(key, value));
  }
}
