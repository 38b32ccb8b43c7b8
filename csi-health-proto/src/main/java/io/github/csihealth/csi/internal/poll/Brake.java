package io.github.csihealth.csi.internal.poll;

import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Limits how many calls of one poll may fail in a row. Each call spends a part of a budget when it
 * starts, and an answer from the backend refunds all calls up to its own.
 *
 * <p>A circuit breaker that opens at a rate of failures would stop the calls for a working array
 * while another one is down. This one engages only if nothing succeeds. Calls count in the order in
 * which they started, because those that time out all end together, after the successful ones.
 */
final class Brake {
  /** With the other calls of a poll, such as its lists, this stays below 200. */
  private static final int BUDGET = 180;

  /** A call that times out or is throttled costs this much instead of 1. */
  private static final int COST_OF_OVERLOAD = 3;

  private static final int SUSPICIOUS = 32;

  private final int maxCalls;
  private int started;
  private int answers;

  /** The number of the latest call that was answered. */
  private int lastAnswered;

  /** The numbers of the later calls that timed out or were throttled. */
  private final NavigableSet<Integer> overloaded = new TreeSet<>();

  Brake(int maxCalls) {
    this.maxCalls = maxCalls;
  }

  /** Charges a call, and returns its number. */
  int start() {
    return ++started;
  }

  /** Records that the backend works, because it returned the volume's health or did not find it. */
  void answered(int call) {
    answers++;
    lastAnswered = Math.max(lastAnswered, call);
    overloaded.headSet(lastAnswered).clear();
  }

  void overloaded(int call) {
    if (!isRefunded(call)) {
      overloaded.add(call);
    }
  }

  /** Whether this call or a later one was answered. */
  boolean isRefunded(int call) {
    return call <= lastAnswered;
  }

  boolean isEngaged() {
    // Running calls count too, so a backend that answers needs room for all concurrent ones.
    return spent() >= Math.max(BUDGET, Math.min(maxCalls, answers));
  }

  /** Whether so many calls have failed, or are still running, that the brake may soon engage. */
  boolean isSuspicious() {
    return spent() >= SUSPICIOUS;
  }

  private int spent() {
    return started - lastAnswered + (COST_OF_OVERLOAD - 1) * overloaded.size();
  }
}
