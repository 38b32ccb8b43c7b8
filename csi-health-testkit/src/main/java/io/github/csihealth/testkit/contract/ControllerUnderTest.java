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
  private static final int MAX_OUTPUT_BYTES = 2000;

  /** A poll or the main loop of a controller, which may throw checked exceptions. */
  @FunctionalInterface
  public interface Action {
    /** Runs the controller's code. */
    void run() throws Exception;
  }

  /** Null unless the controller is stepped. */
  private final @Nullable Action poll;

  private final AutoCloseable resources;

  /** Says why the controller has exited. It returns nothing while the controller runs. */
  private final Callable<Optional<String>> exitReason;

  /** The file with the controller's output. Null unless the controller is a process. */
  private final @Nullable Path output;

  /** The exception of the latest poll, loop or start. A loop's own thread sets it. */
  private final AtomicReference<Optional<Throwable>> crash;

  /**
   * The text of the latest exception of any poll. Unlike {@link #crash}, a successful poll leaves
   * it set.
   */
  private Optional<String> lastPollException = Optional.empty();

  private ControllerUnderTest(
      @Nullable Action poll,
      AutoCloseable resources,
      Callable<Optional<String>> exitReason,
      @Nullable Path output,
      AtomicReference<Optional<Throwable>> crash) {
    this.poll = poll;
    this.resources = resources;
    this.exitReason = exitReason;
    this.output = output;
    this.crash = crash;
  }

  private static AtomicReference<Optional<Throwable>> noCrashYet() {
    return new AtomicReference<>(Optional.empty());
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
    return new ControllerUnderTest(
        poll, resources, Optional::empty, /* output= */ null, noCrashYet());
  }

  /**
   * Wraps a controller that is already running on its own threads. The contract closes it to stop
   * it.
   */
  public static ControllerUnderTest running(AutoCloseable controller) {
    return new ControllerUnderTest(
        /* poll= */ null, controller, Optional::empty, /* output= */ null, noCrashYet());
  }

  /**
   * Runs a controller's main loop on a new thread. The contract interrupts the thread to stop it,
   * and the loop must then exit within 20 seconds.
   */
  public static ControllerUnderTest loop(Action main) {
    var exitReason = new AtomicReference<Optional<String>>(Optional.empty());
    AtomicReference<Optional<Throwable>> crash = noCrashYet();
    var thread =
        new Thread(
            () -> {
              try {
                main.run();
                exitReason.set(Optional.of("its loop returned"));
              } catch (Exception | Error e) {
                crash.set(Optional.of(e));
                exitReason.set(Optional.of("its loop threw " + e));
              }
            },
            "controller-under-test");
    thread.setDaemon(true);
    thread.start();
    return new ControllerUnderTest(
        /* poll= */ null, () -> stop(thread), exitReason::get, /* output= */ null, crash);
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
    return new ControllerUnderTest(
        /* poll= */ null, () -> stop(process), () -> exitReasonOf(process), output, noCrashYet());
  }

  /** Returns a controller that has already exited, because its start has thrown. */
  static ControllerUnderTest failedToStart(Exception cause) {
    return new ControllerUnderTest(
        /* poll= */ null,
        () -> {},
        () -> Optional.of("its start threw " + cause),
        /* output= */ null,
        new AtomicReference<>(Optional.of(cause)));
  }

  private static Optional<String> exitReasonOf(Process process) {
    if (process.isAlive()) {
      return Optional.empty();
    }
    return Optional.of("it exited with code " + process.exitValue());
  }

  private static String tail(Path output) throws IOException {
    return asByteSource(output.toFile())
        .slice(Math.max(0, Files.size(output) - MAX_OUTPUT_BYTES), MAX_OUTPUT_BYTES)
        .asCharSource(StandardCharsets.UTF_8)
        .read();
  }

  private static void stop(Thread loop) throws InterruptedException {
    loop.interrupt();
    loop.join(TIME_TO_STOP.toMillis());
    Preconditions.checkState(
        !loop.isAlive(), "the controller's loop must exit when its thread is interrupted");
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

  /** Polls once. An exception of the poll is recorded instead of thrown. */
  void step() throws InterruptedException {
    try {
      Objects.requireNonNull(poll).run();
      crash.set(Optional.empty());
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      lastPollException = Optional.of(e.toString());
      crash.set(Optional.of(e));
    }
  }

  /** The exception that ended the controller's loop or its latest poll, if any. */
  Optional<Throwable> crash() {
    return crash.get();
  }

  Optional<String> exitReason() throws Exception {
    return exitReason.call();
  }

  /**
   * Returns the end of a process's output, or the last exception of a poll, on new lines. Empty if
   * there is neither.
   */
  String describeOutput() throws IOException {
    String text = output == null ? "" : tail(output).strip();
    if (text.isEmpty()) {
      return lastPollException.map(thrown -> "\nThe controller last threw " + thrown).orElse("");
    }
    return "\nThe controller's output ends with:\n" + text.indent(2).stripTrailing();
  }

  void close() throws Exception {
    resources.close();
  }
}
