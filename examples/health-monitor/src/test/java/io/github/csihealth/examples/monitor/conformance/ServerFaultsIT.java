package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.Scene.degraded;
import static io.github.csihealth.examples.monitor.conformance.Scene.writesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.Fault;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

/** The packaged monitor's HTTP client neither resends a write nor waits for one for ever. */
@TestInstance(Lifecycle.PER_CLASS)
@Order(1)
@Tag("slow")
class ServerFaultsIT {

  @AutoClose private final Scene scene = new Scene();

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
  void aWriteThatHangsTimesOutAndIsRetried() throws Exception {
    scene.api.failNext(1, writesOf("hanging"), Fault.hang());
    scene.bind("hanging", degraded("DiskSlow"));
    scene.start();
    scene.untilStored("hanging", "Degraded/DiskSlow");
    assertThat(scene.api.unusedFaults()).isEmpty();
  }
}
