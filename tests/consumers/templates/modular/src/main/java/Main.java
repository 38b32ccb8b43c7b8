package example;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.model.VolumeHealthReport;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Serves the driver template on a socket, and polls it. */
class Main {
  public static void main(String[] args) throws Exception {
    Path folder = Files.createTempDirectory("modular");
    folder.toFile().deleteOnExit();
    var endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    var disks = Map.of("disk-1", VolumeHealthReport.HEALTHY);
    try (var server = new DiskDriver(disks).start(endpoint, task -> new Thread(task).start());
        var client = UnixChannel.dial(endpoint)) {
      var poller = HealthPoller.on(client.channel());
      if (!poller.poll(disks.keySet(), List.of("disk-1")).equals(disks)) {
        throw new AssertionError(poller.problem());
      }
    }
  }
}
