package io.github.csihealth.testkit.internal.apiserver.http;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/**
 * The faults that a test has planned for future requests. Thread-safe. The test's predicates run
 * without a lock, because they may block.
 */
public final class FaultPlan {
  private final List<Rule> rules = new CopyOnWriteArrayList<>();

  /** A fault for the next {@code times} matching requests, of which some are {@code remaining}. */
  private record Rule(
      int times,
      AtomicInteger remaining,
      Predicate<Request> matcher,
      FaultSpec fault,
      String origin) {

    boolean isUnused() {
      return remaining.get() == times;
    }

    boolean appliesTo(Request request) {
      return remaining.get() > 0 && matcher.test(request);
    }

    /** Uses the fault once. Returns false if a concurrent request has taken the last use. */
    boolean tryConsume() {
      return remaining.getAndUpdate(count -> Math.max(0, count - 1)) > 0;
    }
  }

  /**
   * Plans a fault for the next {@code times} matching requests.
   *
   * @param origin the source line of the test that planned the fault
   */
  public void add(int times, Predicate<Request> matcher, FaultSpec fault, String origin) {
    if (times < 1) {
      throw new IllegalArgumentException("times must be at least 1: " + times);
    }
    rules.add(new Rule(times, new AtomicInteger(times), matcher, fault, origin));
  }

  public void clear() {
    rules.clear();
  }

  /** Describes each fault that no request has triggered, with its origin. */
  public List<String> unused() {
    return rules.stream()
        .filter(Rule::isUnused)
        .map(rule -> rule.fault() + " at " + rule.origin())
        .toList();
  }

  /** Consumes and returns the oldest pending fault that matches the request. */
  Optional<FaultSpec> take(Request request) {
    for (Rule rule : rules) {
      if (rule.appliesTo(request) && rule.tryConsume()) {
        return Optional.of(rule.fault());
      }
    }
    return Optional.empty();
  }
}
