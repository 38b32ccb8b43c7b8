package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.embedded;
import static io.github.csihealth.model.TestJson.json;
import static io.github.csihealth.model.TestJson.tree;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PodTest {

  @Test
  void onlyVolumesThatCanHaveHealthAreListed() {
    Pod pod =
        Pod.parse(
            """
            {"metadata": {"name": "db"}, "spec": {"volumes": [
              {"name": "data", "persistentVolumeClaim": {"claimName": "orders"}},
              {"name": "tmp", "emptyDir": {}},
              {"name": "cache", "ephemeral": {}},
              {"name": "keys", "csi": {"driver": "vault.example.com"}}]}}
            """);
    assertThat(pod.volumes())
        .containsExactly(
            new Pod.Volume("data", "orders", /* isEphemeral= */ false, ""),
            new Pod.Volume("cache", "db-cache", /* isEphemeral= */ true, ""),
            new Pod.Volume("keys", "", /* isEphemeral= */ false, "vault.example.com"));
  }

  @ParameterizedTest
  @CsvSource({
    // phase, sandbox, init container id, are mounted
    "Running,   '',    '',             true",
    "Pending,   True,  '',             true",
    "Pending,   '',    containerd://1, true",
    "Pending,   '',    '',             false",
    "Pending,   False, containerd://1, false",
    "Succeeded, True,  containerd://1, false"
  })
  void volumesAreMountedFromTheSandboxOrAnInitContainerUntilThePodEnds(
      String phase, String sandbox, String initContainerId, boolean areMounted) {
    String json =
        """
        {"status": {"phase": "%s",
          "conditions": [{"type": "PodReadyToStartContainers", "status": "%s"}],
          "initContainerStatuses": [{"containerID": "%s"}]}}
        """
            .formatted(phase, sandbox, initContainerId);
    assertThat(Pod.hasMountedVolumes(JsonText.read(json))).isEqualTo(areMounted);
  }

  @Test
  void aLookupIsHealthyOnlyForAVolumeOfThePod() {
    String pod =
        """
        {'spec': {'volumes': [{'name': 'data', 'persistentVolumeClaim': {'claimName': 'data-db-0'}}]},
         'status': {'volumeHealth': [%s]}}\
        """;
    String lost = "'healthConditions': [{'status': 'DataLoss'}]";
    Pod noEntry = Pod.parse(json(pod.formatted("")));
    Pod failed = Pod.parse(json(pod.formatted("{'name': 'data', " + lost + "}")));
    Pod unreadableName = Pod.parse(json(pod.formatted("{'name': 5, " + lost + "}")));

    assertThat(noEntry.volumeHealthOf("data")).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(noEntry.volumeHealthOf("data-db-0").state()).isEqualTo(HealthState.UNKNOWN);
    assertThat(failed.volumeHealthOf("data").state()).isEqualTo(HealthState.UNHEALTHY);
    assertThat(unreadableName.volumeHealthOf("data").state()).isEqualTo(HealthState.UNKNOWN);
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
    String v138 =
        "{\"status\": {\"volumeStatuses\": [{\"name\": \"data\", \"healthStatus\": {%s}},"
            + " {\"name\": \"new\"}]}}";
    var degraded =
        new VolumeHealthStatus(
            List.of(new VolumeHealthCondition(DEGRADED, "Slow", "")),
            Instant.parse("2026-01-01T00:00:00Z"));
    assertThat(Pod.parse(v137.formatted(health)).volumeHealth())
        .containsOnlyKeys("data", "logs")
        .containsEntry("data", degraded)
        .containsEntry("logs", VolumeHealthStatus.ABSENT);
    assertThat(Pod.parse(v138.formatted(health)).volumeHealth())
        .containsOnlyKeys("data")
        .containsEntry("data", degraded);
  }

  @ParameterizedTest
  @CsvSource({
    // phase, deletion, sandbox, is running
    "Running, null, True, true",
    "Pending, null, True, false",
    "Succeeded, null, True, false",
    "Running, \"2026-01-01T00:00:00Z\", True, false",
    "Running, null, False, false"
  })
  void isRunningNeedsThePhaseRunningASandboxAndNoDeletion(
      String phase, String deletion, String sandbox, boolean isRunning) {
    String json =
        """
        {"metadata": {"deletionTimestamp": %s}, "status": {"phase": "%s", "conditions": [
          {"type": "Ready", "status": "False"}, {"type": "PodReadyToStartContainers", "status": "%s"}]}}
        """;
    assertThat(Pod.parse(json.formatted(deletion, phase, sandbox)).isRunning())
        .isEqualTo(isRunning);
  }

  @Test
  void anEntryWithoutANameHidesNoFaultOfAPodAndMakesItsOtherVolumesUnknown() {
    String fault = "'healthConditions': [{'status': 'DataLoss', 'reason': 'DiskFailed'}]";
    String entries = "[{'name': 5, %s}, {'name': 'b', %s}]".formatted(fault, fault);
    String annotation = embedded("{'podUid': 'u1', 'volumeHealth': %s}".formatted(entries));
    String text =
        """
        {'metadata': {'uid': 'u1', 'annotations': {'%s': %s}},
         'spec': {'volumes': [{'name': 'a', 'ephemeral': {}}, {'name': 'b', 'ephemeral': {}},
           {'name': 'c', 'ephemeral': {}}]},
         'status': {'volumeHealth': %s}}\
        """;
    Pod pod = Pod.fromTree(tree(text.formatted(PodHealthAnnotation.NAME, annotation, entries)));

    var expected = List.of(HealthState.UNKNOWN, HealthState.UNHEALTHY, HealthState.UNKNOWN);
    assertThat(List.of("a", "b", "c"))
        .map(pod::volumeHealthOf)
        .map(Health::state)
        .isEqualTo(expected);
    assertThat(List.of("a", "b", "c"))
        .map(pod.annotatedHealth()::get)
        .map(Health::state)
        .isEqualTo(expected);
  }
}
