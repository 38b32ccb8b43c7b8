package io.github.csihealth.testkit.apiserver.writes;

import static io.github.csihealth.testkit.apiserver.Rest.CLAIMS;
import static io.github.csihealth.testkit.apiserver.Rest.MERGE;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.common.base.Strings;
import io.github.csihealth.testkit.apiserver.BoundClaim;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Writes to the status subresource, and how they differ from writes to the object. */
class StatusWriteTest {
  private static final String STATUS = CLAIMS + "/data/status";
  private static final String DEGRADED =
      """
      {"status": {"healthStatus": {
        "healthConditions": [{"status": "Degraded", "reason": "DiskSlow"}],
        "lastTransitionTime": "2026-11-29T10:00:00Z"}}}
      """;

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  private BoundClaim claim;

  @BeforeEach
  void createObjects() {
    claim = server.boundClaim("shop", "data", "disk.example.com", "vol-1");
  }

  @Test
  void uidOfAnotherObjectIsRefused() {
    Rest.Answer answer = rest.patch(STATUS, MERGE, "{\"metadata\": {\"uid\": \"other\"}}");

    assertThat(answer.code()).isEqualTo(422);
    assertThat(answer.causes()).containsExactly("FieldValueInvalid metadata.uid");
    assertThat(answer.json().path("message").asText())
        .contains("PersistentVolumeClaim \"data\" is invalid", "metadata.uid", "immutable");
  }

  @Test
  void ownUidIsAccepted() {
    String patch =
        "{\"metadata\": {\"uid\": \"%s\"}, \"status\": {\"phase\": \"Lost\"}}"
            .formatted(claim.claimUid());

    assertThat(rest.patch(STATUS, MERGE, patch).code()).isEqualTo(200);
  }

  @Test
  void oldResourceVersionConflictsEvenWhereNothingWouldChange() {
    rest.patch(STATUS, MERGE, DEGRADED);
    Rest.Answer late = rest.patch(STATUS, MERGE, "{\"metadata\": {\"resourceVersion\": \"1\"}}");

    assertThat(late.code()).isEqualTo(409);
    assertThat(late.json().path("reason").asText()).isEqualTo("Conflict");
    assertThat(late.json().at("/details/kind").asText()).isEqualTo("persistentvolumeclaims");
  }

  @Test
  void conflictComesBeforeValidation() {
    rest.patch(STATUS, MERGE, DEGRADED);

    Rest.Answer answer =
        rest.patch(
            STATUS,
            MERGE,
            """
            {"metadata": {"resourceVersion": "1"},
             "status": {"healthStatus": {"healthConditions": [{"status": "Nope"}]}}}
            """);

    assertThat(answer.code()).isEqualTo(409);
  }

  @Test
  void identicalPatchKeepsTheResourceVersion() {
    String first = rest.patch(STATUS, MERGE, DEGRADED).resourceVersion();
    String second = rest.patch(STATUS, MERGE, DEGRADED).resourceVersion();

    assertThat(second).isNotEmpty().isEqualTo(first);
  }

  @Test
  void identicalPatchByAnotherWriterKeepsTheResourceVersion() {
    String first = rest.patch(STATUS + "?fieldManager=a", MERGE, DEGRADED).resourceVersion();
    String second = rest.patch(STATUS + "?fieldManager=b", MERGE, DEGRADED).resourceVersion();

    assertThat(second).isNotEmpty().isEqualTo(first);
  }

  @Test
  void resourceVersionsGrowAcrossResources() {
    long claimVersion = Long.parseLong(rest.patch(STATUS, MERGE, DEGRADED).resourceVersion());
    Rest.Answer volume =
        rest.patch(
            "/api/v1/persistentvolumes/" + claim.volumeName() + "/status",
            MERGE,
            "{\"status\": {\"phase\": \"Released\"}}");

    assertThat(Long.parseLong(volume.resourceVersion())).isGreaterThan(claimVersion);
  }

  @Test
  void patchOfTheObjectIgnoresStatus() {
    String before = rest.get(CLAIMS + "/data").resourceVersion();

    Rest.Answer answer = rest.patch(CLAIMS + "/data", MERGE, DEGRADED);

    assertThat(answer.code()).isEqualTo(200);
    assertThat(answer.json().path("status").has("healthStatus")).isFalse();
    assertThat(answer.resourceVersion()).isEqualTo(before);
  }

