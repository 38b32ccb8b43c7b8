package io.github.csihealth.examples.monitor.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.mount.MountEntry;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.examples.monitor.node.containers.HostMounts;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The volume of a pod that is terminating. */
class TerminatingVolumesTest {
  private static final Instant GRACE_PERIOD_END = Instant.parse("2026-03-01T10:00:00Z");
  private static final String POD =
      """
      {"metadata": {"uid": "1", "deletionTimestamp": "2026-03-01T10:00:00Z"},
       "spec": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]}}
      """;

  private Path kubelet;
  private NodeVolume volume;

  @BeforeEach
  void createVolume(@TempDir Path folder) throws IOException {
    kubelet = folder.toRealPath();
    volume = NodeVolumes.of(POD, "disk", kubelet.resolve("mount"), kubelet).get(0);
  }

  @Test
  void aVolumeIsMountedOnlyIfTheHostHasAMountOnItsPath() throws IOException {
    assertThat(TerminatingVolumes.isMounted(volume, hostWithMountOn(volume.path().toString())))
        .isTrue();
    assertThat(TerminatingVolumes.isMounted(volume, hostWithMountOn("/"))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    // was hung, seconds after the grace period, reasons
    "true,       60,                             [MountHung]",
    "true,       301,                            '[MountHung, UnmountStuck]'",
    "false,      299,                            []",
    "false,      301,                            [UnmountStuck]"
  })
  void aFaultStaysAndTheUnmountIsStuckAfterFiveMinutes(
      boolean wasHung, int seconds, String reasons) {
    var hung = new VolumeHealthStatus(MountFault.HUNG.report("").faults(), GRACE_PERIOD_END);
    VolumeHealthStatus known = wasHung ? hung : VolumeHealthStatus.ABSENT;

    var faults = TerminatingVolumes.faultsOf(volume, known, GRACE_PERIOD_END.plusSeconds(seconds));

    assertThat(faults.faults().stream().map(VolumeHealthCondition::reason).toList())
        .hasToString(reasons);
  }

  private HostMounts hostWithMountOn(String point) throws IOException {
    var mount = new MountEntry(point, "0:50", "fuse", "/", /* isReadOnly= */ false);
    return new HostMounts(List.of(mount), kubelet);
  }
}
