package io.github.csihealth.examples.monitor.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.csi.mount.MountEntry;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.node.containers.HostMounts;
import io.github.csihealth.examples.monitor.node.discovery.KubeletDirectory;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TerminatingVolumesTest {
  private static final Instant DEADLINE = Instant.parse("2026-03-01T10:00:00Z");
  private static final String POD =
      """
      {"metadata": {"uid": "1", "deletionTimestamp": "2026-03-01T10:00:00Z"},
       "spec": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]}}
      """;

  @ParameterizedTest
  @CsvSource({
    "true, true, 60, [MountHung]",
    "true, true, 301, '[MountHung, UnmountStuck]'",
    "true, false, 299, []",
    "true, false, 301, [UnmountStuck]",
    "false, true, 301,"
  })
  void aFaultStaysWhileTheVolumeIsMounted(
      boolean isMounted, boolean wasHung, int seconds, String expected, @TempDir Path folder)
      throws IOException {
    Path kubelet = folder.toRealPath();
    String target = kubelet.resolve("mount").toString();
    Pod pod = Pod.parse(POD);
    var volume =
        new NodeVolume(
            pod,
            pod.volumes().get(0),
            PodMounts.of(new JsonMapper().readTree(POD)),
            new KubeletDirectory.Location(
                "disk", new NodeHealthPoller.Volume("v", target, ""), kubelet),
            VolumeAccess.READ_WRITE);
    var mount = new MountEntry(isMounted ? target : "/", "0:50", "fuse", "/", false);
    VolumeHealthStatus known =
        wasHung
            ? new VolumeHealthStatus(MountFault.HUNG.report("").conditions(), DEADLINE)
            : VolumeHealthStatus.ABSENT;

    var host = new HostMounts(List.of(mount), kubelet);
    assertThat(TerminatingVolumes.isMounted(volume, host)).isEqualTo(isMounted);
    if (isMounted) {
      var faults = TerminatingVolumes.faultsOf(volume, known, DEADLINE.plusSeconds(seconds));
      assertThat(faults.conditions().stream().map(VolumeHealthCondition::reason).toList())
          .hasToString(expected);
    }
  }
}
