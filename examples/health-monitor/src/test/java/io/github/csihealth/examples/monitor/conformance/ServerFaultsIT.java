package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.Scene.degraded;
import static io.github.csihealth.examples.monitor.conformance.Scene.writesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Nothing that goes wrong with the API server loses a report. */
@TestInstance(Lifecycle.PER_CLASS)
@Order(1)
class ServerFaultsIT {

  private static final Map<String, Fault> FAULTS =
      Map.of(
          "busy", Fault.status(429, "TooManyRequests"),
          "broken", Fault.status(500, "InternalError"),
          "forbidden", Fault.status(403, "Forbidden"),
          "disconnected", Fault.cut());

  private static final Set<String> faults = FAULTS.keySet();

  @AutoClose private final Scene scene = new Scene();

  @ParameterizedTest
  @FieldSource("faults")
  void aWriteThatFailsIsSentAgain(String fault) throws Exception {
    scene.api.failNext(2, writesOf(fault), FAULTS.get(fault));
    scene.bind(fault, degraded("DiskSlow"));
    scene.start();
    scene.until("a second attempt", () -> scene.writes(fault).size() == 2);
    scene.untilStoredSoon(fault, "Degraded/DiskSlow");
    assertThat(scene.writes(fault)).hasSize(3);
  }

  @Test
  void aWriteThatIsStoredWithoutAnAnswerIsNotSentAgain() throws Exception {
    scene.api.failNext(1, writesOf("unanswered"), Fault.answerLost());
    scene.bind("unanswered", degraded("DiskSlow"));
    scene.start();
    scene.untilStored("unanswered", "Degraded/DiskSlow");
    scene.awaitPolls(15); // The next attempt would follow after a second.
    assertThat(scene.writes("unanswered")).hasSize(1);
  }

  @Test
  void aServerThatHangsHoldsUpNoOtherWriteAndTheNextAttemptFollows() throws Exception {
    scene.api.failNext(1, writesOf("hanging"), Fault.hang());
    scene.bind("hanging", degraded("DiskSlow"));
    scene.start();
    scene.until("a write hangs", () -> !scene.writes("hanging").isEmpty());
    scene.bind("other", degraded("DiskSlow"));
    scene.untilStoredSoon("other", "Degraded/DiskSlow");
    scene.untilStored("hanging", "Degraded/DiskSlow");
  }

  @Test
  void whatAWatchMissedIsFoundByTheNextList() throws Exception {
    scene.bind("seen", degraded("DiskSlow"));
    scene.start();
    scene.untilStored("seen", "Degraded/DiskSlow");
    scene.api.failNext(
        2, ApiRequest.matching("list", ApiRequest.ANY, ""), Fault.status(504, "Timeout"));
    scene.api.expireWatches();
    scene.bind("missed", degraded("DiskSlow"));
    scene.until("lists fail", () -> failedLists() == 2);
    scene.untilStoredSoon("missed", "Degraded/DiskSlow");
  }

  private long failedLists() {
    return scene.api.requests().stream().filter(request -> request.code() == 504).count();
  }
}
