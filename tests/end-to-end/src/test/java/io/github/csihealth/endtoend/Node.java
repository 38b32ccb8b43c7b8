package io.github.csihealth.endtoend;

import static io.github.csihealth.testkit.support.Eventually.eventually;

import com.google.common.collect.MoreCollectors;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.support.Ports;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Scanner;
import java.util.UUID;
import java.util.stream.Stream;

/** A node: containerd, and a kubelet with the permissions of this node only. */
final class Node implements AutoCloseable {

  /** The default image of pods, which the constructor imports. */
  static final String IMAGE = "localhost/hold:1";

  private final Path folder;
  private final Path socket;
  private final int port = Ports.free();
  private final Program containerd;
  private Program kubelet;

  Node(Path folder, KubeApiServer server, boolean volumeHealth) throws IOException {
    this.folder = folder;
    socket = folder.resolve("containerd.sock");
    Files.writeString(folder.resolve("kubeconfig"), server.kubeconfigOfNode());
    containerd =
        new Program(
            folder.resolve("containerd.log"),
            "unshare",
            "--mount",
            "--pid",
            "--propagation=slave",
            "--fork",
            "--mount-proc",
            "--kill-child",
            Resources.path("node/containerd"),
            configure("containerd.toml", Map.of("IMAGE", IMAGE)));
    eventually("containerd has the image", () -> importImage(Program.assets().resolve("hold.tar")));
    startKubelet(volumeHealth);
  }

  private Path configure(String file, Map<String, ?> values) throws IOException {
    String text = Resources.text("node/" + file, values).replace("$FOLDER", folder.toString());
    return Files.writeString(folder.resolve(file), text);
  }

  boolean importImage(Path archive) {
    return ctr("images", "import", "--local", "--snapshotter=native", archive);
  }

  /** Sends SIGTERM to a container, without the kubelet. */
  boolean terminate(String containerId) {
    return ctr("tasks", "kill", URI.create(containerId).getAuthority());
  }

  boolean kill(String containerId) {
    return ctr("tasks", "kill", "--signal=KILL", URI.create(containerId).getAuthority());
  }

  /** Whether a shell command succeeds inside a container. */
  boolean exec(String containerId, String command) {
    return ctr(
        "tasks",
        "exec",
        "--exec-id=" + UUID.randomUUID(),
        "--fifo-dir=" + folder,
        URI.create(containerId).getAuthority(),
        "sh",
        "-c",
        command);
  }

  private boolean ctr(Object... arguments) {
    Stream<String> command = Stream.of("ctr", "--address=" + socket, "--namespace=k8s.io");
    return new Program(
            folder.resolve("ctr.log"), Stream.concat(command, Stream.of(arguments)).toArray())
        .succeeds();
  }

  /** The mount table of the kubelet and containerd. */
  String mounts() throws IOException {
    return mountsOf(containerd.handle());
  }

  /** The mount table of the one container that runs this program. */
  String mountsOf(String program) throws IOException {
    return mountsOf(
        containerd
            .handle()
            .descendants()
            .filter(process -> process.info().command().orElse("").endsWith("/" + program))
            .collect(MoreCollectors.onlyElement()));
  }

  private static String mountsOf(ProcessHandle process) throws IOException {
    return Files.readString(Path.of("/proc/" + process.pid(), "mountinfo"));
  }

  /** Starts the kubelet, with its feature gate enabled or disabled. */
  void startKubelet(boolean volumeHealth) throws IOException {
    kubelet =
        new Program(
            folder.resolve("kubelet.log"),
            "nsenter",
            "--target=" + containerd.handle().pid(),
            "--mount",
            "--pid",
            "kubelet",
            "--config=" + configure("kubelet.yaml", Map.of("GATE", volumeHealth, "PORT", port)),
            "--kubeconfig=" + folder.resolve("kubeconfig"),
            "--hostname-override=" + KubeApiServer.NODE,
            "--root-dir=" + kubeletFolder());
  }

  void stopKubelet() throws InterruptedException {
    kubelet.stop();
  }

  /** The folder that the kubelet shares with drivers. */
  Path kubeletFolder() {
    return folder.resolve("kubelet");
  }

  /** How often this kubelet has called a method of the driver with this result, such as OK. */
  long calls(String method, String result) {
    try (var metrics =
        new Scanner(URI.create("http://127.0.0.1:" + port + "/metrics").toURL().openStream())) {
      return metrics
          .useDelimiter("\n")
          .tokens()
          .filter(line -> line.startsWith("csi_operations_seconds_count{"))
          .filter(line -> line.contains("/" + method + "\"") && line.contains('"' + result + '"'))
          .mapToLong(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
          .sum();
    } catch (IOException e) {
      return 0; // It is about to start.
    }
  }

  /** Kills containerd, and with it all processes in its PID namespace. */
  @Override
  public void close() {
    containerd.kill();
  }
}
