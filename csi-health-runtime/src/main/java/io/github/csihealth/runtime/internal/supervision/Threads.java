package io.github.csihealth.runtime.internal.supervision;

import java.util.concurrent.ThreadFactory;

/** Names the threads of this module. */
public final class Threads {
  private static final String PREFIX = "csi-health-";

  private Threads() {}

  public static ThreadFactory daemons(String name) {
    return task -> {
      Thread thread = foreground(name, task);
      thread.setDaemon(true);
      return thread;
    };
  }

  /** A thread that keeps the JVM running. It is not started yet. */
  public static Thread foreground(String name, Runnable task) {
    var thread = new Thread(task, PREFIX + name);
    thread.setDaemon(false);
    return thread;
  }
}
