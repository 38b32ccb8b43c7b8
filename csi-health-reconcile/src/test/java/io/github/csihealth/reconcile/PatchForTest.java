package io.github.csihealth.reconcile;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthReport.UNKNOWN;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@link HealthReconciler#patchFor}, with its patches applied to a PVC. */
class PatchForTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final VolumeHealthCondition SLOW = new VolumeHealthCondition(DEGRADED, "Slow", "");
  private static final VolumeHealthCondition OFFLINE =
      new VolumeHealthCondition(INACCESSIBLE, "Offline", "");
  private static final VolumeHealthCondition LOST =
      new VolumeHealthCondition(DATA_LOSS, "Lost", "");

  private final ObjectMapper mapper = new ObjectMapper();
  private final ObjectNode pvc = mapper.createObjectNode();
  private final ObjectNode annotations =
      pvc.putObject("metadata").put("name", "data").put("uid", "1234").putObject("annotations");
  private boolean isGateEnabled = true;

  private Claim claim() {
    return Claim.fromTree(pvc);
  }

  /** Applies the patch for a report as the API server would, and returns whether there was one. */
  private boolean store(VolumeHealthReport report, KubernetesVersion version) throws IOException {
    Optional<HealthPatch> patch = HealthReconciler.patchFor(claim(), report, NOW, version);
    if (patch.isEmpty()) {
      return false;
    }
    JsonNode body = mapper.readTree(patch.get().body());
    if (isGateEnabled) {
      pvc.set("status", body.get("status"));
    }
    for (var annotation : body.at("/metadata/annotations").properties()) {
      assertThat(annotation.getValue().isNull()).isTrue();
      annotations.remove(annotation.getKey());
    }
    return true;
  }

  private void annotate(VolumeHealthCondition fault) {
    HealthAnnotation.of(new VolumeHealthStatus(List.of(fault), Instant.EPOCH), "1234")
        .forEach(annotations::put);
  }

  private static VolumeHealthReport partly(VolumeHealthCondition found) {
    return VolumeHealthReport.combine(List.of(VolumeHealthReport.of(found), UNKNOWN));
  }

  @ParameterizedTest
  @EnumSource
  void eachChangeIsWrittenOnce(KubernetesVersion version) throws IOException {
    for (var report :
        List.of(VolumeHealthReport.of(OFFLINE), VolumeHealthReport.of(SLOW), HEALTHY)) {
      assertThat(store(report, version)).isTrue();
      assertThat(claim().health().conditions()).isEqualTo(report.faults());
      assertThat(store(report, version)).isFalse();
    }
    assertThat(claim().health().isReportedHealthy()).isEqualTo(version != V1_37);
    assertThat(store(UNKNOWN, version)).isEqualTo(version != V1_37);
  }

  @ParameterizedTest
  @EnumSource
  void anAnnotationIsNoBaselineAndDoesNotOutliveARecovery(KubernetesVersion version)
      throws IOException {
    annotate(OFFLINE);
    assertThat(store(VolumeHealthReport.of(OFFLINE), version)).isTrue();
    assertThat(claim().healthIn(HealthPlace.STATUS))
        .isEqualTo(new VolumeHealthStatus(List.of(OFFLINE), NOW));
    assertThat(store(VolumeHealthReport.of(OFFLINE), version)).isFalse();
    assertThat(store(HEALTHY, version)).isTrue();
    assertThat(claim().health().isHealthy()).isTrue();
    assertThat(claim().annotations())
        .doesNotContainKeys(HealthAnnotation.HEALTH, HealthAnnotation.CLAIM_UID);
  }

  @ParameterizedTest
  @EnumSource
  void anUnknownReportHidesNoWorseFaultInAnAnnotation(KubernetesVersion version)
      throws IOException {
    annotate(OFFLINE);
    assertThat(store(UNKNOWN, version)).isFalse();
    assertThat(store(partly(SLOW), version)).isFalse();
    assertThat(store(partly(LOST), version)).isTrue();
    assertThat(claim().health().conditions()).containsExactly(LOST);
  }

  @ParameterizedTest
  @EnumSource
  void withoutTheFeatureGateAnAnnotatedFaultStaysUntilItRecovers(KubernetesVersion version)
      throws IOException {
    isGateEnabled = false;
    annotate(OFFLINE);
    assertThat(store(VolumeHealthReport.of(SLOW), version)).isTrue();
    assertThat(store(VolumeHealthReport.of(SLOW), version)).as("the patch was dropped").isTrue();
    assertThat(claim().health().conditions()).containsExactly(OFFLINE);
    assertThat(store(HEALTHY, version)).isTrue();
    assertThat(claim().health().isHealthy()).isTrue();
  }

  @Test
  void onlyAReportThatKnowsSomethingReplacesAnUnreadableStatus() {
    Claim unreadable =
        Claim.parse("{\"metadata\": {\"name\": \"data\"}, \"status\": {\"healthStatus\": 7}}");
    assertThat(unreadable.health().state()).isEqualTo(HealthState.UNKNOWN);
    assertThat(HealthReconciler.patchFor(unreadable, UNKNOWN, NOW, V1_37)).isEmpty();
    assertThat(HealthReconciler.patchFor(unreadable, HEALTHY, NOW, V1_37).orElseThrow().body())
        .contains("\"healthStatus\":null");
    assertThat(HealthReconciler.patchFor(unreadable, partly(SLOW), NOW, V1_37).orElseThrow().body())
        .contains("Slow")
        .doesNotContain("Unknown");
  }

  @Test
  void anErrorResponseIsNoPvc() {
    Claim error = Claim.parse("{\"kind\": \"Status\", \"code\": 404}");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthReconciler.patchFor(error, HEALTHY, NOW, V1_37))
        .withMessageContaining("pass it as the API server sent it");
  }

  @Test
  void aRestoredFaultGetsANewTimeOnlyIfTheReportConfirmsIt() throws IOException {
    pvc.withObject("/metadata").put("creationTimestamp", NOW.minusSeconds(60).toString());
    pvc.withObject("/metadata/labels").put("velero.io/restore-name", "r");
    String restored = new VolumeHealthStatus(List.of(OFFLINE), NOW.minusSeconds(3600)).toJson();
    pvc.withObject("/status").set("healthStatus", mapper.readTree(restored));
    var version = KubernetesVersion.V1_37;

    assertThat(HealthReconciler.patchFor(claim(), VolumeHealthReport.UNKNOWN, NOW, version))
        .isEmpty();
    assertThat(
            HealthReconciler.patchFor(claim(), VolumeHealthReport.of(OFFLINE), NOW, version)
                .orElseThrow()
                .body())
        .contains("2026-01-01T00:00:00Z");
  }
}
