package io.github.csihealth.runtime.internal.supervision;

import java.util.concurrent.ThreadFactory;

/** Creates the threads of this module, whose names share a prefix. */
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

  /** Returns an unstarted thread that keeps the JVM running. */
  public static Thread foreground(String name, Runnable task) {
    var thread = new Thread(task, PREFIX + name);
    thread.setDaemon(false);
    return thread;
  }
}
