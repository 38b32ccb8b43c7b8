package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.SidecarFixture.degraded;
import static io.github.csihealth.examples.monitor.conformance.SidecarFixture.writesOf;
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
@Order(1) // It waits long, so it begins first.
@Tag("slow")
class ServerFaultsIT {

  @AutoClose private final SidecarFixture sidecar = new SidecarFixture();

  @Test
  void aWriteThatIsStoredWithoutAnAnswerIsNotSentAgain() throws Exception {
    sidecar.api.failNext(1, writesOf("unanswered"), Fault.answerLost());
    sidecar.bind("unanswered", degraded("DiskSlow"));
    sidecar.start();
    sidecar.untilStored("unanswered", "Degraded/DiskSlow");
    sidecar.awaitPolls(15); // Polls are 100 ms apart, and a retry would come after a second.
    assertThat(sidecar.writes("unanswered")).hasSize(1);
  }

  @Test
  void aWriteThatHangsTimesOutAndIsRetried() throws Exception {
    sidecar.api.failNext(1, writesOf("hanging"), Fault.hang());
    sidecar.bind("hanging", degraded("DiskSlow"));
    sidecar.start();
    sidecar.untilStored("hanging", "Degraded/DiskSlow");
    assertThat(sidecar.api.unusedFaults()).isEmpty();
  }
}
