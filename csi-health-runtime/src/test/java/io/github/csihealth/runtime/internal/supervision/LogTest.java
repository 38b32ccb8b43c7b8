package io.github.csihealth.runtime.internal.supervision;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.testing.RecordingLogger;
import java.io.IOException;
import java.net.ConnectException;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class LogTest {
  private final RecordingLogger logger = new RecordingLogger();
  private final Log log = new Log(logger);

  @Test
  void errorsOfACallbackAreThrottledByTheClassOfTheirRootCause() {
    for (int request = 0; request < 100; request++) {
      log.errorThrottled("failed", new CompletionException(new IOException("request " + request)));
    }
    log.errorThrottled("failed", new CompletionException(new ConnectException()));
    assertThat(logger.lines())
        .as("a burst of three, and the other class")
        .hasSize(4)
        .last()
        .asString()
        .contains("ConnectException");
  }

  @Test
  void textFromADriverCannotForgeALine() {
    String text = "slow\r\nINFO forged\u2028\u2029\u0085\u001bline";

    log.info(text);
    log.warnThrottled("topic", text, Optional.of(new IOException()));
    log.error(text, new IOException());

    assertThat(logger.lines()).hasSize(3).allMatch(line -> line.contains("slow INFO forged line"));
  }
}
