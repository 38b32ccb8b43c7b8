package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.telemetry.Logs;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("It reads all that is logged.")
class CredentialsLogTest {

  @Test
  void aFailedRefreshQuotesNoCredentials() throws ExitException {
    var isFirstRead = new AtomicBoolean(true);
    Credentials.Source source =
        () -> {
          if (isFirstRead.getAndSet(false)) {
            return Credentials.Value.ofStoredToken("canary-1");
          }
          throw new IllegalArgumentException("cannot parse token: canary-2");
        };
    var credentials = new Credentials(source, InstantSource.system());

    PrintStream before = System.err;
    var log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      Logs.configure(0, Logs.Format.text);
      assertThat(credentials.refreshAfterRejection("canary-1").token()).isEqualTo("canary-1");
    } finally {
      System.setErr(before);
    }

    assertThat(log.toString(UTF_8))
        .contains("cannot refresh the credentials")
        .doesNotContain("canary");
  }
}
