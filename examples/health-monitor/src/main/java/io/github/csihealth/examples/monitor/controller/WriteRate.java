package io.github.csihealth.examples.monitor.controller;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

/** Limits how often something happens. After a quiet time, some may happen at once. */
public final class WriteRate {

  private final long interval;
  private final long head;

  /** When the next one would be due without a burst, by the elapsed clock. */
  private long due = System.nanoTime();

  public WriteRate(double perSecond, int burst) {
    interval = (long) (SECONDS.toNanos(1) / perSecond);
    head = (burst - 1) * interval;
  }

  /** As the client of Go programs takes it: 0 is its default, and less than 0 is no limit. */
  public static WriteRate ofGoClient(double perSecond, int burst) {
    double limit = perSecond == 0 ? 5 : perSecond < 0 ? Double.POSITIVE_INFINITY : perSecond;
    return new WriteRate(limit, burst == 0 ? 10 : burst);
  }

  /** Returns when it is the caller's turn. */
  void await() throws InterruptedException {
    NANOSECONDS.sleep(reserve(System.nanoTime()));
  }

  /** Takes the next turn, and returns how long to wait for it. */
  synchronized long reserve(long now) {
    due = Math.max(due, now) + interval;
    return due - interval - head - now;
  }
}
