package io.github.csihealth.testkit.internal.reconciler;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Lists;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * The arguments that a {@code ReconcilerContract} tries. They are enumerated, not picked: each kind
 * of stored status, with each report that is one edit away, at each age.
 */
public final class ReconcilerInputs {
  public static final int MAX_CONDITIONS = 16;
  public static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  private static final List<Duration> POLL_INTERVALS =
      List.of(
          Duration.ofMillis(600_250),
          Duration.ofSeconds(2),
          Duration.ofMillis(250),
          Duration.ofHours(3),
          Duration.ofDays(40));

  /** The ages of a status whose writer's clock is ahead. */
  private static final List<Duration> NEGATIVE_AGES =
      List.of(
          Duration.ofSeconds(-2),
          Duration.ofSeconds(-300),
          Duration.ofSeconds(-301),
          Duration.ofDays(-1));

  /** Longer lists get only two ages, because the time does not depend on their length. */
  private static final int SHORT = 2;

  private static final VolumeHealthCondition STORED_UNKNOWN =
      VolumeHealthReport.UNKNOWN.unknownConditions().get(0);

  private static final VolumeHealthCondition NEW_UNKNOWN = STORED_UNKNOWN.with("NewThing", "");

  private static final VolumeHealthCondition UNRECOGNIZED =
      new VolumeHealthCondition(UNKNOWN, "NewThing", "m1", "Melted");

  private static final List<VolumeHealthReport> UNKNOWN_REPORTS =
      List.of(
          VolumeHealthReport.UNKNOWN,
          VolumeHealthReport.of(NEW_UNKNOWN),
          VolumeHealthReport.of(UNRECOGNIZED),
          VolumeHealthReport.of(UNRECOGNIZED, NEW_UNKNOWN, UNRECOGNIZED.with("Other", "")));

  private final List<VolumeHealthCondition> pool;
  private final int maxSize;
  private final boolean hasPartlyUnknownReports;
  private final List<Reconciliation> all;

  /**
   * Enumerates the arguments.
   *
   * @param pool the conditions that a driver may report
   * @param perVolume how many of them it may report at once
   */
  public ReconcilerInputs(
      List<VolumeHealthCondition> pool, int perVolume, boolean hasPartlyUnknownReports) {
    this.pool = pool;
    this.hasPartlyUnknownReports = hasPartlyUnknownReports;
    maxSize = Math.min(pool.size(), perVolume);
    all = storedStatuses().stream().flatMap(stored -> after(stored).stream()).toList();
  }

  /**
   * Each status with reasons that differ in all letters, in case or by a suffix, and two conditions
   * with the longest texts, whose reasons differ only at the end.
   */
  public static List<VolumeHealthCondition> defaultPool() {
    var pool = new ArrayList<VolumeHealthCondition>();
    for (String reason : List.of("Slow", "PathDown", "SLOW", "Slow2", "raid:5,disk_")) {
      String message = reason.equals("Slow2") ? " \"sda\" für 5 s 💾\n" : "m1";
      for (VolumeHealthStatusType status : List.of(DEGRADED, INACCESSIBLE, DATA_LOSS)) {
        pool.add(new VolumeHealthCondition(status, reason, message));
      }
    }
    for (String end : List.of("a", "b")) {
      pool.add(new VolumeHealthCondition(DEGRADED, "R".repeat(255) + end, "m".repeat(1024)));
    }
    return pool;
  }

  /** Returns all of them, those with the fewest conditions first. */
  public List<Reconciliation> all() {
    return all;
  }

  /** Returns a random call that may follow once this status is stored. */
  public Reconciliation next(VolumeHealthStatus stored, Instant lastPoll, SplittableRandom random) {
    List<List<VolumeHealthCondition>> neighbors = neighbors(faultsOf(stored));
    // Half are among the first few, which repeat or clear the conditions.
    List<VolumeHealthCondition> reported =
        pick(random.nextBoolean() ? neighbors : neighbors.subList(0, 2), random);
    List<VolumeHealthReport> reports =
        random.nextInt(5) == 0 ? UNKNOWN_REPORTS : reportsOf(reported);
    return new Reconciliation(
        stored, pick(reports, random), lastPoll.plus(pick(POLL_INTERVALS, random)));
  }

