package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.HealthController;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link HealthController#sendDue} sends the due requests on the calling thread. */
class SendDueTest {
  /** The first retry is due one second after a failure at T0, plus jitter. */
  private static final Instant AFTER_THE_FIRST_BACKOFF = T0.plusSeconds(2);

  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  @Test
  void sendDueReturnsAfterTenSeconds() {
    fixture.restartAndStoreFirstHealth("data");
    fixture.createAndReportMany(5, SLOW);
    Instant start = fixture.now();
    fixture
        .controller()
        .sendDue(
            request -> {
              fixture.skipSeconds(4);
              return fixture.api.handle(request);
            },
            () -> fixture.now());
    assertThat(fixture.now()).isEqualTo(start.plusSeconds(12)); // After the third request.
  }

  @ParameterizedTest
  @CsvSource({
    // millisPerRequest, requests
    "9999, 2",
    "10000, 1"
  })
  void sendDueStartsAnotherRequestOnlyWithinTenSeconds(long millisPerRequest, int requests) {
    fixture.restartAndStoreFirstHealth("data");
    fixture.createAndReportMany(5, SLOW);
    var attempts = new AtomicInteger();

    fixture
        .controller()
        .sendDue(
            request -> {
              attempts.incrementAndGet();
              fixture.setClock(fixture.now().plusMillis(millisPerRequest));
              return fixture.api.handle(request);
            },
            () -> fixture.now());

    assertThat(attempts).hasValue(requests);
  }

  @Test
  void sendDueStopsOnceTheThreadIsInterrupted() {
    fixture.restartAndStoreFirstHealth("data");
    fixture.createAndReportMany(5, SLOW);
    var attempts = new AtomicInteger();
    fixture
        .controller()
        .sendDue(
            request -> {
              attempts.incrementAndGet();
              throw new InterruptedException();
            },
            () -> fixture.now());
    assertThat(Thread.interrupted()).isTrue();
    assertThat(attempts).hasValue(1);
  }

  /**
   * Both the sender and the log throw. The sender throws an InterruptedException, so {@code
   * sendDue} must also restore the interrupt status of the calling thread.
   */
  @Test
  void sendDueUsesTheCallingThreadAndSurvivesExceptions() {
    fixture.options.log((level, message) -> {
      throw new IllegalStateException();
    });
    fixture.restart();
    fixture.report("data", SLOW);
    var threads = new HashSet<Thread>();
    fixture
        .controller()
        .sendDue(
            request -> {
              threads.add(Thread.currentThread());
              throw new InterruptedException();
            },
            () -> T0);
    assertThat(Thread.interrupted()).isTrue();
    assertThat(threads).containsExactly(Thread.currentThread());
    fixture.controller().sendDue(fixture.api::handle, () -> AFTER_THE_FIRST_BACKOFF);
    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void sendDueRetriesARequestWhoseSenderThrows(boolean isChecked) {
    fixture.restart();
    fixture.report("data", SLOW);

    fixture
        .controller()
        .sendDue(
            request -> {
              if (isChecked) {
                throw new IOException("reset");
              }
              throw new IllegalStateException("reset");
            },
            () -> T0);

    assertThat(fixture.controller().snapshot().failingWrites()).isOne();
    assertThat(fixture.warnings())
        .as("one for the patch, and one for the Event")
        .hasSize(2)
        .allMatch(line -> line.contains("Exception: reset"));

    fixture.controller().sendDue(fixture.api::handle, () -> AFTER_THE_FIRST_BACKOFF);

    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
  }
}
