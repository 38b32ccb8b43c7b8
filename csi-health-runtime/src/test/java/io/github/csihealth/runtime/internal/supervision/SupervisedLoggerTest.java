package io.github.csihealth.runtime.internal.supervision;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
class SupervisedLoggerTest {

  /** Logs while its JVM shuts down. */
  static final class Program {
    public static void main(String[] args) {
      Log log = Supervisor.of(Program.class).log();
      Runnable hook =
          () -> {
            log.warn("a warning");
            log.error("an error", new IOException("its\ncause"));
          };
      Runtime.getRuntime().addShutdownHook(new Thread(hook));
    }
  }

  @Test
  void problemsDuringAShutdownGoToStandardError() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var command = new ProcessBuilder(java, Program.class.getName()).redirectErrorStream(true);
    command.environment().put("CLASSPATH", System.getProperty("java.class.path"));

    String output = new String(command.start().getInputStream().readAllBytes(), UTF_8);

    assertThat(output.lines())
        .contains("csi-health: a warning", "csi-health: an error: java.io.IOException: its cause");
  }
}
