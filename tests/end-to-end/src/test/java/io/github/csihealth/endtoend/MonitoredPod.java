package io.github.csihealth.endtoend;

import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStateTerminated;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.dsl.Resource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A pod with one container, which serves metrics on a loopback port of the host. */
class MonitoredPod {
  static final int EXIT_SIGTERM = 143;

  private final Resource<Pod> pod;
  private final int port;

  MonitoredPod(Resource<Pod> pod, int port) {
    this.pod = pod;
    this.port = port;
  }

  void delete() {
    pod.delete();
  }

  /** Waits for the kubelet's probes to succeed. */
  void awaitReady() {
    pod.waitUntilReady(2, TimeUnit.MINUTES);
  }

  /** Waits until the container has exited, even if it was restarted since. */
  ContainerStateTerminated awaitExit() {
    return exit(pod.waitUntilCondition(now -> exit(now).isPresent(), 2, TimeUnit.MINUTES))
        .orElseThrow();
  }

  private static Optional<ContainerStateTerminated> exit(Pod pod) {
    return pod.getStatus().getContainerStatuses().stream()
        .flatMap(status -> Stream.of(status.getLastState(), status.getState()))
        .map(ContainerState::getTerminated)
        .filter(Objects::nonNull)
        .findFirst();
  }

  void awaitRestart() {
    pod.waitUntilCondition(now -> restarts(now) > 0, 2, TimeUnit.MINUTES);
  }

  int restarts() {
    return restarts(pod.get());
  }

  private static int restarts(Pod pod) {
    return pod.getStatus().getContainerStatuses().get(0).getRestartCount();
  }

  /** The lines of its metrics that have a value. */
  Stream<String> samples() {
    try (var page = URI.create("http://127.0.0.1:" + port + "/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
