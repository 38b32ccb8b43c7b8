package io.github.csihealth.examples.monitor.node.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ticker;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.KubernetesApi;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * The agent's reads on a simulated clock. While the API server is down, an object named "silent"
 * times out, and one named "refused" gets a 503. One named "slow" always uses up the round.
 *
 * <p>After a round that has run out of time, the reads that failed in it are skipped, so that the
 * others get their turn. They are retried after a round that had time left, or had no failure.
 */
class ApiReadsTest {
  private static final String OBJECT = "{\"metadata\": {\"name\": \"data\"}}";

  /** The reads of one round may take ten seconds. */
  private static final Duration MORE_THAN_A_ROUND = Duration.ofMillis(10_001);

  private Duration now = Duration.ZERO;
  private boolean isDown = true;
  private int requests;

  private final KubernetesApi api =
      new KubernetesApi() {
        @Override
        public String server() {
          return "simulated";
        }

        @Override
        public ApiAnswer send(String method, String path, String contentType, String body)
            throws IOException {
          requests++;
          if (isDown && path.contains("silent")) {
            now = now.plus(MORE_THAN_A_ROUND);
            throw new SocketTimeoutException();
          }
          if (path.contains("slow")) {
            now = now.plus(MORE_THAN_A_ROUND);
          }
          return new ApiAnswer(isDown && path.contains("refused") ? 503 : 200, Map.of(), OBJECT);
        }

        @Override
        public StreamingResponse stream(String path) {
          throw new UnsupportedOperationException();
        }
      };

  private final ApiReads reads =
      new ApiReads(
          api,
          new Ticker() {
            @Override
            public long read() {
              return now.toNanos();
            }
          });

  /** Reads these objects in one round, and returns those that could be read. */
  private List<String> runRound(String... names) throws InterruptedException {
    reads.startRound();
    var found = new ArrayList<String>();
    for (String name : names) {
      try {
        reads.get("PVC", name);
        found.add(name);
      } catch (IOException e) {
        assertThat(e).hasMessageContaining("the PVC");
      }
    }
    return found;
  }

  @Test
  void silentObjectsDoNotKeepLaterOnesFromBeingRead() throws InterruptedException {
    String[] names = {"silent-1", "silent-2", "working"};
    assertThat(runRound(names)).as("silent-1 uses up the round").isEmpty();
    assertThat(runRound(names)).as("silent-2 uses up the round").isEmpty();
    assertThat(runRound(names)).as("both are skipped").containsExactly("working");
    isDown = false;
    assertThat(runRound(names)).containsExactly(names);
  }

  @Test
  void refusedObjectsDelayNothingAndAreRetriedInEachRound() throws InterruptedException {
    assertThat(runRound("refused", "working")).containsExactly("working");
    isDown = false;
    assertThat(runRound("refused", "working")).containsExactly("refused", "working");
  }

  @Test
  void aFailedReadIsRetriedEvenIfEveryRoundRunsOutOfTime() throws InterruptedException {
    String[] names = {"refused", "slow", "last"};
    assertThat(runRound(names)).containsExactly("slow");
    isDown = false;
    assertThat(runRound(names)).as("the failed read is skipped once").containsExactly("slow");
    assertThat(runRound(names)).containsExactly("refused", "slow");
  }

  @Test
  void anHourOfSilenceCostsOneTimeoutInEachRound() throws InterruptedException {
    String[] names = {"silent-1", "silent-2", "silent-3", "silent-4", "silent-5", "silent-6"};
    int roundsPerHour = 120; // At an interval of 30 seconds.
    for (int round = 1; round <= roundsPerHour; round++) {
      assertThat(runRound(names)).isEmpty();
      assertThat(requests).isEqualTo(round);
    }
    isDown = false;
    assertThat(runRound(names)).containsExactly(names);
  }
}
