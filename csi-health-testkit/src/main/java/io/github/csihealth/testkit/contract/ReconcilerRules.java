package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.CLOCK_SKEW_IS_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_RPCS_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.HEALTHY_AND_UNKNOWN_MATCH_A_VERSION;
import static io.github.csihealth.testkit.contract.ContractRule.NEW_MESSAGES_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.ONLY_TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.PARTLY_FAILED_CHECKS_ONLY_ADD;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERIES_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_REPLACE_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.UNCHANGED_HEALTH_IS_NOT_WRITTEN;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_IS_NOT_HEALTHY;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_REPORTS_KEEP_FAULTS;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_STATUSES_ARE_TOLERATED;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerInputs;
import io.github.csihealth.testkit.internal.reconciler.Reconciliation;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Judges one call of a reconcile function. It does not use the SDK's own reconciler, which it also
 * tests.
 */
final class ReconcilerRules {
  static final List<ContractRule> ALL =
      List.of(
          REPORTS_ARE_STORED,
          REPORTS_REPLACE_CONDITIONS,
          RECOVERY_CLEARS_CONDITIONS,
          UNCHANGED_HEALTH_IS_NOT_WRITTEN,
          TRANSITIONS_MOVE_THE_TIME,
          ONLY_TRANSITIONS_MOVE_THE_TIME,
          FAILED_RPCS_CLEAR_NOTHING,
          UNKNOWN_IS_NOT_HEALTHY,
          UNKNOWN_STATUSES_ARE_TOLERATED,
          NEW_MESSAGES_ARE_STORED,
          PARTLY_FAILED_CHECKS_ONLY_ADD,
          UNKNOWN_REPORTS_KEEP_FAULTS,
          HEALTHY_AND_UNKNOWN_MATCH_A_VERSION,
          RECOVERIES_MOVE_THE_TIME,
          CLOCK_SKEW_IS_TOLERATED);

  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);

  private static final Comparator<Iterable<VolumeHealthCondition>> BY_KEYS =
      Comparators.lexicographical(Comparator.<VolumeHealthCondition>naturalOrder());

  private final Function<Reconciliation, VolumeHealthStatus> function;
  private final Reconciliation call;
  private final VolumeHealthStatus stored;
  private final VolumeHealthReport report;
  private final VolumeHealthStatus next;
  private final boolean storesHealthy;
  private final Map<ContractRule, Supplier<String>> broken = new EnumMap<>(ContractRule.class);

  /**
   * Prepares to judge a call and its result.
   *
   * @param storesHealthy whether the function stores {@code Healthy} for a volume without a status
   */
  ReconcilerRules(
      Function<Reconciliation, VolumeHealthStatus> function,
      boolean storesHealthy,
      Reconciliation call,
      VolumeHealthStatus next) {
    this.function = function;
    this.call = call;
    this.next = next;
    this.storesHealthy = storesHealthy;
    stored = call.stored();
    report = call.report();
  }

  /** Returns the rule that says what the call must do with the conditions. */
  static ContractRule mainRuleOf(Reconciliation call) {
    if (call.isWhollyUnknown()) {
      return call.isFailedCheck() ? FAILED_RPCS_CLEAR_NOTHING : UNKNOWN_IS_NOT_HEALTHY;
    }
    if (call.isPartlyUnknown()) {
      return PARTLY_FAILED_CHECKS_ONLY_ADD;
    }
    if (call.hasIgnoredCondition()) {
      return UNKNOWN_STATUSES_ARE_TOLERATED;
    }
    return Laws.ruleFor(call.stored().conditions(), call.report().conditions());
  }

  /** Returns what the rule expects, if the result breaks it. */
  Optional<String> unmetExpectation(ContractRule rule) {
    if (rule == UNKNOWN_STATUSES_ARE_TOLERATED && call.hasIgnoredCondition()) {
      checkUnrecognizedStatusIsIgnored();
    } else if (!call.hasIgnoredCondition()) {
      checkAllOtherRules();
    }
    return Optional.ofNullable(broken.get(rule)).map(Supplier::get);
  }

  private void checkAllOtherRules() {
    if (call.isWhollyUnknown()) {
      checkUnknownReport();
    } else if (call.isPartlyUnknown()) {
      checkPartlyUnknownReport();
    } else {
      checkKnownReport();
    }
    checkWrite();
    checkTime();
  }

  private void checkKnownReport() {
    checkConditions(stored.conditions(), next.conditions(), report.conditions());
    if (report.isHealthy() && next.isHealthy()) {
      boolean expected = storesHealthy || stored.isReportedHealthy();
      require(
          HEALTHY_AND_UNKNOWN_MATCH_A_VERSION,
          next.isReportedHealthy() == expected
              && (next.state() != stored.state() || next.equals(stored)),
          "Healthy must be stored always or never, and a stored status that is still true must stay");
    }
  }

  private void checkUnrecognizedStatusIsIgnored() {
    var without =
        new Reconciliation(stored, VolumeHealthReport.of(report.conditions()), call.now());
    VolumeHealthStatus expected = function.apply(without);
    // Like the kubelet of v1.38, a function may store a further condition Unknown.
    boolean storesUnknown =
        next.has(VolumeHealthStatusType.UNKNOWN) && faults(next).equals(faults(expected));
    require(
        UNKNOWN_STATUSES_ARE_TOLERATED,
        next.equals(expected) || storesUnknown,
        "the result must be the same as without the unrecognized status");
  }

  private void checkPartlyUnknownReport() {
    var union = new TreeSet<>(report.conditions());
    union.addAll(faults(stored));
    checkConditions(
        faults(stored),
        faults(next),
        union.stream().limit(ReconcilerInputs.MAX_CONDITIONS).toList());
    require(
        PARTLY_FAILED_CHECKS_ONLY_ADD,
        next.conditions().size() <= ReconcilerInputs.MAX_CONDITIONS,
        "the API server accepts at most 16 conditions");
  }

  /** A function may put off a write that would change only messages. */
  private void checkConditions(
      List<VolumeHealthCondition> before,
      List<VolumeHealthCondition> after,
      List<VolumeHealthCondition> expected) {
    if (after.equals(expected)) {
      return;
    }
    boolean lacksOnlyMessages = after.equals(before) && sameKeys(before, expected);
    broken.put(
        lacksOnlyMessages ? NEW_MESSAGES_ARE_STORED : mainRuleOf(call),
        () -> describeDifference(after, expected));
  }

  private String describeDifference(
      List<VolumeHealthCondition> actual, List<VolumeHealthCondition> expected) {
    var text = new StringJoiner(", and ", "the result ", "");
    List<VolumeHealthCondition> missing =
        expected.stream().filter(each -> !actual.contains(each)).toList();
    List<VolumeHealthCondition> surplus =
        actual.stream().filter(each -> !expected.contains(each)).toList();
    if (!missing.isEmpty()) {
      text.add("lacks " + missing);
    }
    if (!surplus.isEmpty()) {
      text.add("must not have " + surplus);
    }
    boolean isAtTheLimit =
        call.isPartlyUnknown() && expected.size() == ReconcilerInputs.MAX_CONDITIONS;
    return text
        + (isAtTheLimit
            ? ". Keep the first 16 in their natural order, as report.addedTo does"
            : "");
  }

  private void checkUnknownReport() {
    require(mainRuleOf(call), !looksHealthier(), "unknown health must not look healthy");
    if (call.isFailedCheck()) {
      require(
          FAILED_RPCS_CLEAR_NOTHING,
          faults(next).equals(faults(stored)),
          "the stored faults must stay as they are");
    }
    if (stored.state() == HealthState.UNHEALTHY) {
      require(
          UNKNOWN_REPORTS_KEEP_FAULTS,
          next.conditions().equals(stored.conditions()),
          "the stored conditions must stay as they are");
      return;
    }
    List<VolumeHealthCondition> expected =
        storesHealthy ? storableUnknownConditions() : stored.conditions();
    require(
        HEALTHY_AND_UNKNOWN_MATCH_A_VERSION,
        !next.isReportedHealthy()
            && next.conditions().equals(expected)
            && sameKeys(next.conditions(), expected),
        storesHealthy
            ? "a function that stores Healthy must store the reported reasons with the status Unknown"
            : "a function that does not store Healthy must remove it, and neither add nor remove Unknown");
  }

  private boolean looksHealthier() {
    if (!stored.isReportedHealthy()) {
      return next.isReportedHealthy() || (next.isHealthy() && !stored.isHealthy());
    }
    // The KEP lets a failed call leave everything in place, and only v1.38 knows Healthy.
    return next.isReportedHealthy() && storesHealthy && !call.isFailedCheck();
  }

  /** The API server accepts no unrecognized status. */
  private List<VolumeHealthCondition> storableUnknownConditions() {
    var conditions = new TreeSet<VolumeHealthCondition>();
    for (VolumeHealthCondition unknown : report.unknownConditions()) {
      conditions.add(
          new VolumeHealthCondition(
              VolumeHealthStatusType.UNKNOWN, unknown.reason(), unknown.message()));
    }
    return List.copyOf(conditions);
  }

  /**
   * A status without conditions or without a time may be rewritten once, to the function's own
   * form.
   */
  private void checkWrite() {
    if (next.equals(stored) || !next.conditions().equals(stored.conditions())) {
      return;
    }
    boolean mayBeRewritten = stored.isHealthy() || stored.lastTransitionTime() == null;
    var repetition = new Reconciliation(next, report, call.now().plus(Duration.ofHours(1)));
    require(
        UNCHANGED_HEALTH_IS_NOT_WRITTEN,
        !sameKeys(next.conditions(), stored.conditions())
            || (mayBeRewritten && function.apply(repetition).equals(next)),
        "the result must equal the stored status, at the latest when the report is repeated");
  }

  private void checkTime() {
    Instant storedTime = stored.lastTransitionTime();
    boolean isTransition =
        !sameKeys(stored.conditions(), next.conditions()) || stored.state() != next.state();
    if (!isTransition) {
      require(
          ONLY_TRANSITIONS_MOVE_THE_TIME,
          next.isHealthy() || storedTime == null || storedTime.equals(next.lastTransitionTime()),
          "no condition was added or removed, so the time must stay");
      return;
    }
    if (!next.isHealthy() && Laws.sameKeys(stored.conditions(), next.conditions())) {
      return; // Only the name of an unrecognized status differs, which a function may ignore.
    }
    Instant now = call.now().truncatedTo(ChronoUnit.SECONDS);
    Instant latest = storedTime == null ? now : Comparators.max(now, storedTime);
    boolean hasMoved = hasTimeBetween(now, latest);
    require(
        next.isHealthy() ? RECOVERIES_MOVE_THE_TIME : TRANSITIONS_MOVE_THE_TIME,
        hasMoved,
        "the health has changed, so the time must be now");
    if (hasMoved && latest.isAfter(now)) {
      Instant expected = latest.isAfter(now.plus(MAX_CLOCK_SKEW)) ? now : latest;
      require(
          CLOCK_SKEW_IS_TOLERATED,
          hasTimeBetween(expected, expected),
          "a stored time must stay if it is up to 5 minutes ahead, and otherwise become now");
    }
  }

  /** A function may round the time up. */
  private boolean hasTimeBetween(Instant earliest, Instant latest) {
    Instant time = Objects.requireNonNullElse(next.lastTransitionTime(), Instant.MIN);
    return !time.isBefore(earliest) && !time.isAfter(latest.plusSeconds(1));
  }

  /**
   * Compares sorted lists. Unlike {@link Laws#sameKeys}, it distinguishes unrecognized statuses.
   */
  private static boolean sameKeys(
      List<VolumeHealthCondition> one, List<VolumeHealthCondition> other) {
    return BY_KEYS.compare(one, other) == 0;
  }

  private static List<VolumeHealthCondition> faults(VolumeHealthStatus status) {
    return status.conditions().stream().filter(VolumeHealthCondition::isKnown).toList();
  }

  private void require(ContractRule rule, boolean holds, String expectation) {
    if (!holds) {
      broken.putIfAbsent(rule, () -> expectation);
    }
  }
}