  @Test
  void patchOfTheStatusIgnoresTheSpec() {
    Rest.Answer answer = rest.patch(STATUS, MERGE, "{\"spec\": {\"volumeName\": \"another\"}}");

    assertThat(answer.json().at("/spec/volumeName").asText()).isEqualTo(claim.volumeName());
  }

  // As observed on a real server; a CSINode is stricter.
  @Test
  void patchOfTheStatusOfAClaimChangesLabels() {
    Rest.Answer answer = rest.patch(STATUS, MERGE, "{\"metadata\": {\"labels\": {\"a\": \"b\"}}}");

    assertThat(answer.json().at("/metadata/labels/a").asText()).isEqualTo("b");
  }

  @Test
  void patchOfTheStatusOfACsiNodeChangesNoLabels() {
    server.create("{\"kind\": \"CSINode\", \"metadata\": {\"name\": \"n\"}}");

    Rest.Answer answer =
        rest.patch(
            "/apis/storage.k8s.io/v1/csinodes/n/status",
            MERGE,
            "{\"metadata\": {\"labels\": {\"a\": \"b\"}}}");

    assertThat(answer.code()).isEqualTo(200);
    assertThat(answer.json().at("/metadata").has("labels")).isFalse();
    assertThat(server.get("csinodes", "", "n").orElseThrow()).doesNotContain("\"labels\"");
  }

  @Test
  void theFieldConditionsFromTheKepIsDroppedSilently() {
    Rest.Answer answer =
        rest.patch(
            STATUS,
            MERGE,
            """
            {"status": {"healthStatus": {
              "conditions": [{"status": "Degraded", "reason": "A"}],
              "lastTransitionTime": "2026-11-29T10:00:00Z"}}}
            """);

    assertThat(answer.code()).isEqualTo(200);
    assertThat(answer.json().at("/status/healthStatus").toString())
        .isEqualTo("{\"lastTransitionTime\":\"2026-11-29T10:00:00Z\"}");
  }

  @Test
  void claimThatIsBeingDeletedTakesStatusPatches() {
    rest.patch(CLAIMS + "/data", MERGE, "{\"metadata\": {\"finalizers\": [\"example.com/x\"]}}");
    rest.delete(CLAIMS + "/data");

    Rest.Answer answer = rest.patch(STATUS, MERGE, DEGRADED);

    assertThat(answer.code()).isEqualTo(200);
    assertThat(answer.json().at("/metadata/deletionTimestamp").isTextual()).isTrue();
    assertThat(answer.json().at("/status/healthStatus/healthConditions")).hasSize(1);
  }

  @Test
  void aTestCannotAddAFinalizerToATerminatingObject() {
    rest.patch(CLAIMS + "/data", MERGE, "{\"metadata\": {\"finalizers\": [\"example.com/x\"]}}");
    rest.delete(CLAIMS + "/data");

    String late = "{\"metadata\": {\"finalizers\": [\"example.com/x\", \"example.com/y\"]}}";
    assertThatIllegalArgumentException()
        .isThrownBy(() -> server.patch("persistentvolumeclaims", "shop", "data", late))
        .withMessageContaining("no new finalizers");
  }

  @Test
  void givingUpTheLastFinalizerCompletesTheDeletion() {
    rest.patch(CLAIMS + "/data", MERGE, "{\"metadata\": {\"finalizers\": [\"example.com/x\"]}}");
    rest.delete(CLAIMS + "/data");

    rest.patch(CLAIMS + "/data", MERGE, "{\"metadata\": {\"finalizers\": null}}");

    assertThat(rest.get(CLAIMS + "/data").code()).isEqualTo(404);
  }

  @Test
  void missingClaimIsNotFound() {
    Rest.Answer answer = rest.patch(CLAIMS + "/none/status", MERGE, DEGRADED);

    assertThat(answer.code()).isEqualTo(404);
    assertThat(answer.json().toString())
        .isEqualTo(
            "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"metadata\":{},\"status\":\"Failure\","
                + "\"message\":\"persistentvolumeclaims \\\"none\\\" not found\","
                + "\"reason\":\"NotFound\",\"details\":{\"name\":\"none\","
                + "\"kind\":\"persistentvolumeclaims\"},\"code\":404}");
  }

