package io.github.csihealth.testkit.support;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.apiserver.FakeMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import java.util.List;

/** Something that keeps the replacement of a pod's PVC from finishing, until a person ends it. */
enum Hindrance {
  FINALIZER_STAYS {
    @Override
    void begin(Scene scene) {
      scene.addFinalizer("example.com/backup");
    }

    @Override
    void end(Scene scene) {
      scene.removeOtherFinalizers();
    }
  },

  SNAPSHOT_IS_UNFINISHED {
    @Override
    void begin(Scene scene) {
      scene.addFinalizer("snapshot.storage.kubernetes.io/pvc-as-source-protection");
    }

    @Override
    void assertContained(Scene scene) {
      assertThat(scene.hasUntouchedClaim()).isTrue();
    }

    @Override
    void end(Scene scene) {
      scene.removeOtherFinalizers();
    }
  },

  /** Someone keeps resetting the reclaim policy, so deleting the PVC would destroy the volume. */
  RETAIN_IS_UNDONE {
    @Override
    void beforeEachRound(Scene scene) {
      if (scene.hasUntouchedClaim()) {
        scene.setReclaimPolicy("Delete");
      }
    }

    @Override
    void assertContained(Scene scene) {
      assertThat(scene.hasUntouchedClaim()).isTrue();
    }

    @Override
    void end(Scene scene) {
      scene.setReclaimPolicy("Retain");
    }
  },

  /**
   * Whenever all successors of the pod are terminating, another scheduled pod starts to use the
   * Terminating PVC, so pvc-protection never lets that go.
   */
  SUCCESSORS_HAVE_A_NODE {
    @Override
    void beforeEachRound(Scene scene) {
      if (!scene.currentClaim().path("metadata").has("deletionTimestamp")) {
        return;
      }
      List<JsonNode> successors = scene.successors();
      if (successors.stream().allMatch(pod -> pod.path("metadata").has("deletionTimestamp"))) {
        scene.server.create(
            """
            {"kind": "Pod", "metadata": {"namespace": "shop", "name": "successor-%s", "finalizers": ["example.com/stopping"]},
             "spec": {"nodeName": "elsewhere", "containers": [{"name": "db", "image": "db"}],
               "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "%s"}}]}}
            """
                .formatted(successors.size(), scene.claim.name()));
      }
    }

    @Override
    void assertContained(Scene scene) {
      // Each evicted successor gets another, so this shows that the controller stops evicting.
      assertThat(scene.successors()).hasSizeBetween(1, 5);
    }

    @Override
    void end(Scene scene) {
      for (JsonNode pod : scene.successors()) {
        scene.server.delete("pods", "shop", Json.metadata(pod, "name"));
        scene.server.patch(
            "pods", "shop", Json.metadata(pod, "name"), "{\"metadata\": {\"finalizers\": null}}");
      }
    }
  },

  /** Each new volume fails too, and the pod is never Ready. */
  NEW_VOLUMES_FAIL {
    @Override
    int rounds() {
      // Twice the default, because the controller gives up only after two replacements.
      return 32;
    }

    @Override
    void beforeEachRound(Scene scene) {
      if (scene.hasBoundClaim()) {
        scene.monitor.report("shop", scene.claim.name(), INACCESSIBLE, "DiskFailure");
      }
      scene.setReady("False");
    }

    @Override
    void end(Scene scene) {
      if (scene.hasBoundClaim()) {
        scene.monitor.report("shop", scene.claim.name(), VolumeHealthReport.HEALTHY);
      }
      scene.setReady("True");
    }
  },

  /** It comes last, because a PVC cannot shrink again. */
  PVC_WAS_EXPANDED {
    @Override
    void begin(Scene scene) {
      scene.patchClaim("{\"spec\": {\"resources\": {\"requests\": {\"storage\": \"500Gi\"}}}}");
    }

    @Override
    void assertContained(Scene scene) {
      // The new PVC has the 1Gi of its template, and an Event must say that this is too small.
      boolean isReported = scene.server.list("events").toString().contains("1Gi instead of 500Gi");
      assertThat(isReported).isTrue();
    }

    @Override
    boolean canEnd() {
      return false;
    }
  };

  /** The PVC that is hindered, as it was at the beginning, and its pod. */
  record Scene(InMemoryApiServer server, FakeMonitor monitor, String pod, Claim claim) {
    private static final String PROTECTION = "kubernetes.io/pvc-protection";

    private JsonNode currentClaim() {
      return Json.parse(server.get("persistentvolumeclaims", "shop", claim.name()).orElse("{}"));
    }

    private boolean hasBoundClaim() {
      return currentClaim().at("/status/phase").asText().equals("Bound");
    }

    private boolean hasUntouchedClaim() {
      JsonNode metadata = currentClaim().path("metadata");
      return metadata.path("uid").asText().equals(claim.uid())
          && !metadata.has("deletionTimestamp");
    }

    private void patchClaim(String patch) {
      if (currentClaim().has("metadata")) {
        server.patch("persistentvolumeclaims", "shop", claim.name(), patch);
      }
    }

    /** Gives the PVC this finalizer, besides pvc-protection. */
    private void addFinalizer(String finalizer) {
      setFinalizers(List.of(PROTECTION, finalizer));
    }

    /** Leaves only pvc-protection, if the PVC still has it. A Terminating PVC cannot regain it. */
    private void removeOtherFinalizers() {
      setFinalizers(
          Json.elements(currentClaim().at("/metadata/finalizers"))
              .map(JsonNode::asText)
              .filter(PROTECTION::equals)
              .toList());
    }

    private void setFinalizers(List<String> finalizers) {
      patchClaim("{\"metadata\": {\"finalizers\": %s}}".formatted(Json.tree(finalizers)));
    }

    private void setReclaimPolicy(String policy) {
      String patch = "{\"spec\": {\"persistentVolumeReclaimPolicy\": \"%s\"}}";
      server.patch("persistentvolumes", "", claim.volumeName(), patch.formatted(policy));
    }

    private void setReady(String status) {
      if (server.get("pods", "shop", pod).isPresent()) {
        String patch =
            "{\"status\": {\"conditions\": [{\"type\": \"Ready\", \"status\": \"%s\"}]}}";
        server.patchStatus("pods", "shop", pod, patch.formatted(status));
      }
    }

    private List<JsonNode> successors() {
      return server.list("pods").stream()
          .filter(json -> json.contains("successor-"))
          .map(Json::parse)
          .toList();
    }
  }

  /**
   * How many rounds of three minutes it lasts: enough for a replacement to begin and be blocked.
   */
  int rounds() {
    return 16;
  }

  void begin(Scene scene) {}

  void beforeEachRound(Scene scene) {}

  /** What must hold at its end, besides the {@link ReplacementLaws}. */
  void assertContained(Scene scene) {}

  boolean canEnd() {
    return true;
  }

  void end(Scene scene) {}
}
