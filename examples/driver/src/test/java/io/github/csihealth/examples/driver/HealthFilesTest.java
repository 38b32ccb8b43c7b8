package io.github.csihealth.examples.driver;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The driver reports the conditions in a volume's {@code health} file. */
class HealthFilesTest {
  private static final String LINE = "DEGRADED ReplicaDown 1 of 3 is down\n";
  private static final VolumeHealthReport REPLICA_DOWN =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "ReplicaDown", "1 of 3 is down"));

  @AutoClose private FolderDriverFixture fixture;
  private HealthPoller poller;

  @BeforeEach
  void start(@TempDir Path temp) throws IOException {
    fixture = new FolderDriverFixture(temp);
    poller = HealthPoller.on(fixture.channel());
  }

  @Test
  void aLineInTheHealthFileIsACondition() throws IOException {
    Path file = writeHealth("vol-1", LINE);
    assertThat(poller.poll(/* volumes= */ List.of(), /* unhealthy= */ List.of()))
        .isEqualTo(Map.of("vol-1", REPLICA_DOWN));

    Files.delete(file);
    assertThat(poller.poll(/* volumes= */ List.of(), /* unhealthy= */ List.of("vol-1")))
        .isEqualTo(Map.of("vol-1", VolumeHealthReport.HEALTHY));
  }

  @Test
  void aMalformedFileIsNoRecoveryAndHidesNoOtherVolume() throws IOException {
    Path file = writeHealth("vol-1", LINE);
    assertThat(poller.poll(/* volumes= */ List.of(), /* unhealthy= */ List.of()))
        .isEqualTo(Map.of("vol-1", REPLICA_DOWN));

    writeHealth("vol-1", "ReplicaDown");
    Path otherFile = writeHealth("vol-2", LINE);
    assertThat(poller.poll(/* volumes= */ List.of(), /* unhealthy= */ List.of("vol-1")))
        .isEqualTo(Map.of("vol-1", VolumeHealthReport.UNKNOWN, "vol-2", REPLICA_DOWN));

    Files.delete(file);
    Files.delete(otherFile);
    assertThat(poller.poll(/* volumes= */ List.of(), /* unhealthy= */ List.of("vol-1")))
        .isEqualTo(
            Map.of("vol-1", VolumeHealthReport.HEALTHY, "vol-2", VolumeHealthReport.HEALTHY));
  }

  private Path writeHealth(String volumeId, String text) throws IOException {
    Path volume = Files.createDirectories(fixture.volumes().resolve(volumeId));
    return Files.writeString(volume.resolve("health"), text);
  }
}
