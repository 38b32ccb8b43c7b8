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
    // Go through env, because Java looks for programs only in its own PATH.
    var builder =
        new ProcessBuilder(
                Stream.concat(Stream.of("env"), Arrays.stream(command))
                    .map(Object::toString)
                    .toList())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    builder.environment().put("PATH", assets() + ":" + System.getenv("PATH"));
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

  /** Returns the child if there is one, because unshare and nsenter run the program as theirs. */
  ProcessHandle handle() {
    // After an exit, the process ID may belong to an unrelated process with children.
    Stream<ProcessHandle> children = process.isAlive() ? process.children() : Stream.empty();
    return children.findFirst().orElseGet(process::toHandle);
  }

  /** Waits for the exit, and returns whether its code is 0. */
  boolean succeeds() {
    return process.onExit().join().exitValue() == 0;
  }

  /** Sends SIGTERM, and waits for the exit. */
  void stop() throws InterruptedException {
    handle().destroy();
    if (!process.waitFor(PATIENCE_SECONDS, SECONDS)) {
      kill();
      throw new AssertionError("it did not exit after SIGTERM");
    }
  }

  /** Sends SIGKILL, and waits for the exit. */
  void kill() {
    handle().destroyForcibly();
    process.onExit().join();
  }
}
