package io.github.csihealth.examples.monitor;

import com.google.common.collect.ObjectArrays;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.util.concurrent.CompletableFuture;

/** The command {@code run} at work in this process, with its pages on a port of its own. */
public final class RunningProgram {

  public final int port = freePort();
  private final CompletableFuture<Program> end = new CompletableFuture<>();
  private final Thread thread;

  public RunningProgram(String... flags) {
    String[] all = ObjectArrays.concat(flags, "--http-endpoint=127.0.0.1:" + port);
    thread = new Thread(() -> end.complete(Program.run(ObjectArrays.concat("run", all))));
    thread.start();
  }

  /** A port that nobody uses now. */
  public static int freePort() {
    try (var socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Ends it as a signal does. */
  public Program stop() {
    thread.interrupt();
    return end.join();
  }
}
