package io.github.csihealth.testkit.contract;

import com.google.common.base.Preconditions;
import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A started controller, and how a {@link ControllerContract} drives and stops it. Unless it is
 * stepped, let it poll about every 50 milliseconds.
 */
public final class ControllerUnderTest {
  private static final Duration TIME_TO_STOP = Duration.ofSeconds(20);
  private static final int MAX_OUTPUT = 2000;

  /** Code of the controller. */
  @FunctionalInterface
  public interface Action {
    /** Runs it. */
    void run() throws Exception;
  }

  private final @Nullable Action poll;
  private final AutoCloseable resources;

  /** Says why the controller has ended, if it has. */
  private final Callable<Optional<String>> exit;

  private @Nullable Path output;
  private String lastException = "";

  private ControllerUnderTest(
      @Nullable Action poll, AutoCloseable resources, Callable<Optional<String>> exit) {
    this.poll = poll;
    this.resources = resources;
    this.exit = exit;
  }

  /**
   * A controller that works only when it is called. If it reads {@link ContractEnvironment#clock},
   * time is simulated.
   *
   * @param poll polls once and sends what is due. It may throw when an RPC or a request fails
   */
  public static ControllerUnderTest stepped(Action poll) {
    return stepped(poll, () -> {});
  }

  /** The same, with resources to close when the controller stops. */
  public static ControllerUnderTest stepped(Action poll, AutoCloseable resources) {
    return new ControllerUnderTest(poll, resources, Optional::empty);
  }

  /** A controller that runs on its own threads until it is closed. */
  public static ControllerUnderTest running(AutoCloseable controller) {
    return new ControllerUnderTest(null, controller, Optional::empty);
  }

  /** Runs a controller's main loop on a new thread, which is interrupted to stop it. */
  public static ControllerUnderTest loop(Action main) {
    var end = new AtomicReference<Optional<String>>(Optional.empty());
    var thread =
        new Thread(
            () -> {
              try {
                main.run();
                end.set(Optional.of("its loop returned"));
              } catch (Exception | Error e) {
                end.set(Optional.of("its loop threw " + e));
              }
            },
            "controller-under-test");
    thread.setDaemon(true);
    thread.start();
    return new ControllerUnderTest(
        null,
        () -> {
          thread.interrupt();
          thread.join(TIME_TO_STOP.toMillis());
          Preconditions.checkState(
              !thread.isAlive(), "the controller's loop must end when its thread is interrupted");
        },
        end::get);
  }

  /**
   * Starts a controller in any language. A failure shows the end of its output. In the command,
   * {@code unix:/path} becomes {@code unix:///path}, the form that csi-lib-utils accepts too.
   *
   * @throws IOException if the command cannot be started
   */
  public static ControllerUnderTest process(String... command) throws IOException {
    Path output = Files.createTempFile("controller", ".log");
    output.toFile().deleteOnExit();
    Process process =
        new ProcessBuilder(
                Stream.of(command)
                    .map(word -> word.replaceAll("\\bunix:/(?!/)", "unix:///"))
                    .toList())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    var controller =
        new ControllerUnderTest(
            null,
            () -> stop(process),
            () ->
                process.isAlive()
                    ? Optional.empty()
                    : Optional.of("it exited with code " + process.exitValue()));
    controller.output = output;
    return controller;
  }

  private static String tail(Path output) throws IOException {
    return MoreFiles.asByteSource(output)
        .slice(Math.max(0, Files.size(output) - MAX_OUTPUT), MAX_OUTPUT)
        .asCharSource(StandardCharsets.UTF_8)
        .read();
  }

  private static void stop(Process process) throws InterruptedException {
    List<ProcessHandle> children = process.descendants().toList();
    process.destroy();
    try {
      process.waitFor(TIME_TO_STOP.toSeconds(), TimeUnit.SECONDS);
    } finally {
      children.forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  boolean isStepped() {
    return poll != null;
  }

  void step() throws InterruptedException {
    try {
      Objects.requireNonNull(poll).run();
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      lastException = "\nThe controller last threw " + e;
    }
  }

  Optional<String> exit() throws Exception {
    return exit.call();
  }

  /** What the controller itself has to say about a failure. */
  String lastWords() throws IOException {
    String text = output == null ? "" : tail(output).strip();
    return text.isEmpty()
        ? lastException
        : "\nThe controller's output ends with:\n" + text.indent(2).stripTrailing();
  }

  void close() throws Exception {
    resources.close();
  }
}
