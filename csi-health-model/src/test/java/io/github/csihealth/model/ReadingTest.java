package io.github.csihealth.model;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReadingTest {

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
        .isEqualTo(new Claim("shop", "data", "u1", "7", "pv-1", true, health, List.of()));
  }

  @Test
  void aClaimWithoutHealthHasNone() {
    for (Claim claim : List.of(Claim.parse("{}"), health("null"), health("{}"))) {
      assertThat(claim.health()).isSameAs(VolumeHealthStatus.ABSENT);
      assertThat(claim.problems()).isEmpty();
    }
    assertThat(health("{\"lastTransitionTime\": \"2026-01-01T00:00:00Z\"}").health())
        .isEqualTo(new VolumeHealthStatus(List.of(), TIME));
  }

  @Test
  void aPvcBuiltWithoutHealthHasNoPlaceForIt() {
    assertThat(claim("u1", "pv-1", "Bound").place()).isEqualTo(HealthPlace.NONE);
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

  @Test
  void bothShapesOfAPodAreRead() {
    String health =
        """
        "lastTransitionTime": "2026-01-01T00:00:00Z",
        "healthConditions": [{"status": "Degraded", "reason": "Slow"}]
        """;
    String v137 =
        "{\"status\": {\"volumeHealth\": [{\"name\": \"data\", %s}, {\"name\": \"logs\"}]}}";
    String proposed =
        "{\"status\": {\"volumeStatuses\": [{\"name\": \"data\", \"healthStatus\": {%s}},"
            + " {\"name\": \"new\"}]}}";
    var degraded =
        new VolumeHealthStatus(List.of(new VolumeHealthCondition(DEGRADED, "Slow", "")), TIME);
    assertThat(Pod.parse(v137.formatted(health)).volumeHealth())
        .containsOnlyKeys("data", "logs")
        .containsEntry("data", degraded)
        .containsEntry("logs", VolumeHealthStatus.ABSENT);
    assertThat(Pod.parse(proposed.formatted(health)).volumeHealth())
        .containsOnlyKeys("data")
        .containsEntry("data", degraded);
  }

  @Test
  void aCsiNodeIsRead() {
    CsiNode node =
        CsiNode.parse(
            """
            {"metadata": {"name": "node-1"},
             "spec": {"drivers": [{"name": "a.example.com"}, {"name": "b.example.com"}]},
             "status": {"storageHealth": [{"name": "a.example.com", "healthConditions": [
               {"status": "StorageDegraded", "reason": "Slow", "message": "m",
                "accessMode": "ReadWriteMany", "volumeMode": "Block",
                "lastTransitionTime": "2026-01-01T00:00:00Z"}]}]}}
            """);
    var condition =
        new StorageHealthCondition(
            StorageHealthStatusType.STORAGE_DEGRADED,
            "Slow",
            "m",
            AccessMode.READ_WRITE_MANY,
            VolumeMode.BLOCK,
            TIME);
    assertThat(node.name()).isEqualTo("node-1");
    assertThat(node.drivers()).containsExactly("a.example.com", "b.example.com");
    assertThat(node.storageHealth())
        .containsOnlyKeys("a.example.com")
        .containsValue(new StorageHealthStatus(List.of(condition)));
    assertThat(node.problems()).isEmpty();
  }

  @Test
  void healthWithoutADriverNameHidesNoFaultAndMakesHealthyDriversUnknown() {
    CsiNode node =
        CsiNode.parse(
            """
            {"spec": {"drivers": [{"name": "a"}, {"name": "b"}]},
             "status": {"storageHealth": [
               {"name": "a", "healthConditions": [{"status": "StorageDegraded"}]},
               {"name": "b", "healthConditions": [{"status": "StorageHealthy"}]},
               {"healthConditions": [{"status": "StorageUnreachable"}]}]}}
            """);
    assertThat(node.storageHealth().get("a").state()).isEqualTo(HealthState.UNHEALTHY);
    assertThat(node.storageHealth().get("b").state()).isEqualTo(HealthState.UNKNOWN);
  }

  @Test
  void aPersistentVolumeIsRead() {
    PersistentVolume volume = volume("u1", "Bound", "");
    assertThat(volume)
        .isEqualTo(
            new PersistentVolume(
                "pv-1",
                "disk.example.com",
                "vol-1",
                "u1",
                true,
                Set.of(AccessMode.READ_WRITE_ONCE),
                VolumeMode.FILESYSTEM));
    assertThat(PersistentVolume.parse("{\"spec\": {\"volumeMode\": \"Block\"}}").volumeMode())
        .isEqualTo(VolumeMode.BLOCK);
  }

  @Test
  void volumeAndClaimMustBothNameEachOther() {
    Claim claim = claim("u1", "pv-1", "Bound");
    PersistentVolume volume = volume("u1", "Bound", "");
    assertThat(volume.isBoundTo(claim)).isTrue();
    assertThat(volume.isBoundTo(claim("u2", "pv-1", "Bound"))).isFalse();
    assertThat(volume.isBoundTo(claim("u1", "pv-2", "Bound"))).isFalse();
    assertThat(volume.isBoundTo(claim("u1", "pv-1", "Lost"))).isFalse();
    assertThat(volume("u1", "Released", "").isBoundTo(claim)).isFalse();
    assertThat(volume("", "Bound", "").isBoundTo(claim("", "pv-1", "Bound"))).isFalse();
    assertThat(
            volume("u1", "Bound", "\"deletionTimestamp\": \"2026-01-01T00:00:00Z\",")
                .isBoundTo(claim))
        .isTrue();
  }

  private static Claim claim(String uid, String volume, String phase) {
    return new Claim(
        "shop",
        "data",
        uid,
        "7",
        volume,
        phase.equals("Bound"),
        VolumeHealthStatus.ABSENT,
        List.of());
  }

  private static PersistentVolume volume(String claimUid, String phase, String metadata) {
    return PersistentVolume.parse(
        """
        {"metadata": {%s "name": "pv-1"},
         "spec": {"csi": {"driver": "disk.example.com", "volumeHandle": "vol-1"},
                  "claimRef": {"uid": "%s"}, "accessModes": ["ReadWriteOnce"]},
         "status": {"phase": "%s"}}
        """
            .formatted(metadata, claimUid, phase));
  }

  @Test
  void theConditionHealthyMeansHealthy() {
    Claim claim =
        health(
            "{\"healthConditions\": [{\"status\": \"Healthy\", \"reason\": \"VolumeHealthy\"}]}");
    assertThat(claim.health().conditions()).isEmpty();
    assertThat(claim.problems()).isEmpty();
    assertThat(storageConditions("StorageHealthy")).isEmpty();
  }

  @Test
  void anUnknownStatusIsNotHealthy() {
    assertThat(
            health("{\"healthConditions\": [{\"status\": \"Unknown\", \"reason\": \"New\"}]}")
                .health())
        .satisfies(health -> assertThat(health.toJson()).contains("\"status\":\"Unknown\""))
        .extracting(VolumeHealthStatus::conditions)
        .isEqualTo(List.of(new VolumeHealthCondition(UNKNOWN, "New", "")));
    for (String status : List.of("Unknown", "StorageUnknown", "StorageHealthUnknown")) {
      assertThat(storageConditions(status))
          .singleElement()
          .matches(condition -> condition.status() == StorageHealthStatusType.UNKNOWN);
    }
    assertThat(health("{\"healthConditions\": 5}").health().conditions()).hasSize(1);
  }

  private static List<StorageHealthCondition> storageConditions(String status) {
    String json =
        "{\"status\": {\"storageHealth\": [{\"name\": \"d\", \"healthConditions\": [{\"status\":"
            + " \"%s\"}]}]}}";
    return CsiNode.parse(json.formatted(status)).storageHealth().get("d").conditions();
  }

  @Test
  void theListOfConditionsIsAlsoReadByItsNameInTheDrafts() {
    Claim claim = health("{\"conditions\": [{\"status\": \"Degraded\", \"reason\": \"Slow\"}]}");
    assertThat(claim.health().conditions())
        .containsExactly(new VolumeHealthCondition(DEGRADED, "Slow", ""));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-01-01T00:00:00Z",
        "2026-01-01T00:00:00+00:00",
        "2026-01-01T00:00:00.1Z",
        "2026-01-01T00:00:00.123456789Z",
        "2026-01-01T05:30:00+05:30"
      })
  void timesAreReadInWholeSecondsOfUtc(String time) {
    VolumeHealthStatus health = health("{\"lastTransitionTime\": \"" + time + "\"}").health();
    assertThat(health).isEqualTo(new VolumeHealthStatus(List.of(), TIME));
    assertThat(health.toJson()).isEqualTo("{\"lastTransitionTime\":\"2026-01-01T00:00:00Z\"}");
  }

  @Test
  void everyFieldOfATimeIsRead() {
    assertThat(
            health("{\"lastTransitionTime\": \"2028-02-29T23:45:16Z\"}")
                .health()
                .lastTransitionTime())
        .isEqualTo("2028-02-29T23:45:16Z");
  }

  @Test
  void theZeroTimeOfGoIsNoTime() {
    assertThat(health("{\"lastTransitionTime\": \"0001-01-01T00:00:00Z\"}").health())
        .isSameAs(VolumeHealthStatus.ABSENT);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{'lastTransitionTime': '2026-01-01 00:00:00Z'} | lastTransitionTime: \"2026-01-01"
            + " 00:00:00Z\" is not an RFC 3339 time",
        "{'lastTransitionTime': '2026-02-29T00:00:00Z'} | lastTransitionTime:"
            + " \"2026-02-29T00:00:00Z\" is not an RFC 3339 time",
        "{'lastTransitionTime': 5}                      | lastTransitionTime: not a string",
        "{'healthConditions': 5}                        | healthConditions: not a list",
        "{'healthConditions': [{'status': 'Odd'}]}      | healthConditions[0].status: unknown value"
            + " \"Odd\"",
        "{'healthConditions': [{}, 5]}                  | healthConditions[1]: not an object",
        "5                                              | not an object"
      })
  void whatIsNotUnderstoodIsAProblemWithItsPath(String json, String problem) {
    Claim claim = health(json.replace('\'', '"'));
    assertThat(claim.problems().get(0).replace("healthStatus: ", "healthStatus."))
        .isEqualTo("status.healthStatus." + problem);
  }

  @Test
  void aMalformedConditionIsOneProblem() {
    assertThat(health("{\"healthConditions\": [5]}").problems())
        .containsExactly("status.healthStatus.healthConditions[0]: not an object");
  }

  private static Claim health(String json) {
    return Claim.parse("{\"status\": {\"healthStatus\": " + json + "}}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " ", "{", "{}}", "{\"a\":\n oops}", "\u0000"})
  void textThatIsNoJsonIsRefused(String text) {
    assertThatThrownBy(() -> Claim.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("not JSON: ");
  }

  @Test
  void theErrorSaysWhereTheTextIsNoJson() {
    assertThatThrownBy(() -> Claim.parse("{\"a\":\n oops}")).hasMessageContaining("line 2, column");
  }

  @Property
  void readingNeverFails(@ForAll("values") String value) {
    String json =
        """
        {"metadata": %1$s, "spec": %1$s, "status": {"healthStatus": %1$s, "volumeHealth": %1$s,
         "volumeStatuses": %1$s, "storageHealth": %1$s}}
        """
            .formatted(value);
    Claim claim = Claim.parse(json);
    assertThat(health(claim.health().toJson()).health()).isEqualTo(claim.health());
    Pod.parse(json)
        .volumeHealth()
        .forEach((name, health) -> assertThat(health.toJson(name)).isNotEmpty());
    CsiNode.parse(json)
        .storageHealth()
        .forEach((name, health) -> assertThat(health.toJson(name)).isNotEmpty());
    assertThat(PersistentVolume.parse(json).isBoundTo(claim)).isFalse();
    assertThat(Claim.parse(value)).isNotNull();
    assertThat(Claim.parseList(value)).isNotNull();
    assertThat(Claim.parseList("{\"kind\": \"List\", \"items\": [" + value + "]}")).isNotNull();
  }

  /** JSON in which the names are right, and the values are anything. */
  @Provide
  Arbitrary<String> values() {
    return value(4);
  }

  private static Arbitrary<String> value(int depth) {
    Arbitrary<String> scalar =
        Arbitraries.of(
                "null",
                "true",
                "1e400",
                "\"\"",
                "\"2026-01-01T00:00:00+01:00\"",
                "\"Degraded\"",
                "\"\\ud83d\"",
                "\"A\"")
            .edgeCases(config -> config.none());
    if (depth == 0) {
      return scalar;
    }
    Arbitrary<String> name =
        Arbitraries.of(
            ("name uid status reason message healthStatus healthConditions lastTransitionTime"
                    + " accessMode accessModes volumeMode csi claimRef drivers")
                .split(" "));
    Arbitrary<String> value = Arbitraries.lazy(() -> value(depth - 1));
    Arbitrary<String> member = Combinators.combine(name, value).as("\"%s\":%s"::formatted);
    return Arbitraries.oneOf(
        scalar,
        value.list().ofMaxSize(3).map(items -> "[" + String.join(",", items) + "]"),
        member.list().ofMaxSize(6).map(members -> "{" + String.join(",", members) + "}"),
        member.list().ofMaxSize(6).map(members -> "{" + String.join(",", members) + "}"));
  }

  @Test
  void aLookupIsHealthyOnlyForADriverOfTheNode() {
    CsiNode node =
        CsiNode.fromTree(
            JsonText.read(
                """
        {"spec": {"drivers": [{"name": "disk"}]},
         "status": {"storageHealth": [{"name": "nfs", "healthConditions": [{"status": "StorageDegraded"}]}]}}"""));

    assertThat(node.storageHealthOf("disk")).isEqualTo(StorageHealthStatus.ABSENT);
    assertThat(node.storageHealthOf("nfs").state()).isEqualTo(HealthState.UNHEALTHY);
    assertThat(node.storageHealthOf("dsik").state()).isEqualTo(HealthState.UNKNOWN);
  }
}
