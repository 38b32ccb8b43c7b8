package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.fixtures.SinglePvc;
import io.github.csihealth.reconcile.fixtures.WriterFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * {@link Plan#send} sends the patch through the caller's sender, and survives its failures. Times
 * are seconds. A failed write may be retried a second later.
 */
@Timeout(600)
@SuppressWarnings("deprecation") // Released API must keep working.
class SendTest {

  private final WriterFixture fixture = new WriterFixture();
  private final SinglePvc pvc = fixture.pvc;

  private ApiAnswer store(ClaimWrite patch) {
    return new ApiAnswer(200, Map.of(), pvc.patch(patch));
  }

  /** A broken sender. Its null counts as a failed request. */
  private static ApiAnswer returnNull(ClaimWrite patch) {
    return null;
  }

  @Test
  void sendStoresThePatchThroughTheSender() {
    assertThat(fixture.planAt(0, degraded("Slow")).send(this::store))
        .isEqualTo(Plan.done(Reason.STORED));
    assertThat(pvc.health().conditions()).isEqualTo(degraded("Slow").conditions());
  }

  @Test
  void sendInlineUsesTheCallingThread() {
    Thread caller = Thread.currentThread();
    assertThat(fixture.planAt(0, degraded("Slow")).sendInline(SendTest::returnNull).reason())
        .as("a null response is a failure")
        .isEqualTo(Reason.UNAVAILABLE);
    // On another thread this sender returns null, so the write would fail.
    assertThat(
            fixture
                .planAt(1, degraded("Slow"))
                .sendInline(patch -> Thread.currentThread().equals(caller) ? store(patch) : null))
        .isEqualTo(Plan.done(Reason.STORED));
  }

  @Test
  void aPlanWithoutAWriteReturnsItself() {
    Plan plan = fixture.planAt(0, HEALTHY);
    assertThat(plan.send(SendTest::returnNull)).isSameAs(plan);
  }

  @Test
  void aPlanCanBeMadeWithoutAReasonAsInTheFirstRelease() {
    Plan plan = fixture.planAt(0, degraded("Slow"));
    assertThat(new Plan(plan.write(), plan.lookAgain(), plan.problem())).isEqualTo(plan);
    assertThat(new Plan(Optional.empty(), Optional.empty(), Optional.empty()))
        .isEqualTo(Plan.done(Reason.UP_TO_DATE));
  }

  @Test
  void anErrorResponseIsReportedWithItsStatusCode() {
    // HttpURLConnection lists the status line among the headers, under the name null.
    var headers = Collections.<String, List<String>>singletonMap(null, List.of("HTTP/1.1 429"));

    Plan next =
        fixture.planAt(0, degraded("Slow")).send(patch -> new ApiAnswer(429, headers, "{}"));
    assertThat(next.reason()).isEqualTo(Reason.UNAVAILABLE);
    assertThat(next.problem().orElseThrow()).contains("429");
  }

  @Test
  void anExceptionFromTheSenderIsAFailure() {
    Plan next =
        fixture
            .planAt(0, degraded("Slow"))
            .send(
                patch -> {
                  throw new IOException("reset");
                });
    assertThat(next.problem().orElseThrow()).endsWith("java.io.IOException: reset");
    assertThat(next.lookAgain()).as("the first backoff").hasValue(Duration.ofSeconds(1));
    // A null response is reported like an exception.
    assertThat(
            fixture.planAt(1, degraded("Slow")).send(SendTest::returnNull).problem().orElseThrow())
        .endsWith("NullPointerException: answer");
  }

  @Test
  void aSenderThatHangsTimesOut() {
    Plan next = fixture.planAt(0, degraded("Slow")).send(SendTest::hang, Duration.ZERO);
    assertThat(next.reason()).isEqualTo(Reason.UNAVAILABLE);
    assertThat(next.problem().orElseThrow()).contains("took more than 0 s");
    assertThat(fixture.planAt(1, degraded("Slow")).send(this::store).reason())
        .isEqualTo(Reason.STORED);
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
        fixture
            .planAt(0, degraded("Slow"))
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
