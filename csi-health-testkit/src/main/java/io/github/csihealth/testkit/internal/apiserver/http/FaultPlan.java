package io.github.csihealth.testkit.internal.apiserver.http;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/**
 * Which of the coming requests fail, and how. May be called from any thread. No lock is held while
 * a test looks at a request, since it may take its time.
 */
public final class FaultPlan {
  private final List<Rule> rules = new CopyOnWriteArrayList<>();

  private record Rule(
      int times, AtomicInteger left, Predicate<Request> requests, FaultSpec fault, String origin) {

    /** Whether the fault is due once more; counts it if so. */
    boolean take() {
      return left.getAndUpdate(count -> Math.max(0, count - 1)) > 0;
    }
  }

  /**
   * Adds a fault.
   *
   * @param origin the line of the test that wants it
   */
  public void add(int times, Predicate<Request> requests, FaultSpec fault, String origin) {
    if (times < 1) {
      throw new IllegalArgumentException("times must be at least 1: " + times);
    }
    rules.add(new Rule(times, new AtomicInteger(times), requests, fault, origin));
  }

  public void clear() {
    rules.clear();
  }

  /** Those that no request has met, each with its origin. */
  public List<String> unused() {
    return rules.stream()
        .filter(rule -> rule.left.get() == rule.times)
        .map(rule -> rule.fault + " at " + rule.origin)
        .toList();
  }

  /** Takes the fault that is due for a request: that of the oldest rule which matches. */
  Optional<FaultSpec> take(Request request) {
    return rules.stream()
        .filter(rule -> rule.left.get() > 0 && rule.requests.test(request) && rule.take())
        .findFirst()
        .map(Rule::fault);
  }
}
