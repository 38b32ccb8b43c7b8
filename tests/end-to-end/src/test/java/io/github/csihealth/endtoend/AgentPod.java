package io.github.csihealth.endtoend;

import static io.github.csihealth.testkit.support.Eventually.eventually;

import com.google.common.collect.MoreCollectors;
import com.google.common.util.concurrent.Uninterruptibles;
import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStateTerminated;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.dsl.Resource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A pod of the node agent or of the controller template, and its metrics. */
record AgentPod(Resource<Pod> pod, int port) {

  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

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

  /** Waits for the end of a round, and for its Events and patches. */
  void awaitRound() {
    long before = value("rounds_total");
    await("rounds_total", rounds -> rounds > before);
    await("pending_events", pending -> pending == 0);
    await("pending_writes", pending -> pending == 0);
  }

  void await(String metric, LongPredicate condition) {
    eventually(
        "the expected value of " + metric,
        () -> {
          Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(100));
          return condition.test(value(metric));
        });
  }

  long value(String metric) {
    String line = series(metric).collect(MoreCollectors.onlyElement());
    return (long) Double.parseDouble(line.substring(line.lastIndexOf(' ')));
  }

  /** The labels of each condition of a volume. */
  Set<Map<String, String>> conditions() {
    return series("volume_status")
        .map(
            line ->
                LABEL
                    .matcher(line)
                    .results()
                    .collect(Collectors.toMap(label -> label.group(1), label -> label.group(2))))
        .collect(Collectors.toSet());
  }

  private Stream<String> series(String metric) {
    return samples().filter(line -> line.startsWith("csi_health_node_" + metric + "{"));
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
