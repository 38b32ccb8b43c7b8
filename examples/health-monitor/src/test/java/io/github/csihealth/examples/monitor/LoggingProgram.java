package io.github.csihealth.examples.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.csihealth.examples.monitor.cli.MainCommand;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.condition.OS;

/**
 * Runs a command in this process, and captures its logs too. That replaces the standard streams and
 * the logging configuration of the JVM, so only an {@code @Isolated} test may use it.
 */
public final class LoggingProgram {

  /** Without such a flag, a command reads the developer's kubeconfig if Maven did not start it. */
  public static final String NO_CLUSTER = "--kubeconfig=../../.mvn/no-cluster.kubeconfig";

  private LoggingProgram() {}

  public static Program run(String... arguments) {
    return run(Map.of(), arguments);
  }

  public static Program run(Map<String, String> environment, String... arguments) {
    return run(environment, /* halt= */ unused -> {}, arguments);
  }

  /** Calls {@code halt} in place of halting the JVM. The sidecar then rejoins the election. */
  static Program run(Map<String, String> environment, IntConsumer halt, String... arguments) {
    PrintStream realOut = System.out;
    PrintStream realErr = System.err;
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    System.setOut(new PrintStream(out, true, UTF_8));
    System.setErr(new PrintStream(err, true, UTF_8));
    if (OS.WINDOWS.isCurrentOs()) {
      // By default, picocli on Windows takes TERM=xterm for a terminal, and prints colors.
      System.setProperty("picocli.ansi", "false");
    }
    try {
      int code = MainCommand.execute(environment, halt, arguments);
      return new Program(code, out.toString(UTF_8), err.toString(UTF_8));
    } finally {
      System.clearProperty("picocli.ansi");
      System.setOut(realOut);
      System.setErr(realErr);
    }
  }
}
