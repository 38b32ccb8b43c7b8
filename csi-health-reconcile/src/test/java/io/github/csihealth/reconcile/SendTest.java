package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.SinglePvc;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The plan sends its patch by a function of the caller, whatever that does. */
@Timeout(600)
@SuppressWarnings("deprecation") // Released API must keep working.
class SendTest {

  private static final Instant T0 = Instant.parse("2026-01-01T00:00:00Z");

  private final ClaimHealthWriter writer = ClaimHealthWriter.forDriver(FakeApiServer.DRIVER);
  private final SinglePvc pvc = new SinglePvc("u1");

  private Plan plan(VolumeHealthReport report, long seconds) {
    return pvc.plan(writer, report, T0.plusSeconds(seconds));
  }

  private ApiAnswer store(ClaimWrite patch) {
    return new ApiAnswer(200, Map.of(), pvc.patch(patch));
  }

  @Test
  void sendStoresThePatchThroughTheSender() {
    assertThat(plan(degraded("Slow"), 0).send(this::store)).isEqualTo(Plan.done(Reason.STORED));
    assertThat(pvc.health().conditions()).isEqualTo(degraded("Slow").conditions());
  }

  @Test
  void sendInlineUsesTheCallingThread() {
    Thread caller = Thread.currentThread();
    assertThat(plan(degraded("Slow"), 0).sendInline(patch -> null).reason())
        .isEqualTo(Reason.UNAVAILABLE);
    assertThat(
            plan(degraded("Slow"), 1)
                .sendInline(patch -> Thread.currentThread().equals(caller) ? store(patch) : null))
        .isEqualTo(Plan.done(Reason.STORED));
  }

  @Test
  void aPlanWithoutAWriteReturnsItself() {
    Plan plan = plan(HEALTHY, 0);
    assertThat(plan.send(patch -> null)).isSameAs(plan);
  }

  @Test
  void aPlanCanBeMadeWithoutAReasonAsInTheFirstRelease() {
    Plan plan = plan(degraded("Slow"), 0);
    assertThat(new Plan(plan.write(), plan.lookAgain(), plan.problem())).isEqualTo(plan);
    assertThat(new Plan(Optional.empty(), Optional.empty(), Optional.empty()))
        .isEqualTo(Plan.done(Reason.UP_TO_DATE));
  }

  @Test
  void anErrorResponseIsReportedWithItsStatusCode() {
    var headers = Collections.<String, List<String>>singletonMap(null, List.of("HTTP/1.1 429"));
    int busy = 429;
    Plan next = plan(degraded("Slow"), 0).send(patch -> new ApiAnswer(busy, headers, "{}"));
    assertThat(next.reason()).isEqualTo(Reason.UNAVAILABLE);
    assertThat(next.problem().orElseThrow()).contains("429");
  }

  @Test
  void anExceptionFromTheSenderIsAFailure() {
    Plan next =
        plan(degraded("Slow"), 0)
            .send(
                patch -> {
                  throw new IOException("reset");
                });
    assertThat(next.problem().orElseThrow()).endsWith("java.io.IOException: reset");
    assertThat(next.lookAgain()).hasValue(Duration.ofSeconds(1));
    assertThat(plan(degraded("Slow"), 1).send(patch -> null).problem().orElseThrow())
        .endsWith("NullPointerException: answer");
  }

  @Test
  void aSenderThatHangsTimesOut() {
    Plan next = plan(degraded("Slow"), 0).send(SendTest::hang, Duration.ZERO);
    assertThat(next.reason()).isEqualTo(Reason.UNAVAILABLE);
    assertThat(next.problem().orElseThrow()).contains("took more than 0 s");
    assertThat(plan(degraded("Slow"), 1).send(this::store).reason()).isEqualTo(Reason.STORED);
  }

  private static ApiAnswer hang(ClaimWrite patch) throws InterruptedException {
    new CountDownLatch(1).await();
    throw new AssertionError();
  }

  @Test
  void anInterruptedCallerStopsWaitingAndInterruptsTheSender() throws InterruptedException {
    var interrupted = new CountDownLatch(1);
    Thread caller = Thread.currentThread();
    Plan next =
        plan(degraded("Slow"), 0)
            .send(
                patch -> {
                  caller.interrupt();
                  try {
                    return hang(patch);
                  } finally {
                    interrupted.countDown();
                  }
                });
    assertThat(Thread.interrupted()).isTrue();
    assertThat(next.reason()).isEqualTo(Reason.UNAVAILABLE);
    interrupted.await();
  }
}
