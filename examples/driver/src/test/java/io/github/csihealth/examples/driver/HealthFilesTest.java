package io.github.csihealth.examples.driver;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A person writes a file, and the driver reports the health in it. */
class HealthFilesTest {

  @Test
  void aLineInTheHealthFileIsACondition(@TempDir Path temp) throws IOException {
    UnixEndpoint endpoint = UnixEndpoint.parse(temp.resolve("csi.sock").toString());
    Path volume = Files.createDirectories(temp.resolve("volumes/vol-1"));
    try (UnixServer server =
            FolderDriver.start(endpoint, volume.getParent(), new Publisher(false));
        UnixChannel channel = UnixChannel.dial(server.endpoint())) {
      HealthPoller poller = HealthPoller.on(channel.channel());

      Path file =
          Files.writeString(volume.resolve("health"), "DEGRADED ReplicaDown 1 of 3 is down\n");
      var sick =
          VolumeHealthReport.of(
              new VolumeHealthCondition(DEGRADED, "ReplicaDown", "1 of 3 is down"));
      assertThat(poller.poll(List.of(), List.of())).isEqualTo(Map.of("vol-1", sick));

      // What cannot be read is no recovery, and does not hide the other volumes.
      Files.writeString(file, "ReplicaDown");
      Path other = Files.createDirectory(volume.resolveSibling("vol-2"));
      Files.writeString(other.resolve("health"), "DEGRADED ReplicaDown 1 of 3 is down\n");
      assertThat(poller.poll(List.of(), List.of("vol-1")))
          .isEqualTo(Map.of("vol-1", VolumeHealthReport.UNKNOWN, "vol-2", sick));
      Files.delete(other.resolve("health"));

      Files.delete(file);
      assertThat(poller.poll(List.of(), List.of("vol-1")))
          .isEqualTo(Map.of("vol-1", VolumeHealthReport.HEALTHY));
    }
  }
}
