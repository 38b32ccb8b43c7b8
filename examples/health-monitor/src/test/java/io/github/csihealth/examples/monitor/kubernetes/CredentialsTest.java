package io.github.csihealth.examples.monitor.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.testkit.ManualClock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** When credentials are refreshed. Each read returns a new token: "1", then "2", and so on. */
class CredentialsTest {

  private final ManualClock clock = new ManualClock(Instant.EPOCH);
  private final AtomicInteger reads = new AtomicInteger();

  private Credentials expiringAt(Instant expiry) throws ExitException {
    return new Credentials(
        () -> Credentials.Value.ofExpiringToken(String.valueOf(reads.incrementAndGet()), expiry),
        clock);
  }

  @Test
  void aTokenIsUsedUntilItExpires() throws ExitException {
    Credentials credentials = expiringAt(Instant.EPOCH.plus(Duration.ofHours(1)));
    clock.advance(Duration.ofSeconds(3599));
    assertThat(credentials.getToken()).isEqualTo("1");
    clock.advance(Duration.ofSeconds(2));
    assertThat(credentials.getToken()).isEqualTo("2");
  }

  @Test
  void aTokenThatArrivesExpiredIsUsedForTenSeconds() throws ExitException {
    Credentials credentials = expiringAt(Instant.MIN);
    clock.advance(Duration.ofSeconds(9));
    assertThat(credentials.getToken()).isEqualTo("1");
    clock.advance(Duration.ofSeconds(2));
    assertThat(credentials.getToken()).isEqualTo("2");
  }

  @Test
  void rejectionsCauseOneRefreshInTenSeconds() throws ExitException {
    Credentials credentials = expiringAt(Instant.MAX);
    assertThat(credentials.refreshAfterRejection("1").token()).isEqualTo("2");
    clock.advance(Duration.ofSeconds(9));
    assertThat(credentials.refreshAfterRejection("2").token()).isEqualTo("2");
    clock.advance(Duration.ofSeconds(2));
    assertThat(credentials.refreshAfterRejection("2").token()).isEqualTo("3");
  }
}
