package io.github.csihealth.testkit.support;

import java.io.IOException;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** Ports for programs that must be given a number before they listen. */
public final class Ports {

  /** Below the ephemeral range, from which the kernel could give a port to another test first. */
  private static final AtomicInteger NEXT =
      new AtomicInteger(ThreadLocalRandom.current().nextInt(10_000, 29_000));

  private Ports() {}

  /** Returns a port that is free, and that this method has not returned before. */
  public static int free() {
    for (int port = NEXT.getAndIncrement(); port < 30_000; port = NEXT.getAndIncrement()) {
      try (var socket = new ServerSocket(port)) {
        return socket.getLocalPort();
      } catch (IOException e) {
        // Another program has it.
      }
    }
    throw new IllegalStateException("no free port below 30000");
  }
}