  @Test
  void protobufIsAnUnsupportedMediaType() {
    String protobuf = "application/vnd.kubernetes.protobuf";

    assertThat(rest.send("POST", CLAIMS, protobuf, "k8s").code()).isEqualTo(415);
  }

  @Test
  void patchThatIsNoJsonIsABadRequest() {
    assertThat(rest.patch(STATUS, MERGE, "{").code()).isEqualTo(400);
    assertThat(rest.patch(STATUS, MERGE, "").code()).isEqualTo(400);
    assertThat(rest.patch(STATUS, MERGE, "[]").code()).isEqualTo(400);
    assertThat(rest.patch(STATUS, MERGE, "null").code()).isEqualTo(400);
  }

  @Test
  void largestLegalHealthIsAccepted() {
    String condition = "{\"status\": \"Inaccessible\", \"reason\": \"%s\", \"message\": \"%s\"}";
    String messageOf1024Bytes = "é".repeat(512);
    String conditions =
        IntStream.range(0, 16)
            .mapToObj(i -> Strings.padEnd("R" + i, 256, 'x'))
            .map(reasonOf256Bytes -> condition.formatted(reasonOf256Bytes, messageOf1024Bytes))
            .collect(joining(","));

    Rest.Answer answer =
        rest.patch(
            STATUS,
            MERGE,
            "{\"status\": {\"healthStatus\": {\"healthConditions\": [" + conditions + "]}}}");

    assertThat(answer.code()).isEqualTo(200);
  }

  @Test
  void aPutOfTheStatusNeedsTheCurrentResourceVersion() {
    String stale = rest.get(CLAIMS + "/data").text();
    rest.patch(STATUS, MERGE, DEGRADED);
    String fresh = rest.get(CLAIMS + "/data").text().replace("DiskSlow", "PathLost");

    assertThat(rest.put(STATUS, stale).code()).isEqualTo(409);
    assertThat(rest.put(STATUS, fresh).json().at("/status/healthStatus/healthConditions/0/reason"))
        .hasToString("\"PathLost\"");
  }

  @Test
  void aPutWithAnotherUidConflicts() {
    String ofAnotherObject =
        rest.get(CLAIMS + "/data").text().replace(claim.claimUid(), "another-uid");

    assertThat(rest.put(STATUS, ofAnotherObject).code()).isEqualTo(409);
  }

  @Test
  void anUnsupportedStatusIsAcceptedOnlyIfItsConditionIsAlreadyStored() {
    server.create(
        """
        {"kind": "PersistentVolumeClaim", "metadata": {"name": "newer", "namespace": "shop"},
         "status": {"healthStatus": {"healthConditions": [
           {"status": "MultipathLoss", "reason": "A"}]}}}
        """);

    Rest.Answer kept =
        rest.patch(
            CLAIMS + "/newer/status",
            MERGE,
            """
            {"status": {"healthStatus": {"healthConditions": [
              {"status": "MultipathLoss", "reason": "A", "message": "m"},
              {"status": "Degraded", "reason": "B"}]}}}
            """);
    Rest.Answer added =
        rest.patch(
            CLAIMS + "/newer/status",
            MERGE,
            """
            {"status": {"healthStatus": {"healthConditions": [
              {"status": "MultipathLoss", "reason": "C"}]}}}
            """);

    assertThat(kept.code()).isEqualTo(200);
    assertThat(added.causes())
        .containsExactly("FieldValueNotSupported status.healthStatus.healthConditions[0].status");
  }

  @Test
  void dryRunIsRefused() {
    assertThat(rest.patch(STATUS + "?dryRun=All", MERGE, DEGRADED).code()).isEqualTo(400);
    assertThat(server.get("persistentvolumeclaims", "shop", "data").orElseThrow())
        .doesNotContain("healthStatus");
  }

  @Test
  void aCsiNodeRejectsAPatchThatRemovesTheResourceVersion() {
    server.create("{\"kind\": \"CSINode\", \"metadata\": {\"name\": \"n\"}}");

    Rest.Answer answer =
        rest.patch(
            "/apis/storage.k8s.io/v1/csinodes/n/status",
            MERGE,
            "{\"metadata\": {\"resourceVersion\": null}}");

    assertThat(answer.code()).isEqualTo(422);
    assertThat(answer.causes()).containsExactly("FieldValueInvalid metadata.resourceVersion");
  }
}
