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
import org.junit.jupiter.api.Test;

/**
 * {@link Plan#sendInline} sends the patch through the caller's sender, and survives its failures.
 * Times are seconds. A failed write may be retried a second later.
 */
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
    assertThat(fixture.planAt(0, degraded("Slow")).sendInline(this::store))
        .isEqualTo(Plan.done(Reason.STORED));
    assertThat(pvc.health().conditions()).isEqualTo(degraded("Slow").faults());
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
    assertThat(plan.sendInline(SendTest::returnNull)).isSameAs(plan);
  }

  @Test
  void anErrorResponseIsReportedWithItsStatusCode() {
    // HttpURLConnection lists the status line among the headers, under the name null.
    var headers = Collections.<String, List<String>>singletonMap(null, List.of("HTTP/1.1 429"));

    Plan next =
        fixture.planAt(0, degraded("Slow")).sendInline(patch -> new ApiAnswer(429, headers, "{}"));
    assertThat(next.reason()).isEqualTo(Reason.UNAVAILABLE);
    assertThat(next.problem().orElseThrow()).contains("429");
  }

  @Test
  void anExceptionFromTheSenderIsAFailure() {
    Plan next =
        fixture
            .planAt(0, degraded("Slow"))
            .sendInline(patch -> {
              throw new IOException("reset");
            });
    assertThat(next.problem().orElseThrow()).endsWith("java.io.IOException: reset");
    assertThat(next.lookAgain()).as("the first backoff").hasValue(Duration.ofSeconds(1));
    // A null response is reported like an exception.
    assertThat(
            fixture
                .planAt(1, degraded("Slow"))
                .sendInline(SendTest::returnNull)
                .problem()
                .orElseThrow())
        .endsWith("NullPointerException: the sender returned null");
  }

  @Test
  void anInterruptedSenderIsAFailureAndKeepsTheInterrupt() {
    Plan next =
        fixture
            .planAt(0, degraded("Slow"))
            .sendInline(patch -> {
              throw new InterruptedException();
            });
    assertThat(Thread.interrupted()).isTrue();
    assertThat(next.reason()).isEqualTo(Reason.UNAVAILABLE);
  }
}
