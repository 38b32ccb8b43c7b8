package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.claimWithHealth;
import static io.github.csihealth.model.TestJson.tree;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClaimTest {
  private static final Instant TIME = Instant.parse("2026-01-01T00:00:00Z");

  @Test
  void aClaimIsRead() {
    Claim claim =
        Claim.parse(
            """
            {"metadata": {"namespace": "shop", "name": "data", "uid": "u1", "resourceVersion": "7"},
             "spec": {"volumeName": "pv-1", "aFieldOfTheFuture": {}},
             "status": {"phase": "Bound", "healthStatus": {
               "healthConditions": [
                 {"status": "Degraded", "reason": "ReplicaDown"},
                 {"status": "Inaccessible", "reason": "PathDown", "message": "no path"}],
               "lastTransitionTime": "2026-01-01T00:00:00Z"}}}
            """);
    var health =
        new VolumeHealthStatus(
            List.of(
                new VolumeHealthCondition(INACCESSIBLE, "PathDown", "no path"),
                new VolumeHealthCondition(DEGRADED, "ReplicaDown", "")),
            TIME);
    assertThat(claim)
        .isEqualTo(
            new Claim("shop", "data", "u1", "7", "pv-1", /* isBound= */ true, health, List.of()));
  }

  @Test
  void aClaimWithoutHealthHasNone() {
    for (Claim claim : List.of(Claim.parse("{}"), claimWithHealth("null"), claimWithHealth("{}"))) {
      assertThat(claim.health()).isSameAs(VolumeHealthStatus.ABSENT);
      assertThat(claim.problems()).isEmpty();
    }
    assertThat(claimWithHealth("{\"lastTransitionTime\": \"2026-01-01T00:00:00Z\"}").health())
        .isEqualTo(new VolumeHealthStatus(List.of(), TIME));
  }

  @Test
  void aPvcBuiltWithoutHealthHasNoPlaceForIt() {
    var claim =
        new Claim(
            "shop",
            "data",
            "u1",
            "7",
            "pv-1",
            /* isBound= */ true,
            VolumeHealthStatus.ABSENT,
            List.of());
    assertThat(claim.place()).isEqualTo(HealthPlace.NONE);
  }

  @ParameterizedTest
  @CsvSource({"Pod, true, p1", "Pod, false, ''", "StatefulSet, true, ''"})
  void onlyAPodThatControlsThePvcIsItsOwnerPod(String kind, boolean isController, String uid) {
    String json =
        """
        {"metadata": {"ownerReferences": [{"kind": "%s", "controller": %s, "uid": "p1"}]}}
        """;
    assertThat(Claim.parse(json.formatted(kind, isController)).ownerPodUid()).isEqualTo(uid);
  }

  /** The PVC was created at {@link #TIME}. */
  @ParameterizedTest
  @CsvSource({
    // label, since, may be copied
    "velero.io/restore-name, 2025-12-31T23:59:59Z, true",
    "velero.io/restore-name, 2026-01-01T00:00:00Z, false",
    "velero.io/restore-name,                     , true",
    "app,                    2025-12-31T23:59:59Z, false"
  })
  void onlyARestoredStatusMustBeNoOlderThanThePvc(
      String label, Instant since, boolean mayBeCopied) {
    var slow =
        new VolumeHealthStatus(List.of(new VolumeHealthCondition(DEGRADED, "Slow", "m")), since);
    Claim claim =
        Claim.parse(
            """
            {"metadata": {"creationTimestamp": "%s", "labels": {"%s": "x"}},
             "status": {"healthStatus": %s}}
            """
                .formatted(TIME, label, slow.toJson()));
    assertThat(claim.mayHaveCopiedHealth()).isEqualTo(mayBeCopied);
  }

  @Test
  void aHealthyAnnotationDoesNotHideAnUnreadableStatus() {
    String claim =
        """
        {'metadata': {'annotations': {'volumehealth.storage.kubernetes.io/health': 'accessible'}},
         'status': {'healthStatus': 5}}\
        """;

    assertThat(Claim.fromTree(tree(claim)).health().state()).isEqualTo(HealthState.UNKNOWN);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        // phase | stored health | state | reasons | stored state
        "Lost    | null | UNKNOWN      | [ClaimLost] | NOT_REPORTED",
        "Lost    | {}   | UNKNOWN      | [ClaimLost] | NOT_REPORTED",
        "Bound   | null | NOT_REPORTED | []          | NOT_REPORTED",
        "Pending | null | NOT_REPORTED | []          | NOT_REPORTED",
        "Lost | {'healthConditions': [{'status': 'Healthy'}]} | UNKNOWN | [ClaimLost] | REPORTED_HEALTHY",
        "Lost | {'healthConditions': [{'status': 'DataLoss', 'reason': 'Gone'}]} | UNHEALTHY | [Gone] | UNHEALTHY"
      })
  void aLostPvcIsNeverHealthy(
      String phase, String stored, HealthState state, String reasons, HealthState storedState) {
    Claim claim =
        Claim.fromTree(
            tree("{'status': {'phase': '%s', 'healthStatus': %s}}".formatted(phase, stored)));

    assertThat(claim.health().state()).isEqualTo(state);
    assertThat(claim.health().conditions().stream().map(VolumeHealthCondition::reason).toList())
        .hasToString(reasons);
    assertThat(claim.healthIn(HealthPlace.STATUS).state()).isEqualTo(storedState);
    assertThat(claim.problems()).isEmpty();
  }

  /** A writer that took this health for stored would try to remove it again and again. */
  @Test
  void theUnknownHealthOfALostPvcIsStoredNowhere() {
    Claim claim = Claim.fromTree(tree("{'status': {'phase': 'Lost'}}"));

    assertThat(claim.place()).isEqualTo(HealthPlace.NONE);
    assertThat(claim.healthByPlace()).isEmpty();
  }
}
