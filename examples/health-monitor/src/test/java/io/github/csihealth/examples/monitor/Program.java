package io.github.csihealth.examples.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ObjectArrays;
import com.google.common.collect.Streams;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.cli.MainCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/** The result of a command. It runs in this process, unless the native binary is tested. */
public record Program(int code, String out, String err) {

  private static final List<String> COMMANDS_THAT_CONFIGURE_LOGGING =
      List.of("run", "node", "demo");

  /** Lines end in {@code \n} on every system. */
  public Program {
    out = out.replace(System.lineSeparator(), "\n");
    err = err.replace(System.lineSeparator(), "\n");
  }

  /** Runs a command that changes nothing in the JVM, so other tests may run beside it. */
  public static Program run(String... arguments) {
    if (!List.of(arguments).contains("--help")) {
      assertThat(arguments[0])
          .as("this command needs LoggingProgram")
          .isNotIn(COMMANDS_THAT_CONFIGURE_LOGGING);
    }
    if (Launcher.TESTED.isNative()) {
      return spawn(Launcher.TESTED.command(List.of(), arguments));
    }
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    int code = MainCommand.execute(Map.of(), /* halt= */ unused -> {}, out, err, arguments);
    return new Program(code, out.toString(UTF_8), err.toString(UTF_8));
  }

  /** Runs {@code status} with a kubeconfig that has this content. */
  public static Program status(String kubeconfig, String... flags) {
    try {
      Path file = Files.writeString(Files.createTempFile("kubeconfig", ""), kubeconfig);
      try {
        return run(
            ObjectArrays.concat(
                new String[] {"status", "--kubeconfig=" + file}, flags, String.class));
      } finally {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Runs a command line in a process of its own. */
  public static Program spawn(List<String> command) {
    return spawn(new ProcessBuilder(command));
  }

  public static Program spawn(ProcessBuilder builder) {
    try {
      Process process = builder.start();
      try {
        Future<String> out = read(process.getInputStream());
        Future<String> err = read(process.getErrorStream());
        return new Program(process.waitFor(), out.get(), err.get());
      } finally {
        process.destroyForcibly();
      }
    } catch (IOException | InterruptedException | ExecutionException e) {
      throw new AssertionError("cannot run " + builder.command(), e);
    }
  }

  private static Future<String> read(InputStream stream) {
    var text = new FutureTask<>(() -> new String(stream.readAllBytes(), UTF_8));
    new Thread(text).start();
    return text;
  }

  /** Asserts this exit code, no output, and one "error: " line that has all these parts. */
  public void assertFailed(ExitException.Code expected, String... parts) {
    assertThat(code).as(err).isEqualTo(expected.number);
    assertThat(out).isEmpty();
    assertThat(err.lines().filter(line -> line.startsWith("error: ")))
        .singleElement()
        .satisfies(line -> assertThat(line).contains(parts));
  }

  /** Returns the output with one space between columns. */
  public String table() {
    return out.replaceAll(" +", " ");
  }

  /** Returns a driver's row in the output of {@code status}, as "DRIVER=disk PVCS=1 ...". */
  public String rowOfDriver(String driver) {
    List<String> rows = table().lines().dropWhile(line -> !line.startsWith("DRIVER ")).toList();
    for (String row : rows) {
      if (row.startsWith(driver + " ")) {
        return Streams.zip(
                Stream.of(rows.get(0).split(" ")),
                Stream.of(row.split(" ")),
                (column, cell) -> column + "=" + cell)
            .collect(joining(" "));
      }
    }
    return "";
  }
}
