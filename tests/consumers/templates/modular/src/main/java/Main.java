package example;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.model.VolumeHealthReport;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Polls the driver template on a socket, checks a mount, and runs a monitor and a replacer. */
class Main {
  public static void main(String[] args) throws Exception {
    if (!Main.class.getModule().isNamed()) {
      throw new AssertionError("This program is not on the module path.");
    }
    Path folder = Files.createTempDirectory("modular");
    folder.toFile().deleteOnExit();
    pollDriver(folder);
    checkMount(folder);
    runOperator();
  }

  private static void pollDriver(Path folder) throws Exception {
    var endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    var disks = Map.of("disk-1", VolumeHealthReport.HEALTHY);
    try (var server = new DiskDriver(disks).start(endpoint);
        var client = UnixChannel.dial(endpoint)) {
      var poller = HealthPoller.on(client.channel());
      if (!poller.poll(disks.keySet(), List.of("disk-1")).equals(disks)) {
        throw new AssertionError(poller.problem());
      }
    }
  }

  private static void checkMount(Path folder) {
    var report = MountHealth.defaults().check(folder);
    if (!report.toString().contains("MountMissing")) {
      throw new AssertionError(report);
    }
  }

  /** The watcher and the replacer call packages that the engine exports only to their module. */
  private static void runOperator() throws Exception {
    String kubeconfig = Files.readString(Path.of(System.getenv("KUBECONFIG")));
    String server =
        Pattern.compile("http://[\\w.:]+")
            .matcher(kubeconfig)
            .results()
            .findFirst()
            .orElseThrow()
            .group();
    try (var client = HttpClient.newHttpClient()) {
      var api = new HttpApi(client, server);
      Storage.reportAndAwaitFailure(api);
      api.send(
          "PATCH",
          "/api/v1/namespaces/shop/configmaps/settings",
          "application/merge-patch+json",
          "{\"data\": {\"state\": \"done\"}}");
    }
  }
}
