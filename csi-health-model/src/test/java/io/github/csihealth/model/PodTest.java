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
}