  private static <T> T pick(List<T> choices, SplittableRandom random) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** What any writer may have stored, on Kubernetes v1.37, v1.38 or a later version. */
  private List<VolumeHealthStatus> storedStatuses() {
    var lists = new LinkedHashSet<List<VolumeHealthCondition>>();
    lists.add(List.of());
    pool.forEach(condition -> lists.add(List.of(condition)));
    lists.add(List.of(STORED_UNKNOWN));
    lists.add(List.of(UNRECOGNIZED));
    lists.add(List.of(pool.get(0), STORED_UNKNOWN));
    if (maxSize > 1) {
      pool.stream().skip(1).limit(3).forEach(other -> lists.add(List.of(pool.get(0), other)));
    }
    for (int size : List.of(3, 4, 8, maxSize - 1, maxSize)) {
      lists.add(pool.subList(0, Math.min(size, maxSize)));
    }
    var statuses =
        new ArrayList<>(
            List.of(VolumeHealthStatus.ABSENT, VolumeHealthStatus.reportedHealthy(START)));
    lists.forEach(list -> statuses.add(new VolumeHealthStatus(list, START)));
    statuses.add(VolumeHealthStatus.reportedHealthy(null));
    statuses.add(new VolumeHealthStatus(pool.subList(0, 1), null));
    return statuses;
  }

  private List<Reconciliation> after(VolumeHealthStatus stored) {
    var reports = new LinkedHashSet<VolumeHealthReport>();
    neighbors(faultsOf(stored)).forEach(reported -> reports.addAll(reportsOf(reported)));
    reports.addAll(UNKNOWN_REPORTS);
    var calls = new ArrayList<Reconciliation>();
    for (Duration age : agesOf(stored)) {
      reports.forEach(report -> calls.add(new Reconciliation(stored, report, START.plus(age))));
    }
    return calls;
  }

  private static List<Duration> agesOf(VolumeHealthStatus stored) {
    if (stored.conditions().size() > SHORT) {
      return POLL_INTERVALS.subList(0, 2);
    }
    return Stream.concat(POLL_INTERVALS.stream(), NEGATIVE_AGES.stream()).toList();
  }

  /**
   * A function may have stored other conditions than it was given, which a driver cannot repeat.
   */
  private List<VolumeHealthCondition> faultsOf(VolumeHealthStatus stored) {
    return VolumeHealthReport.of(stored.conditions()).conditions().stream().limit(maxSize).toList();
  }

  /**
   * The reports with these conditions: alone, beside an unrecognized one, or with a failed check.
   */
  private List<VolumeHealthReport> reportsOf(List<VolumeHealthCondition> reported) {
    // As from the wire, no reason is the same object as a stored one.
    List<VolumeHealthCondition> conditions =
        reported.stream()
            .map(each -> each.with(String.valueOf(each.reason().toCharArray()), each.message()))
            .toList();
    VolumeHealthReport report = VolumeHealthReport.of(conditions);
    var reports = Lists.newArrayList(report);
    if (!conditions.isEmpty()) {
      reports.add(VolumeHealthReport.of(plus(conditions, UNRECOGNIZED)));
      if (hasPartlyUnknownReports) {
        reports.add(VolumeHealthReport.combine(List.of(report, VolumeHealthReport.UNKNOWN)));
      }
    }
    return reports;
  }

  /** The lists that are one edit away. The first two are the same list and an empty one. */
  private List<List<VolumeHealthCondition>> neighbors(List<VolumeHealthCondition> faults) {
    List<VolumeHealthCondition> unused =
        pool.stream()
            .filter(other -> faults.stream().allMatch(each -> each.compareTo(other) != 0))
            .toList();
    var neighbors = new ArrayList<List<VolumeHealthCondition>>(List.of(faults, List.of()));
    for (VolumeHealthCondition fault : faults) {
      List<VolumeHealthCondition> rest =
          faults.stream().filter(each -> !each.equals(fault)).toList();
      for (String message : List.of("m2", "M1", "m1 ", "")) {
        neighbors.add(plus(rest, fault.with(fault.reason(), message)));
      }
      neighbors.add(rest);
      neighbors.add(withNewMessages(rest));
      unused.forEach(other -> neighbors.add(plus(rest, other)));
    }
    for (VolumeHealthCondition other : unused) {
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

  private static List<VolumeHealthCondition> withNewMessages(
      List<VolumeHealthCondition> conditions) {
    return conditions.stream().map(each -> each.with(each.reason(), "m2")).toList();
  }

  private static List<VolumeHealthCondition> plus(
      List<VolumeHealthCondition> conditions, VolumeHealthCondition other) {
    return ImmutableList.<VolumeHealthCondition>builder().addAll(conditions).add(other).build();
  }
}
