package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;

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
            new Pod.Volume("data", "orders", false, ""),
            new Pod.Volume("cache", "db-cache", true, ""),
            new Pod.Volume("keys", "", false, "vault.example.com"));
  }

  @ParameterizedTest
  @CsvSource({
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
    String json =
        """
        {"spec": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data-db-0"}}]},
         "status": {"volumeHealth": [%s]}}""";
    String lost = "{\"name\": %s, \"healthConditions\": [{\"status\": \"DataLoss\"}]}";

    assertThat(Pod.parse(json.formatted("")).volumeHealthOf("data"))
        .isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(Pod.parse(json.formatted("")).volumeHealthOf("data-db-0").state())
        .isEqualTo(HealthState.UNKNOWN);
    assertThat(Pod.parse(json.formatted(lost.formatted("\"data\""))).volumeHealthOf("data").state())
        .isEqualTo(HealthState.UNHEALTHY);
    assertThat(Pod.parse(json.formatted(lost.formatted("5"))).volumeHealthOf("data").state())
        .isEqualTo(HealthState.UNKNOWN);
  }
}
