package io.github.csihealth.model;

import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PodStorageHealthTest {
  private static final Instant TIME = Instant.parse("2026-03-01T10:00:00Z");
  private static final String PVC = "'persistentVolumeClaim': {'claimName': 'db-data'}";
  private static final VolumeHealthStatus NONE = VolumeHealthStatus.ABSENT;
  private static final VolumeHealthStatus SLOW =
      NONE.with(new VolumeHealthCondition(DEGRADED, "Slow", "")).since(TIME);
  private static final List<PersistentVolume> VOLUMES =
      List.of(
          new PersistentVolume(
              "pv",
              "d",
              "h",
              "c1",
              true,
              Set.of(AccessMode.READ_WRITE_ONCE),
              VolumeMode.FILESYSTEM));

  private static Pod pod(String source, VolumeHealthStatus health) {
    return Pod.parse(
        """
        {"metadata": {"namespace": "shop", "name": "db", "uid": "p1"},
         "spec": {"nodeName": "n", "volumes": [{"name": "data", %s}, {"name": "tmp", "emptyDir": {}}]},
         "status": {"volumeStatuses": [%s]}}
        """
            .formatted(source.replace('\'', '"'), health.toJson("data", V1_38)));
  }

  private static List<Claim> claim(String namespace, String owner, VolumeHealthStatus health) {
    return Claim.parseList(
        """
        {"metadata": {"namespace": "%s", "name": "db-data", "uid": "c1",
           "ownerReferences": [{"kind": "Pod", "uid": "%s", "controller": true}]},
         "spec": {"volumeName": "pv"}, "status": {"phase": "Bound", "healthStatus": %s}}
        """
            .formatted(namespace, owner, health.toJson()));
  }

  private static CsiNode node(String list, String field, String value) {
    return CsiNode.parse(
        """
        {"metadata": {"name": "n"}, "spec": {"%s": [{"name": "d"}]},
         "status": {"storageHealth": [{"name": "d", "healthConditions": [
           {"status": "StorageUnreachable", "reason": "NoRoute", "%s": "%s"}]}]}}
        """
            .formatted(list, field, value));
  }

  @Test
  void theThreeSourcesStayApartWithTheWorstFirst() {
    var storage =
        PodStorageHealth.of(
            pod(PVC, SLOW),
            claim("shop", "", SLOW.since(TIME.plusSeconds(1))),
            VOLUMES,
            node("drivers", "message", ""));
    assertThat(storage.findings())
        .map(Object::toString)
        .containsExactly(
            "volume data: StorageUnreachable/NoRoute (NODE_STORAGE)",
            "volume data: Degraded/Slow (NODE, since 2026-03-01T10:00:00Z)",
            "volume data: Degraded/Slow (CONTROLLER, since 2026-03-01T10:00:01Z)");
    assertThat(storage.has(INACCESSIBLE)).isTrue();
    assertThat(storage.findings().get(1).age(TIME.plusSeconds(60))).contains(Duration.ofMinutes(1));
  }

  @ParameterizedTest
  @CsvSource({
    "drivers, accessMode, ReadWriteOnce, UNHEALTHY",
    "drivers, accessMode, ReadWriteMany, NOT_REPORTED",
    "drivers, accessMode, Future, UNKNOWN",
    "drivers, volumeMode, Block, NOT_REPORTED",
    "driverRegistrations, volumeMode, Filesystem, UNHEALTHY",
    "deregistered, volumeMode, Filesystem, NOT_REPORTED"
  })
  void aBackendAffectsOnlyVolumesOfItsModes(
      String list, String field, String value, HealthState state) {
    for (String source : List.of(PVC, "'ephemeral': {}", "'csi': {'driver': 'd'}")) {
      assertThat(
              PodStorageHealth.of(
                      pod(source, NONE),
                      claim("shop", "p1", NONE),
                      VOLUMES,
                      node(list, field, value))
                  .state())
          .isEqualTo(state);
    }
  }

  @Test
  void whatIsMissingOrForeignIsUnknown() {
    assertThat(
            List.of(
                PodStorageHealth.of(pod(PVC, NONE), claim("bank", "", SLOW), VOLUMES, null),
                PodStorageHealth.of(
                    pod("'ephemeral': {}", NONE), claim("shop", "p0", SLOW), VOLUMES, null),
                PodStorageHealth.of(
                    pod(PVC, NONE),
                    claim("shop", "", NONE),
                    List.of(),
                    node("drivers", "message", "")),
                PodStorageHealth.of(
                    Pod.parse("{\"kind\": \"Status\"}"), List.of(), List.of(), null)))
        .allMatch(storage -> storage.state() == HealthState.UNKNOWN && !storage.isHealthy());
  }

  @Test
  void aHealthyPodSaysSinceWhen() {
    var storage =
        PodStorageHealth.of(
            pod(PVC, VolumeHealthStatus.reportedHealthy(TIME)),
            claim("shop", "", NONE),
            VOLUMES,
            null);
    assertThat(storage.state()).isEqualTo(HealthState.REPORTED_HEALTHY);
    assertThat(storage.since()).contains(TIME);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'metadata': {'name': 'n'}, 'spec': {'drivers': [{'name': 'd'}]}, 'status': 5}",
        "{'metadata': {'name': 'n'}, 'spec': {'drivers': [{'name': 'd'}]}, 'status': {'storageHealth': 'x'}}",
        "{'metadata': {'name': 'n'}, 'spec': {'drivers': [{'name': 'd'}]}, 'status': {'storageHealth': [7]}}",
        "{'metadata': {'name': 'n'}, 'spec': 5, 'status': {'storageHealth': [{'name': 'd', 'healthConditions': 5}]}}",
        "{'metadata': 5, 'spec': {'drivers': [{'name': 'd'}]}, 'status': {'storageHealth': {}}}",
        "{'kind': 'Status', 'code': 500}"
      })
  void aMalformedCsiNodeIsUnknown(String json) {
    CsiNode node = CsiNode.parse(json.replace('\'', '"'));
    assertThat(PodStorageHealth.of(pod(PVC, NONE), claim("shop", "", NONE), VOLUMES, node).state())
        .isEqualTo(HealthState.UNKNOWN);
    assertThat(
            PodStorageHealth.ofAll(
                List.of(pod(PVC, NONE)), claim("shop", "", NONE), VOLUMES, List.of(node)))
        .extracting(PodStorageHealth::state)
        .containsExactly(HealthState.UNKNOWN);
  }

  @Test
  void manyPodsGetWhatEachWouldGetAlone() {
    List<Pod> pods =
        List.of(pod(PVC, SLOW), pod("'persistentVolumeClaim': {'claimName': 'other'}", NONE));
    List<Claim> claims = List.of(claim("bank", "", NONE).get(0), claim("shop", "", SLOW).get(0));
    CsiNode node = node("drivers", "volumeMode", "Filesystem");
    assertThat(PodStorageHealth.ofAll(pods, claims, VOLUMES, List.of(node)))
        .isEqualTo(
            pods.stream().map(pod -> PodStorageHealth.of(pod, claims, VOLUMES, node)).toList())
        .first()
        .satisfies(health -> assertThat(health.findings()).hasSize(3));
    assertThat(node.storageHealth().get("d").conditions())
        .hasToString("[StorageUnreachable/NoRoute volumeMode=Filesystem]");
  }
}
