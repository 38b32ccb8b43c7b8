package example;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.core.json.PackageVersion;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodHealthAnnotation;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.operator.ReplacementStep;
import io.github.csihealth.operator.VolumeReplacer;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.OfficialClient;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.kubernetes.client.util.Config;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the main jobs on the oldest Jackson, since a call that links may still differ. */
@Timeout(600)
class OldJacksonTest {
  private final ManualClock clock = new ManualClock(Instant.parse("2026-03-01T10:00:00Z"));
  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start(clock);
  private final KubernetesApi api = OfficialClient.api(Config.fromUrl(server.url().toString()));

  @BeforeAll
  static void jacksonIsOld() {
    assertThat(PackageVersion.VERSION).hasToString("2.18.0");
    assertThat(new ObjectMapper().version()).hasToString("2.18.0");
  }

  @Test
  void aDeepObjectIsReadAndAnErrorHasItsPlace() {
    String deep = "{\"f\": ".repeat(10_000) + "{}" + "}".repeat(10_000);
    assertThat(Claim.parse("{\"metadata\": {\"name\": \"data\", \"x\": " + deep + "}}").name())
        .isEqualTo("data");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Claim.parse("{\n!"))
        .withMessageContaining("at line 2");
  }

  @Test
  void aPodAnnotationIsWrittenAndReadBack() {
    var health =
        new VolumeHealthStatus(
            List.of(new VolumeHealthCondition(DATA_LOSS, "DiskFailed", "")), clock.instant());
    Pod pod =
        Pod.parse("{\"metadata\": {\"namespace\": \"shop\", \"name\": \"db\", \"uid\": \"1\"}}");
    String patch = PodHealthAnnotation.patch(pod, Map.of("data", health)).body();
    assertThat(Pod.parse(patch).annotatedHealth()).isEqualTo(Map.of("data", health));
  }

  @Test
  void storageHealthIsWrittenAndReadBack() {
    var health =
        new StorageHealthStatus(
            List.of(new StorageHealthCondition(STORAGE_DEGRADED, "PathLost", "")));
    String node = "{\"status\": {\"storageHealth\": [" + health.toJson("csi.vendor.com") + "]}}";
    assertThat(CsiNode.parse(node).storageHealthOf("csi.vendor.com")).isEqualTo(health);
  }

  @Test
  void aFaultIsStoredAndHasAnEvent() throws Exception {
    server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
    var fault = VolumeHealthReport.of(new VolumeHealthCondition(DATA_LOSS, "DiskFailed", ""));
    try (var monitor =
        HealthMonitor.builder(api, "csi.vendor.com")
            .source(handles -> Map.of("vol-1", fault))
            .leaderElection("storage")
            .start()) {
      while (server.list("events").isEmpty() || server.claim("shop", "data").health().isHealthy()) {
        Thread.sleep(50);
      }
    }
    assertThat(server.list("events").get(0)).contains("DiskFailed", "\"name\":\"data.");
  }

  @Test
  void aFailedVolumeIsReplaced() throws Exception {
    try (var cluster = FakeCluster.on(server).bindNewClaims().readyNewPods().runStatefulSets()) {
      server.create(
          """
          {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "db"},
           "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "db"}},
             "template": {"metadata": {"labels": {"app": "db"}}, "spec": {"containers": [{"name": "db", "image": "db"}]}},
             "volumeClaimTemplates": [{"metadata": {"name": "data"},
               "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}]}}\
          """);
      // Each sync runs each controller once, and a pod needs several of them in turn.
      cluster.sync().sync().sync();
      Claim old = server.claim("shop", "data-db-0");
      cluster.monitor().report("shop", "data-db-0", DATA_LOSS, "DiskFailed");

      reconcileUntilReplaced(old, cluster);

      assertThat(server.claim("shop", "data-db-0").volumeName()).isNotIn("", old.volumeName());
      assertThat(cluster.destroyedVolumes()).isEmpty();
    }
  }

  private void reconcileUntilReplaced(Claim old, FakeCluster cluster) throws Exception {
    var safe = new Decision(Decision.Reason.SAFE, "", Optional.empty());
    var healthy = new Decision(Decision.Reason.NOT_FAILED, "", Optional.empty());
    try (var watcher =
        HealthWatcher.builder(api)
            .trustHeartbeatsIn(FakeCluster.MONITOR_NAMESPACE)
            .clock(clock)
            .start()) {
      var replacer = VolumeReplacer.on(watcher);
      ReplacementStep step;
      do {
        Thread.sleep(50);
        clock.advance(Duration.ofSeconds(5));
        cluster.sync();
        boolean hasOldPvc =
            server
                .get("persistentvolumeclaims", "shop", "data-db-0")
                .map(Claim::parse)
                .filter(claim -> claim.uid().equals(old.uid()))
                .isPresent();
        Decision decision = hasOldPvc ? safe : healthy;
        step = replacer.reconcile("shop", "data-db-0", () -> decision);
      } while (step.kind() != ReplacementStep.Kind.FINISHED);
    }
  }
}
