package io.github.csihealth.examples.monitor.node.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.csi.mount.VolumeAccess;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a pod's spec and status say about its mounts. */
class PodMountsTest {

  /**
   * No container uses the volume any more, so the pod does not need the READ_WRITE of its PVC. If
   * the completed container could write, the mount options decide, which AS_MOUNTED stands for.
   */
  @ParameterizedTest
  @CsvSource({
    // its mount was readOnly, access that the pod needs
    "true,                     READ_ONLY",
    "false,                    AS_MOUNTED"
  })
  void aVolumeThatOnlyACompletedContainerReadIsReadOnly(boolean isReadOnly, VolumeAccess expected)
      throws IOException {
    String json =
        """
        {"spec": {"initContainers": [{"name": "copy", "volumeMounts": [{"name": "v", "readOnly": %s}]}]},
         "status": {"initContainerStatuses": [{"name": "copy", "state": {"terminated": {"exitCode": 0}}}]}}
        """
            .formatted(isReadOnly);
    assertThat(
            PodMounts.of(new JsonMapper().readTree(json))
                .accessTo("v", /* claimAccess= */ VolumeAccess.READ_WRITE))
        .isEqualTo(expected);
  }

  /** A guest is a VM, and hides its processes from the host. By its name, "nvidia" uses none. */
  @ParameterizedTest
  @CsvSource({
    // RuntimeClass, has hidden processes, may run in a guest
    "nvidia,         true,                 true",
    "nvidia,         false,                false",
    "'',             true,                 false"
  })
  void hiddenProcessesMeanAGuestOnlyIfThePodHasARuntimeClass(
      String runtimeClass, boolean hasHiddenProcesses, boolean mayRunInAGuest) throws IOException {
    String pod = "{\"spec\": {\"runtimeClassName\": \"" + runtimeClass + "\"}}";
    assertThat(PodMounts.of(new JsonMapper().readTree(pod)).mayRunInAGuest(hasHiddenProcesses))
        .isEqualTo(mayRunInAGuest);
  }
}
