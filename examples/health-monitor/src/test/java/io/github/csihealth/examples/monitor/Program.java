package io.github.csihealth.examples.monitor;

import static io.github.csihealth.examples.monitor.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import io.github.csihealth.examples.monitor.command.MainCommand;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Map;
import org.slf4j.LoggerFactory;

/** The end of the program, run in this process. */
public record Program(int code, String out, String err) {

  public static Program run(String... arguments) {
    return run(Map.of(), arguments);
  }

  public static synchronized Program run(Map<String, String> environment, String... arguments) {
    // Until another thread has set logging up, it cannot be configured.
    eventually("logs", () -> LoggerFactory.getILoggerFactory() instanceof LoggerContext);
    PrintStream realOut = System.out;
    PrintStream realErr = System.err;
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    System.setOut(new PrintStream(out, true, UTF_8));
    System.setErr(new PrintStream(err, true, UTF_8));
    try {
      int code = MainCommand.execute(environment, arguments);
      return new Program(code, out.toString(UTF_8), err.toString(UTF_8));
    } finally {
      System.setOut(realOut);
      System.setErr(realErr);
    }
  }

  /** It failed with this code, and its last line says all of this. */
  public void failed(ExitException.Code expected, String... parts) {
    assertThat(code).as(err).isEqualTo(expected.number);
    assertThat(out).isEmpty();
    assertThat(err.lines().filter(line -> line.startsWith("error: ")))
        .singleElement()
        .satisfies(line -> assertThat(line).contains(parts));
  }
}
