package io.github.csihealth.examples.monitor;

import com.google.common.collect.ObjectArrays;
import java.util.concurrent.CompletableFuture;

/**
 * The command {@code run} at work in this process, with its pages on a port of its own. Only an
 * {@code @Isolated} test may use it, and must close it: see {@link LoggingProgram}.
 */
public final class RunningProgram implements AutoCloseable {

  public final int port = Ports.free();
  private final CompletableFuture<Program> end = new CompletableFuture<>();
  private final Thread thread;

  public RunningProgram(String... flags) {
    String[] all = ObjectArrays.concat(flags, "--http-endpoint=127.0.0.1:" + port);
    thread = new Thread(() -> end.complete(LoggingProgram.run(ObjectArrays.concat("run", all))));
    thread.start();
  }

  /** Waits until it exits by itself. */
  public Program end() {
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
