package io.github.csihealth.testkit.apiserver.writes;

import static io.github.csihealth.testkit.apiserver.Rest.APPLY;
import static io.github.csihealth.testkit.apiserver.Rest.CLAIMS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Server-side apply by field managers such as "one" and "two". */
class ServerSideApplyTest {
  private static final String EARLIER = "2026-11-29T10:00:00Z";
  private static final String LATER = "2026-11-29T11:00:00Z";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  @BeforeEach
  void createObjects() {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");
  }

  @Test
  void managersWithDifferentConditionsShareTheList() {
    apply("one", EARLIER, condition("Degraded", "A"));
    Rest.Answer answer = apply("two", EARLIER, condition("Degraded", "B"));

    assertThat(answer.code()).isEqualTo(200);
    assertThat(reasons(answer)).containsExactly("A", "B");
  }

  /** A real server would answer 409. The fake never conflicts, as if {@code force} were set. */
  @Test
  void theLatestValueOfAFieldWins() {
    apply("one", EARLIER, condition("Degraded", "A"));
    Rest.Answer answer = apply("two", LATER, condition("Degraded", "A"));

    assertThat(answer.code()).isEqualTo(200);
    assertThat(answer.json().at("/status/healthStatus/lastTransitionTime").asText())
        .isEqualTo(LATER);
  }

  @Test
  void twoConditionsWithOneKeyAreRefused() {
    Rest.Answer answer =
        apply("one", EARLIER, condition("Degraded", "A") + "," + condition("Degraded", "A"));

    assertThat(answer.code()).isEqualTo(400);
    assertThat(answer.json().path("message").asText()).contains("same key");
  }

  @Test
  void whatAManagerNoLongerAppliesIsRemovedUnlessOthersOwnIt() {
    apply("one", EARLIER, condition("Degraded", "A") + "," + condition("Inaccessible", "S"));
    apply("two", EARLIER, condition("Inaccessible", "S"));

    Rest.Answer answer = apply("one", EARLIER, condition("DataLoss", "L"));

    assertThat(reasons(answer)).containsExactly("S", "L");
  }

  @Test
  void leavingEverythingOutReleasesIt() {
    apply("one", EARLIER, condition("Degraded", "A"));
    Rest.Answer answer = applyStatus("one", "{}");

    assertThat(answer.json().at("/status").has("healthStatus")).isFalse();
    assertThat(answer.json().at("/status/phase").asText()).isEqualTo("Bound");
  }

  @Test
  void applyingTheSameAgainChangesNothing() {
    Rest.Answer first = apply("one", EARLIER, condition("Degraded", "A"));
    Rest.Answer second = apply("one", EARLIER, condition("Degraded", "A"));

    assertThat(second.text()).isEqualTo(first.text());
  }

  @Test
  void ownershipIsRecordedInManagedFields() {
    JsonNode entry =
        apply("one", EARLIER, condition("Degraded", "A")).json().at("/metadata/managedFields/0");

    assertThat(entry.path("manager").asText()).isEqualTo("one");
    assertThat(entry.path("operation").asText()).isEqualTo("Apply");
    assertThat(entry.path("subresource").asText()).isEqualTo("status");
    assertThat(entry.path("fieldsV1").toString())
        .isEqualTo(
            "{\"f:status\":{\"f:healthStatus\":{\"f:healthConditions\":{"
                + "\"k:{\\\"reason\\\":\\\"A\\\",\\\"status\\\":\\\"Degraded\\\"}\":"
                + "{}},\"f:lastTransitionTime\":{}}}}");
  }

  @Test
  void onePodVolumeAppliedAfterAnotherByOneManagerPrunesTheFirst() {
    server.create(
        """
        {"kind": "Pod", "metadata": {"name": "p", "namespace": "shop"},
         "spec": {"volumes": [{"name": "data"}, {"name": "logs"}]}}
        """);

    applyPodVolume("kubelet", "data");
    Rest.Answer bySameManager = applyPodVolume("kubelet", "logs");
    Rest.Answer byOtherManager = applyPodVolume("monitor", "data");

    assertThat(bySameManager.json().at("/status/volumeHealth")).hasSize(1);
    assertThat(byOtherManager.json().at("/status/volumeHealth")).hasSize(2);
  }

  private Rest.Answer applyPodVolume(String manager, String volume) {
    return rest.patch(
        "/api/v1/namespaces/shop/pods/p/status?fieldManager=" + manager,
        APPLY,
        """
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"},
         "status": {"volumeHealth": [{"name": "%s", "healthConditions": [
           {"status": "Degraded", "reason": "A"}]}]}}
        """
            .formatted(volume));
  }

  @Test
  void managersShareFinalizersAndOwnerReferences() {
    AppliedMetadata.assertIsMerged(rest);
  }

  @Test
  void fieldManagerIsRequired() {
    Rest.Answer answer = rest.patch(CLAIMS + "/data/status", APPLY, "{}");

    assertThat(answer.code()).isEqualTo(422);
    assertThat(answer.json().path("message").asText()).contains("fieldManager");
  }

  @Test
  void otherUidAndOldVersionAreRefused() {
    assertThat(applyWithMetadata("\"uid\": \"other\"").code()).isEqualTo(422);
    assertThat(applyWithMetadata("\"resourceVersion\": \"99\"").code()).isEqualTo(409);
  }

  private Rest.Answer applyWithMetadata(String metadata) {
    return rest.patch(
        CLAIMS + "/data/status?fieldManager=one",
        APPLY,
        """
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
         "metadata": {"name": "data", %s}, "status": {"healthStatus": {}}}
        """
            .formatted(metadata));
  }

  @Test
  void missingObjectIsCreatedByApplyingIt() {
    Rest.Answer answer =
        rest.patch(
            CLAIMS + "/fresh?fieldManager=one",
            APPLY,
            """
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "fresh"},
             "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
             "status": {"phase": "Bound"}}
            """);

    assertThat(answer.code()).isEqualTo(201);
    assertThat(answer.json().at("/status/phase").asText()).isEqualTo("Pending");
  }

  private Rest.Answer apply(String manager, String time, String conditions) {
    return applyStatus(
        manager,
        "{\"healthStatus\": {\"healthConditions\": [%s], \"lastTransitionTime\": \"%s\"}}"
            .formatted(conditions, time));
  }

  private Rest.Answer applyStatus(String manager, String status) {
    return rest.patch(
        CLAIMS + "/data/status?fieldManager=" + manager,
        APPLY,
        """
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"},
         "status": %s}
        """
            .formatted(status));
  }

  private static String condition(String status, String reason) {
    return "{\"status\": \"%s\", \"reason\": \"%s\"}".formatted(status, reason);
  }

  private static List<String> reasons(Rest.Answer answer) {
    return answer.json().at("/status/healthStatus/healthConditions").findValuesAsText("reason");
  }
}
