package io.github.csihealth.benchmarks;

import com.google.common.collect.ArrayListMultimap;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The steady-state cost of the node agent, with and without volumes. The script {@code node-agent}
 * runs it.
 */
public final class NodeAgentBenchmark {

  private static final int PODS = 110;
  private static final int VOLUMES = 250;
  private static final int WARM_UP_ROUNDS = 3;
  private static final int ROUNDS = 10;

  /** The default check interval. Metrics are scraped as often. */
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  private NodeAgentBenchmark() {}

  /** Takes an empty folder on a shared mount, which plays the kubelet directory. */
  public static void main(String[] args) throws Exception {
    Path kubelet = Path.of(args[0]);
    Map<String, List<String>> builds = MonitorProcess.builds("node");
    var agents = new ArrayList<Agent>();
    var containers = new ArrayList<Process>();
    try (var cluster = new BenchmarkCluster()) {
      cluster.addClaims(VOLUMES);
      for (int pod = 0; pod < PODS; pod++) {
        List<String> volumes =
            IntStream.iterate(pod, i -> i < VOLUMES, i -> i + PODS)
                .mapToObj(BenchmarkCluster::volume)
                .toList();
        String uid = addPod(cluster, "full", volumes);
        for (String volume : volumes) {
          mount(kubelet.resolve("pods/" + uid + "/volumes/kubernetes.io~csi/" + volume));
        }
        containers.add(startContainer(kubelet.resolve("pods/" + uid), volumes));
      }
      Files.createDirectory(kubelet.resolve("pods/" + addPod(cluster, "empty", List.of())));
      for (Map.Entry<String, List<String>> build : builds.entrySet()) {
        agents.add(Agent.start(build, cluster, kubelet, "full", VOLUMES));
        agents.add(Agent.start(build, cluster, kubelet, "empty", 0));
      }
      measure(agents);
    } finally {
      agents.forEach(Agent::close);
      containers.forEach(Process::destroy);
    }
    System.exit(0); // Threads of the clients would go on for a while.
  }

  private static void measure(List<Agent> agents) throws Exception {
    Thread.sleep(INTERVAL.toMillis() / 2); // Samples fall between two rounds.
    var samples = ArrayListMultimap.<Agent, Sample>create();
    for (int round = 0; round <= WARM_UP_ROUNDS + ROUNDS; round++) {
      Thread.sleep(INTERVAL);
      for (Agent agent : agents) {
        samples.put(agent, agent.sample());
      }
    }
    for (Agent agent : agents) {
      List<Sample> all = samples.get(agent);
      Sample first = all.get(WARM_UP_ROUNDS);
      Sample last = all.get(WARM_UP_ROUNDS + ROUNDS);
      System.out.printf(
          Locale.ROOT,
          "%-6s %3d volumes, %.0f rounds: %.2f%% of a core, at most %.0f MiB resident%n",
          agent.build,
          agent.volumes,
          last.rounds - first.rounds,
          100 * (last.cpuSeconds - first.cpuSeconds) / (last.seconds - first.seconds),
          all.stream().mapToDouble(Sample::mebibytes).max().orElseThrow());
    }
  }

  /** Returns the UID of a new Running pod. */
  private static String addPod(BenchmarkCluster cluster, String node, List<String> volumes) {
    var spec =
        new PodBuilder()
            .withNewMetadata()
            .withGenerateName("pod-")
            .withNamespace(BenchmarkCluster.NAMESPACE)
            .endMetadata()
            .withNewSpec()
            .withNodeName(node)
            .addToContainers(containerOf(volumes));
    volumes.forEach(name ->
        spec.addNewVolume().withName(name).withNewPersistentVolumeClaim(name, false).endVolume());
    var pod = cluster.client.resource(spec.endSpec().build()).create();
    cluster
        .client
        .resource(pod)
        .subresource("status")
        .patch(
            PatchContext.of(PatchType.JSON_MERGE),
            """
            {"status": {"phase": "Running", "containerStatuses": [{"name": "app", "containerID": "test://%s",
              "image": "app", "imageID": "app", "ready": true, "restartCount": 0, "state": {"running": {}}}]}}
            """
                .formatted(pod.getMetadata().getUid()));
    return pod.getMetadata().getUid();
  }

