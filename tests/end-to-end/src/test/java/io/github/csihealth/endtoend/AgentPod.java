package io.github.csihealth.endtoend;

import static io.github.csihealth.testkit.support.Eventually.eventually;

import com.google.common.collect.MoreCollectors;
import com.google.common.util.concurrent.Uninterruptibles;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.dsl.Resource;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A pod of the node agent. Its methods name metrics without the prefix {@code csi_health_node_}.
 */
final class AgentPod extends MonitoredPod {

  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

  AgentPod(Resource<Pod> pod, int port) {
    super(pod, port);
  }

  /** Waits for the end of a round, and for its Events and patches. */
  void awaitRound() {
    long before = value("rounds_total");
    await("rounds_total", rounds -> rounds > before);
    await("pending_events", pending -> pending == 0);
    await("pending_writes", pending -> pending == 0);
  }

  /**
   * Waits until the metrics show a change that was just made. The current round may have begun
   * before the change. When the next begins, the agent may not know a new pod yet. The third sees
   * both.
   */
  void awaitThreeRounds() {
    for (int round = 0; round < 3; round++) {
      awaitRound();
    }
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
        .map(line ->
            LABEL
                .matcher(line)
                .results()
                .collect(Collectors.toMap(label -> label.group(1), label -> label.group(2))))
        .collect(Collectors.toSet());
  }

  private Stream<String> series(String metric) {
    return samples().filter(line -> line.startsWith("csi_health_node_" + metric + "{"));
  }
}
