package io.github.csihealth.callers;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.support.NeedsTools;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A real API server of either version applies a {@link HealthPatch} as documented. */
@NeedsTools({"etcd", "kube-apiserver"})
class HealthPatchRealTest {
  private static final Instant SINCE = Instant.parse("2026-01-01T00:00:00Z");
  private static final VolumeHealthStatus SLOW =
      new VolumeHealthStatus(List.of(new VolumeHealthCondition(DEGRADED, "Slow", "2 s")), SINCE);
  private static final VolumeHealthStatus HEALTHY =
      VolumeHealthStatus.reportedHealthy(SINCE.plusSeconds(60));

  private static KubeApiServer kube;
  private static Rest real;
  private static KubernetesVersion version;

  @BeforeAll
  static void start() throws Exception {
    version = KubeApiServer.version();
    kube = new KubeApiServer();
    real = kube.start(/* volumeHealth= */ true);
    create("/api/v1/namespaces", "shop", "{}");
  }

  @AfterAll
  static void stop() throws Exception {
    kube.close();
  }

  @Test
  void claimPatchesSetAndClearHealth() {
    String spec =
        "{'accessModes': ['ReadWriteOnce'], 'resources': {'requests': {'storage': '1Gi'}}}";
    Claim outdated = Claim.parse(create(Rest.CLAIMS, "data", spec));
    real.patch(Rest.CLAIMS + "/data/status", Rest.MERGE, "{\"status\": {\"phase\": \"Bound\"}}");
    sendExpecting(409, HealthPatch.ofClaim(outdated, SLOW, version));
    Claim claim = Claim.parse(real.get(Rest.CLAIMS + "/data").text());
    for (var health : List.of(SLOW, HEALTHY, SLOW, VolumeHealthStatus.ABSENT)) {
      String stored = sendExpecting(200, HealthPatch.ofClaim(claim, health, version));
      claim = Claim.parse(stored);
      assertThat(claim.health()).isEqualTo(isCleared(health) ? VolumeHealthStatus.ABSENT : health);
      assertThat(Rest.json(stored).at("/status/phase").asText()).isEqualTo("Bound");
    }
    // A new PVC of the same name has another resourceVersion and another UID.
    real.delete(Rest.CLAIMS + "/data");
    create(Rest.CLAIMS, "data", spec);
    sendExpecting(409, HealthPatch.ofClaim(claim, SLOW, version));
    Claim withOnlyUid =
        Claim.parse(
            "{\"metadata\": {\"namespace\": \"shop\", \"name\": \"data\", \"uid\": \"%s\"}}"
                .formatted(claim.uid()));
    assertThat(sendExpecting(422, HealthPatch.ofClaim(withOnlyUid, SLOW, version)))
        .contains("metadata.uid");
  }

  @Test
  void aRecoveryAlsoRemovesTheAnnotation() {
    String spec =
        "{'accessModes': ['ReadWriteOnce'], 'resources': {'requests': {'storage': '1Gi'}}}";
    String uid = Claim.parse(create(Rest.CLAIMS, "annotated", spec)).uid();
    var patch = JsonNodeFactory.instance.objectNode();
    var annotations = patch.putObject("metadata").putObject("annotations").put("other", "kept");
    HealthAnnotation.of(SLOW, uid).forEach(annotations::put);
    Claim claim =
        Claim.parse(real.patch(Rest.CLAIMS + "/annotated", Rest.MERGE, patch.toString()).text());
    assertThat(claim.health()).isEqualTo(SLOW);

    Claim recovered = Claim.parse(sendExpecting(200, HealthPatch.ofClaim(claim, HEALTHY, version)));

    assertThat(recovered.annotations()).isEqualTo(Map.of("other", "kept"));
  }

  @Test
  void podPatchesSetAndClearHealth() {
    String created =
        create(
            "/api/v1/namespaces/shop/pods",
            "web",
            """
            {'containers': [{'name': 'app', 'image': 'registry.example.com/app'}],
             'volumes': [{'name': 'data', 'emptyDir': {}}, {'name': 'logs', 'emptyDir': {}}]}
            """);
    String pod = sendExpecting(200, HealthPatch.ofPod(created, "logs", SLOW, version));
    for (var health : List.of(SLOW, HEALTHY, SLOW, VolumeHealthStatus.ABSENT)) {
      pod = sendExpecting(200, HealthPatch.ofPod(pod, "data", health, version));
      assertThat(Pod.parse(pod).volumeHealth())
          .isEqualTo(
              isCleared(health) ? Map.of("logs", SLOW) : Map.of("logs", SLOW, "data", health));
    }
    // The object has changed since its creation.
    sendExpecting(409, HealthPatch.ofPod(created, "data", SLOW, version));
    pod = sendExpecting(200, HealthPatch.ofPod(pod, "logs", VolumeHealthStatus.ABSENT, version));
    assertThat(Pod.parse(pod).volumeHealth()).isEmpty();
  }

  @Test
  void csiNodePatchesSetAndClearHealth() {
    var busy =
        new StorageHealthStatus(
            List.of(new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "").since(SINCE)));
    String created = create("/apis/storage.k8s.io/v1/csinodes", "node-a", "{'drivers': []}");
    String node = sendExpecting(200, HealthPatch.ofCsiNode(created, "nfs", busy, version));
    for (var health :
        List.of(
            busy, StorageHealthStatus.reportedHealthy(SINCE), busy, StorageHealthStatus.ABSENT)) {
      node = sendExpecting(200, HealthPatch.ofCsiNode(node, "disk", health, version));
      assertThat(CsiNode.parse(node).storageHealth())
          .isEqualTo(isCleared(health) ? Map.of("nfs", busy) : Map.of("nfs", busy, "disk", health));
    }
    // The object has changed since its creation.
    sendExpecting(409, HealthPatch.ofCsiNode(created, "disk", busy, version));
    node =
        sendExpecting(200, HealthPatch.ofCsiNode(node, "nfs", StorageHealthStatus.ABSENT, version));
    assertThat(CsiNode.parse(node).storageHealth()).isEmpty();
  }

  /** Whether a patch with this health removes the field. v1.37 cannot store "healthy". */
  private static boolean isCleared(Health<?> health) {
    return version == V1_37
        ? health.conditions().isEmpty()
        : health.state() == HealthState.NOT_REPORTED;
  }

  private static String create(String path, String name, String spec) {
    Rest.Answer answer =
        real.post(
            path,
            "{'metadata': {'name': '%s'}, 'spec': %s}".formatted(name, spec).replace('\'', '"'));
    assertThat(answer.code()).as(answer.text()).isEqualTo(201);
    return answer.text();
  }

  private static String sendExpecting(int expectedCode, HealthPatch patch) {
    Rest.Answer answer =
        real.patch(patch.path() + "?fieldValidation=Strict", patch.contentType(), patch.body());
    assertThat(answer.code()).as(answer.text()).isEqualTo(expectedCode);
    return answer.text();
  }
}