  /** It mounts the first volume with a subPath. */
  private static Container containerOf(List<String> volumes) {
    var container = new ContainerBuilder().withName("app").withImage("app");
    volumes.forEach(name ->
        container
            .addNewVolumeMount()
            .withName(name)
            .withMountPath("/" + name)
            .withSubPath(name.equals(volumes.get(0)) ? "data" : "")
            .endVolumeMount());
    return container.build();
  }

  /** A process with a root and mounts of its own, about as many as a real container has. */
  private static Process startContainer(Path pod, List<String> volumes) throws IOException {
    String script =
        """
        csi=volumes/kubernetes.io~csi subpath="volume-subpaths/$1/app/0"
        mkdir -p root containers/app
        touch containers/app/log
        mkdir "$csi/$1/mount/data"
        mount --mkdir --bind "$csi/$1/mount/data" "$subpath"
        exec unshare --mount bash -ec '
          mount -t tmpfs tmpfs root
          mount --mkdir --bind "$0" "root/$1"
          for volume in "${@:2}"; do mount --mkdir --bind "volumes/kubernetes.io~csi/$volume/mount" "root/$volume"; done
          for folder in /usr /lib*; do mount --mkdir --bind "$folder" "root$folder"; done
          for i in {1..20}; do mount --mkdir -t tmpfs tmpfs "root/dev/$i"; done
          touch root/dev/termination-log
          mount --bind containers/app/log root/dev/termination-log
          exec chroot root /usr/bin/sh -c "echo started; read -r end"' "$subpath" "$@"
        """;
    var command = new ArrayList<>(List.of("bash", "-ec", script, "container"));
    command.addAll(volumes);
    Process process =
        new ProcessBuilder(command).directory(pod.toFile()).redirectError(Redirect.INHERIT).start();
    if (process.getInputStream().read() < 0) {
      throw new IOException("the container of " + pod + " does not start");
    }
    return process;
  }

  private static void mount(Path volume) throws IOException, InterruptedException {
    String target = Files.createDirectories(volume.resolve("mount")).toString();
    Files.writeString(
        volume.resolve("vol_data.json"),
        "{\"driverName\": \"example.com\", \"volumeHandle\": \"%s\"}"
            .formatted(volume.getFileName()));
    if (new ProcessBuilder("mount", "-t", "tmpfs", "tmpfs", target).inheritIO().start().waitFor()
        != 0) {
      throw new IOException("cannot mount " + target);
    }
  }

  private record Sample(double rounds, double seconds, double cpuSeconds, double mebibytes) {}

  private record Agent(String build, MonitorProcess process, String endpoint, int volumes)
      implements AutoCloseable {

    static Agent start(
        Map.Entry<String, List<String>> build,
        BenchmarkCluster cluster,
        Path kubelet,
        String node,
        int volumes)
        throws IOException {
      String endpoint;
      try (var free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        endpoint = "127.0.0.1:" + free.getLocalPort();
      }
      var process =
          new MonitorProcess(
              build.getValue(),
              "--node-name=" + node,
              "--kubelet-dir=" + kubelet,
              "--kubeconfig=" + cluster.kubeconfig,
              "--http-endpoint=" + endpoint,
              "--annotate-pods");
      return new Agent(build.getKey(), process, endpoint, volumes);
    }

    Sample sample() throws IOException {
      process.requireAlive();
      try (var page = URI.create("http://" + endpoint + "/metrics").toURL().openStream()) {
        String metrics = new String(page.readAllBytes(), StandardCharsets.UTF_8);
        if (sum(metrics, "volumes") != volumes || sum(metrics, "volume_status") != 0) {
          throw new IllegalStateException("expected " + volumes + " healthy volumes:\n" + metrics);
        }
        return new Sample(
            sum(metrics, "rounds_total"),
            process.seconds(),
            process.cpuSeconds(),
            process.residentMebibytes());
      }
    }

    private static double sum(String metrics, String name) {
      return metrics
          .lines()
          .filter(line -> line.startsWith("csi_health_node_" + name + "{"))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }

    @Override
    public void close() {
      process.close();
    }
  }
}
