package io.github.csihealth.endtoend;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;

/** A program that runs beside the tests. */
final class Program {

  private static final long PATIENCE_SECONDS = 20;

  private final Process process;

  /** Starts a command, which may be one of the programs that {@code .ci/build-tools} builds. */
  Program(Path log, Object... command) {
    // Java itself looks for programs only in its own PATH.
    var builder =
        new ProcessBuilder(
                Stream.concat(Stream.of("env"), Arrays.stream(command))
                    .map(Object::toString)
                    .toList())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    builder.environment().merge("PATH", assets() + ":", (path, first) -> first + path);
    builder.environment().put("NODE_NAME", KubeApiServer.NODE);
    try {
      process = builder.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Runtime.getRuntime().addShutdownHook(new Thread(this::kill));
  }

  /** The folder of the programs. */
  static Path assets() {
    return Path.of(System.getenv(KubeApiServer.ASSETS));
  }

  /** Some commands start the program in other namespaces, and end with it. */
  ProcessHandle handle() {
    // After its end, its id may belong to a process of somebody else, with children.
    Stream<ProcessHandle> children = process.isAlive() ? process.children() : Stream.empty();
    return children.findFirst().orElseGet(process::toHandle);
  }

  /** Waits for its end. */
  boolean succeeds() {
    return process.onExit().join().exitValue() == 0;
  }

  /** Ends it as an operator does. */
  void stop() throws InterruptedException {
    handle().destroy();
    if (!process.waitFor(PATIENCE_SECONDS, SECONDS)) {
      kill();
      throw new AssertionError("it did not end after SIGTERM");
    }
  }

  /** Ends it at once. */
  void kill() {
    handle().destroyForcibly();
    process.onExit().join();
  }
}
