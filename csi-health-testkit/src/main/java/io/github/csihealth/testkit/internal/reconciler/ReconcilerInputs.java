package io.github.csihealth.testkit.internal.reconciler;

import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The arguments that the contracts for reconcilers and writers try. They are enumerated: each kind
 * of stored status, with each report that is one edit away, at each age.
 *
 * <p>An edit adds, removes or replaces a condition, or changes messages. The age is the time from
 * the transition of the stored status, which is {@link #START}, to the call.
 */
public final class ReconcilerInputs<C extends HealthCondition<C>> {
  /** The most conditions that the API server accepts in one status. */
  public static final int MAX_CONDITIONS = 16;

  /** How far a stored time may be in the future, and still be kept by a transition. */
  static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);

  public static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  /**
   * The times between two calls of a history, which also serve as ages. They range from less than a
   * second to weeks. The first is the age of the {@link #basics}, and has a fraction of a second,
   * which a stored time cannot hold.
   */
  private static final List<Duration> POLL_INTERVALS =
      List.of(
          Duration.ofMinutes(10).plusMillis(250),
          Duration.ofSeconds(2),
          Duration.ofMillis(250),
          Duration.ofHours(3),
          Duration.ofDays(40));

  /** The ages of a status whose writer's clock is ahead. */
  private static final List<Duration> NEGATIVE_AGES =
      List.of(
          Duration.ofSeconds(-2),
          MAX_CLOCK_SKEW.negated(),
          MAX_CLOCK_SKEW.plusSeconds(1).negated(),
          Duration.ofDays(-1));

  /** The only ages of a long status. The transition time does not depend on the length. */
  private static final List<Duration> AGES_OF_LONG_STATUSES = POLL_INTERVALS.subList(0, 2);

  /** A status with more conditions than this is long. */
  private static final int MAX_SIZE_OF_SHORT_STATUS = 2;

  /** How many of the stored statuses are pairs of the pool's first condition and a later one. */
  private static final int STORED_PAIRS = 3;

  /** A sample of the sizes between a pair and the maximum. */
  private static final List<Integer> MEDIUM_SIZES = List.of(3, 4, 8);

  /** Replacements for the usual message "m1": another text, another case, a space, and none. */
  private static final List<String> CHANGED_MESSAGES = List.of("m2", "M1", "m1 ", "");

  /** In a random history, one in this many reports is wholly unknown. */
  private static final int UNKNOWN_REPORT_ODDS = 5;

  private static final int POLLS_PER_HISTORY = 8;

  private final HealthKind<C> kind;
  private final List<HealthReport<C>> unknownReports;
  private final List<C> pool;
  private final int maxSize;
  private final Supplier<List<Reconciliation<C>>> all = Suppliers.memoize(this::enumerate);

  /**
   * Enumerates the arguments.
   *
   * @param pool the conditions that a driver may report
   * @param perVolume how many conditions the driver may report at once
   */
  public ReconcilerInputs(HealthKind<C> kind, List<C> pool, int perVolume) {
    this.kind = kind;
    this.pool = pool;
    maxSize = Math.min(pool.size(), perVolume);
    C newUnknown = kind.unknown().with("NewThing", "");
    C unrecognized = kind.unrecognized();
    unknownReports =
        List.of(
            kind.failedCheck(),
            kind.report(List.of(newUnknown)),
            kind.report(List.of(unrecognized)),
            kind.report(List.of(unrecognized, newUnknown, unrecognized.with("Other", ""))));
  }

  /** Returns all calls, those with the fewest conditions first. */
  public List<Reconciliation<C>> all() {
    return all.get();
  }

  private List<Reconciliation<C>> enumerate() {
    var calls = new ArrayList<Reconciliation<C>>();
    for (Health<C> stored : storedStatuses()) {
      List<HealthReport<C>> reports = reportsAfter(stored);
      for (Duration age : agesOf(stored)) {
        reports.forEach(report -> calls.add(call(stored, report, age)));
      }
    }
    return calls;
  }

  /**
   * Returns fewer calls than {@link #all}, for slower functions. Each status meets each report at
   * only one age, and the ages rotate. A report with an ignored condition meets only the statuses
   * without conditions.
   */
  public List<Reconciliation<C>> eachEditOnce() {
    var calls = new ArrayList<Reconciliation<C>>();
    for (Health<C> stored : storedStatuses()) {
      List<Duration> ages = agesOf(stored);
      for (HealthReport<C> report : reportsAfter(stored)) {
        Reconciliation<C> call = call(stored, report, ages.get(calls.size() % ages.size()));
        boolean isOmitted = !stored.isHealthy() && call.hasIgnoredCondition();
        if (!isOmitted) {
          calls.add(call);
        }
      }
    }
    return calls;
  }

  /** Returns the call that reports a fault while nothing is stored. */
  public Reconciliation<C> firstFault() {
    return call(kind.absent(), kind.report(pool.subList(0, 1)), POLL_INTERVALS.get(0));
  }

  /** Returns one call of each kind, beginning with the {@link #firstFault}. */
  public List<Reconciliation<C>> basics() {
    List<C> faults = pool.subList(0, Math.min(2, maxSize));
    Health<C> unhealthy = kind.status(faults, START);
    Duration age = POLL_INTERVALS.get(0);
    return List.of(
        firstFault(),
        call(unhealthy, kind.report(pool.subList(1, 2)), age),
        call(unhealthy, kind.report(List.of()), age),
        call(unhealthy, kind.report(faults), age),
        call(unhealthy, kind.report(withNewMessages(faults)), age),
        call(unhealthy, kind.failedCheck(), age),
        call(unhealthy, kind.withFailedCheck(pool.subList(1, 2)), age),
        call(kind.absent(), kind.report(List.of()), age),
        call(kind.absent(), kind.failedCheck(), age));
  }

  private Reconciliation<C> call(Health<C> stored, HealthReport<C> report, Duration age) {
    return new Reconciliation<>(kind, stored, report, START.plus(age));
  }

  /**
   * Makes random calls, and passes each result on as the next stored status, which reaches further
   * combinations.
   */
  public void playHistory(
      SplittableRandom random, Function<Reconciliation<C>, Health<C>> function) {
    Health<C> stored = kind.absent();
    Instant now = START;
    for (int poll = 0; poll < POLLS_PER_HISTORY; poll++) {
      Reconciliation<C> call = drawCall(stored, now, random);
      stored = function.apply(call);
      now = call.now();
    }
  }

  /** Returns a random call that may follow once this status is stored. */
  private Reconciliation<C> drawCall(Health<C> stored, Instant lastPoll, SplittableRandom random) {
    List<C> faults = faultsOf(stored);
    // At least half of the draws repeat or clear the conditions.
    List<List<C>> choices = random.nextBoolean() ? neighbors(faults) : sameOrEmpty(faults);
    List<C> reported = pick(choices, random);
    boolean isUnknown = random.nextInt(UNKNOWN_REPORT_ODDS) == 0;
    List<HealthReport<C>> reports = isUnknown ? unknownReports : reportsOf(reported);
    return new Reconciliation<>(
        kind, stored, pick(reports, random), lastPoll.plus(pick(POLL_INTERVALS, random)));
  }

  private static <T> T pick(List<T> choices, SplittableRandom random) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** What any writer may have stored, on Kubernetes v1.37, v1.38 or a later version. */
  private List<Health<C>> storedStatuses() {
    var lists = new LinkedHashSet<List<C>>();
    lists.add(List.of());
    pool.forEach(condition -> lists.add(List.of(condition)));
    lists.add(List.of(kind.unknown()));
    lists.add(List.of(kind.unrecognized()));
    lists.add(List.of(pool.get(0), kind.unknown()));
    if (maxSize > 1) {
      pool.stream()
          .skip(1)
          .limit(STORED_PAIRS)
          .forEach(other -> lists.add(List.of(pool.get(0), other)));
    }
    for (int size : Iterables.concat(MEDIUM_SIZES, List.of(maxSize - 1, maxSize))) {
      lists.add(pool.subList(0, Math.min(size, maxSize)));
    }
    var statuses = new ArrayList<>(List.of(kind.absent(), kind.reportedHealthy(START)));
    lists.forEach(list -> statuses.add(kind.status(list, START)));
    statuses.add(kind.reportedHealthy(/* time= */ null));
    statuses.add(kind.status(pool.subList(0, 1), /* time= */ null));
    return statuses;
  }

  private List<HealthReport<C>> reportsAfter(Health<C> stored) {
    var reports = new LinkedHashSet<HealthReport<C>>();
    neighbors(faultsOf(stored)).forEach(reported -> reports.addAll(reportsOf(reported)));
    reports.addAll(unknownReports);
    return List.copyOf(reports);
  }

  private List<Duration> agesOf(Health<C> stored) {
    if (stored.conditions().size() > MAX_SIZE_OF_SHORT_STATUS) {
      return AGES_OF_LONG_STATUSES;
    }
    return Stream.concat(POLL_INTERVALS.stream(), NEGATIVE_AGES.stream()).toList();
  }

  /**
   * Returns the stored conditions that a driver could report. In a history, the function may have
   * stored unknown statuses or too many conditions.
   */
  private List<C> faultsOf(Health<C> stored) {
    return kind.report(kind.conditionsOf(stored)).faults().stream().limit(maxSize).toList();
  }

  /**
   * The reports with these conditions: alone, beside an unrecognized one, or with a failed check.
   */
  private List<HealthReport<C>> reportsOf(List<C> reported) {
    // Copies each reason, as parsing a response would, to catch a comparison with ==.
    List<C> conditions =
        reported.stream()
            .map(each -> each.with(String.valueOf(each.reason().toCharArray()), each.message()))
            .toList();
    var reports = new ArrayList<>(List.of(kind.report(conditions)));
    if (!conditions.isEmpty()) {
      reports.add(kind.report(plus(conditions, kind.unrecognized())));
      reports.add(kind.withFailedCheck(conditions));
    }
    return reports;
  }

  /** Returns the same list, the empty list, and the lists that are one edit away. */
  private List<List<C>> neighbors(List<C> faults) {
    // These have no key in common with the faults. compareTo compares only keys.
    List<C> unused =
        pool.stream()
            .filter(other -> faults.stream().allMatch(each -> each.compareTo(other) != 0))
            .toList();
    var neighbors = new ArrayList<>(sameOrEmpty(faults));
    for (C fault : faults) {
      List<C> rest = faults.stream().filter(each -> !each.equals(fault)).toList();
      for (String message : CHANGED_MESSAGES) {
        neighbors.add(plus(rest, fault.with(fault.reason(), message)));
      }
      neighbors.add(rest);
      neighbors.add(withNewMessages(rest));
      unused.forEach(other -> neighbors.add(plus(rest, other)));
    }
    for (C other : unused) {
      neighbors.add(List.of(other));
      if (faults.size() < maxSize) {
        neighbors.add(plus(faults, other));
        neighbors.add(plus(withNewMessages(faults), other));
      }
    }
    if (faults.isEmpty()) {
      neighbors.add(pool.subList(0, maxSize));
    }
    return neighbors;
  }

  private List<List<C>> sameOrEmpty(List<C> faults) {
    return List.of(faults, List.of());
  }

  private List<C> withNewMessages(List<C> conditions) {
    return conditions.stream().map(each -> each.with(each.reason(), "m2")).toList();
  }

  private List<C> plus(List<C> conditions, C other) {
    return ImmutableList.<C>builder().addAll(conditions).add(other).build();
  }
}
