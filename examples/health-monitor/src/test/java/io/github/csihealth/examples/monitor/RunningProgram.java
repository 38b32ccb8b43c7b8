package io.github.csihealth.examples.monitor;

import com.google.common.collect.ObjectArrays;
import io.github.csihealth.testkit.support.Ports;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The command {@code run} at work in this process, with its pages on a port of its own. Only an
 * {@code @Isolated} test may use it, and must close it: see {@link LoggingProgram}.
 */
public final class RunningProgram implements AutoCloseable {

  public final int port = Ports.free();
  private final CompletableFuture<Program> end = new CompletableFuture<>();
  private final List<Integer> halts = new CopyOnWriteArrayList<>();
  private final Thread thread;

  public RunningProgram(String... flags) {
    String[] all = ObjectArrays.concat(flags, "--http-endpoint=127.0.0.1:" + port);
    String[] arguments = ObjectArrays.concat("run", all);
    thread = new Thread(() -> end.complete(LoggingProgram.run(Map.of(), halts::add, arguments)));
    thread.start();
  }

  /** Returns the exit code of each attempt to halt the process, which keeps running instead. */
  public List<Integer> halts() {
    return List.copyOf(halts);
  }

  /** Waits until it exits by itself. */
  public Program awaitExit() {
    return end.join();
  }

  /** Ends it as a signal does. */
  public Program stop() {
    thread.interrupt();
    return end.join();
  }

  @Override
  public void close() {
    stop();
  }
}
