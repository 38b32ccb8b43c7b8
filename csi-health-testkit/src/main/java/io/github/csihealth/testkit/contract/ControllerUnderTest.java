package io.github.csihealth.testkit.contract;

import static com.google.common.io.Files.asByteSource;

import com.google.common.base.Preconditions;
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
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A started controller, with the means for a {@link ControllerContract} to drive and stop it.
 * Return one from {@link ControllerContract#start}:
 *
 * <ul>
 *   <li>{@link #stepped} if the contract can trigger each poll. Only this allows simulated time.
 *   <li>{@link #running} if the controller has its own threads.
 *   <li>{@link #loop} if it has a blocking main loop.
 *   <li>{@link #process} if it is an executable.
 * </ul>
 *
 * <p>A stepped controller may have informers, if their caches lag by less than a second.
 *
 * <p>Configure a controller that is not stepped to poll about every 50 milliseconds. It runs in
 * real time, so the {@linkplain ContractOptions#timeout(Duration) timeout} limits how long it may
 * take to react.
 */
public final class ControllerUnderTest {
  private static final Duration TIME_TO_STOP = Duration.ofSeconds(20);
  private static final int MAX_OUTPUT = 2000;

  /** A poll or the main loop of a controller, which may throw checked exceptions. */
  @FunctionalInterface
  public interface Action {
    /** Runs the controller's code. */
    void run() throws Exception;
  }

  private final @Nullable Action poll;
  private final AutoCloseable resources;

  /** Says why the controller has ended, if it has. */
  private final Callable<Optional<String>> exit;

  private @Nullable Path output;
  private String lastException = "";
  private Supplier<Optional<Throwable>> crash = Optional::empty;

  private ControllerUnderTest(
      @Nullable Action poll, AutoCloseable resources, Callable<Optional<String>> exit) {
    this.poll = poll;
    this.resources = resources;
    this.exit = exit;
  }

  /**
   * Wraps a controller that only works when the contract calls it. If the controller reads {@link
   * ContractEnvironment#clock}, time is simulated, and that method says how fast it passes.
   *
   * @param poll polls once and sends the requests that are due. It may throw if an RPC or a request
   *     fails
   */
  public static ControllerUnderTest stepped(Action poll) {
    return stepped(poll, () -> {});
  }

  /**
   * Wraps a controller that only works when the contract calls it, and that has resources to close.
   * If the controller reads {@link ContractEnvironment#clock}, time is simulated.
   *
   * @param poll polls once and sends the requests that are due. It may throw if an RPC or a request
   *     fails
   * @param resources closed when the contract stops the controller
   */
  public static ControllerUnderTest stepped(Action poll, AutoCloseable resources) {
    return new ControllerUnderTest(poll, resources, Optional::empty);
  }

  /**
   * Wraps a controller that is already running on its own threads. The contract closes it to stop
   * it.
   */
  public static ControllerUnderTest running(AutoCloseable controller) {
    return new ControllerUnderTest(null, controller, Optional::empty);
  }

  /**
   * Runs a controller's main loop on a new thread. The contract interrupts the thread to stop it,
   * and the loop must then exit within 20 seconds.
   */
  public static ControllerUnderTest loop(Action main) {
    var end = new AtomicReference<Optional<String>>(Optional.empty());
    var thrown = new AtomicReference<Optional<Throwable>>(Optional.empty());
    var thread =
        new Thread(
            () -> {
              try {
                main.run();
                end.set(Optional.of("its loop returned"));
              } catch (Exception | Error e) {
                thrown.set(Optional.of(e));
                end.set(Optional.of("its loop threw " + e));
              }
            },
            "controller-under-test");
    thread.setDaemon(true);
    thread.start();
    var controller =
        new ControllerUnderTest(
            null,
            () -> {
              thread.interrupt();
              thread.join(TIME_TO_STOP.toMillis());
              Preconditions.checkState(
                  !thread.isAlive(),
                  "the controller's loop must exit when its thread is interrupted");
            },
            end::get);
    controller.crash = thrown::get;
    return controller;
  }

  /**
   * Starts a controller as a child process, so it can be written in any language. Test failures
   * include the end of its output.
   *
   * @param command the executable and its arguments. In them, {@code unix:/path} is replaced with
   *     {@code unix:///path}, the form that csi-lib-utils also accepts
   * @throws IOException if the process cannot be started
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

  /** Stands for a controller whose start has thrown. */
  static ControllerUnderTest failedToStart(Exception cause) {
    var controller =
        new ControllerUnderTest(null, () -> {}, () -> Optional.of("its start threw " + cause));
    controller.crash = () -> Optional.of(cause);
    return controller;
  }

  private static String tail(Path output) throws IOException {
    return asByteSource(output.toFile())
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
      crash = Optional::empty;
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      lastException = "\nThe controller last threw " + e;
      crash = () -> Optional.of(e);
    }
  }

  /** The exception that ended the controller's loop or its latest poll, if any. */
  Optional<Throwable> crash() {
    return crash.get();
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
