package io.github.csihealth.examples.monitor.telemetry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

@Isolated("It reads all that is logged.")
class LogsTest {

  private static final Logger LOG = LoggerFactory.getLogger(LogsTest.class);

  /** Logs five sample messages with these settings, and returns the output. */
  private static String logSamples(int verbosity, Logs.Format format) {
    PrintStream before = System.err;
    var out = new ByteArrayOutputStream();
    System.setErr(new PrintStream(out, true, UTF_8));
    try {
      Logs.configure(verbosity, format);
      LOG.info("first\nsecond {}", "\"quoted\"");
      LOG.error("failed", new IllegalStateException("x\u2028\u0085\n2026 ERROR forged"));
      LOG.debug("details");
      LoggerFactory.getLogger("okhttp3").debug("a library's headers");
      java.util.logging.Logger.getLogger("io.grpc").info("from gRPC");
      return out.toString(UTF_8);
    } finally {
      System.setErr(before);
      Logs.configure(0, Logs.Format.text);
    }
  }

  @Test
  void aMessageIsOneLineOfText() {
    assertThat(logSamples(0, Logs.Format.text).lines())
        .satisfiesExactly(
            line ->
                assertThat(line)
                    .matches("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}Z INFO  LogsTest.*")
                    .endsWith("first second \"quoted\""),
            line ->
                assertThat(line)
                    .contains("ERROR LogsTest failed java.lang.IllegalStateException: x 2026 ERROR")
                    .doesNotContain("\u2028", "\u0085"),
            line -> assertThat(line).endsWith("INFO  grpc from gRPC"));
  }

  @Test
  void aMessageIsOneLineOfJson() throws Exception {
    var lines = logSamples(0, Logs.Format.json).lines().toList();
    assertThat(lines).hasSize(3);
    var json = new JsonMapper().readTree(lines.get(0));
    assertThat(json.path("level").asText()).isEqualTo("INFO");
    assertThat(json.path("timestamp").asLong()).isPositive();
    assertThat(json.path("formattedMessage").asText()).isEqualTo("first\nsecond \"quoted\"");
  }

  @Test
  void verbosityFourEnablesDebugLogs() {
    assertThat(logSamples(3, Logs.Format.text)).doesNotContain("DEBUG");
    assertThat(logSamples(4, Logs.Format.text)).contains("DEBUG", "details");
  }

  @Test
  void debugLogsOfLibrariesStayDisabled() {
    assertThat(logSamples(10, Logs.Format.text)).contains("details").doesNotContain("headers");
  }
}
