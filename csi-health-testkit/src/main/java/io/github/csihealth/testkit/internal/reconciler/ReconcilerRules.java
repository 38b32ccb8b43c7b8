package io.github.csihealth.testkit.internal.reconciler;

import static io.github.csihealth.testkit.contract.ContractRule.CLOCK_SKEW_IS_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_RPCS_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.HEALTHY_AND_UNKNOWN_MATCH_A_VERSION;
import static io.github.csihealth.testkit.contract.ContractRule.NEW_MESSAGES_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.ONLY_TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.ORDER_IS_NO_CHANGE;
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
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.contract.ContractRule;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Judges one call of a reconcile function. It does not use the SDK's own reconciler, because the
 * contracts also test that reconciler.
 *
 * <p>The function gets the {@code stored} status and a {@code report}, and returns the {@code next}
 * status. A <em>fault</em> is a condition with a known status. An <em>unrecognized</em> status is
 * one that no Kubernetes version defines yet. The report decides which checks apply:
 *
 * <ul>
 *   <li>A report with an unrecognized status to ignore must have the same result as without it.
 *   <li>A wholly unknown report must keep the stored faults, and must not look healthy.
 *   <li>A partly unknown report must keep the stored faults too. That it adds its own is optional.
 *   <li>A known report replaces the stored conditions.
 * </ul>
 *
 * <p>The key of a condition is all that identifies it, which excludes its message and time.
 * Conditions are compared in three ways:
 *
 * <ul>
 *   <li>{@code equals} compares keys, messages and times. {@link HealthKind#conditionsOf} removes
 *       the times for this.
 *   <li>{@link #sameKeys} and the natural order compare only keys.
 *   <li>{@link #withoutUnrecognizedNames} and {@link #keysIgnoringUnrecognizedNames} treat all
 *       unrecognized statuses alike, whatever their names.
 * </ul>
 *
 * <p>"Healthy" occurs in three senses:
 *
 * <ul>
 *   <li>{@code isHealthy()} means that a status or a report has no conditions.
 *   <li>{@link #isReportedHealthy} means that a status also says {@code Healthy} explicitly, which
 *       only Kubernetes v1.38 can store.
 *   <li>{@code functionStoresHealthy} means that the function under test writes that explicit
 *       {@code Healthy} for a healthy volume.
 * </ul>
 */
public final class ReconcilerRules<C extends HealthCondition<C>> {
  /** The rules that apply to a reconcile function. */
  public static final List<ContractRule> ALL =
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

  private final HealthKind<C> kind;
  private final Function<Reconciliation<C>, Health<C>> function;
  private final Reconciliation<C> call;
  private final Health<C> stored;
  private final HealthReport<C> report;
  private final Health<C> next;
  private final boolean functionStoresHealthy;
  private final Map<ContractRule, Supplier<String>> broken = new LinkedHashMap<>();

  /**
   * Prepares to judge a call and its result.
   *
   * @param functionStoresHealthy the result of {@link #probeStoresHealthy}
   * @param next the status that the function returned for the call
   */
  public ReconcilerRules(
      Function<Reconciliation<C>, Health<C>> function,
      boolean functionStoresHealthy,
      Reconciliation<C> call,
      Health<C> next) {
    this.function = function;
    this.call = call;
    this.next = next;
    this.functionStoresHealthy = functionStoresHealthy;
    kind = call.kind();
    stored = call.stored();
    report = call.report();
  }

  /**
   * Calls the function to find out whether it stores {@code Healthy} for a volume without a status,
   * as for Kubernetes v1.38.
   */
  public static <C extends HealthCondition<C>> boolean probeStoresHealthy(
      HealthKind<C> kind, Function<Reconciliation<C>, Health<C>> function) {
    var call =
        new Reconciliation<>(kind, kind.absent(), kind.report(List.of()), ReconcilerInputs.START);
    try {
      return isReportedHealthy(function.apply(call));
    } catch (RuntimeException | AssertionError e) {
      return false; // The same call is among the inputs, and is reported then.
    }
  }

  /** Returns the rule that says what the call must do with the conditions. */
  public static <C extends HealthCondition<C>> ContractRule mainRuleOf(Reconciliation<C> call) {
    if (call.isWhollyUnknown()) {
      return call.isFailedCheck() ? FAILED_RPCS_CLEAR_NOTHING : UNKNOWN_IS_NOT_HEALTHY;
    }
    if (call.isPartlyUnknown()) {
      // What to do with more faults than the API server accepts is a choice of the SDK.
      boolean exceedsLimit = reportedAndStoredFaults(call).size() > ReconcilerInputs.MAX_CONDITIONS;
      return exceedsLimit ? PARTLY_FAILED_CHECKS_ONLY_ADD : FAILED_RPCS_CLEAR_NOTHING;
    }
    if (call.hasIgnoredCondition()) {
      return UNKNOWN_STATUSES_ARE_TOLERATED;
    }
    return ruleFor(call.kind().conditionsOf(call.stored()), call.report().faults());
  }

  /** Returns the rule that says what must happen when one known report follows another. */
  public static <C> ContractRule ruleFor(List<C> before, List<C> after) {
    if (Set.copyOf(before).equals(Set.copyOf(after))) {
      return before.equals(after) ? UNCHANGED_HEALTH_IS_NOT_WRITTEN : ORDER_IS_NO_CHANGE;
    }
    if (after.isEmpty()) {
      return RECOVERY_CLEARS_CONDITIONS;
    }
    return before.isEmpty() ? REPORTS_ARE_STORED : REPORTS_REPLACE_CONDITIONS;
  }

  /**
   * Returns each rule that the result breaks, with a text that says what the rule expects. Rules
   * about conditions come first. Some checks call the function again.
   */
  public Map<ContractRule, Supplier<String>> findUnmetExpectations() {
    if (call.hasIgnoredCondition()) {
      checkUnrecognizedStatusIsIgnored();
    } else {
      checkAllOtherRules();
    }
    return broken;
  }

  private void checkAllOtherRules() {
    if (call.isWhollyUnknown()) {
      checkUnknownReport();
    } else if (call.isPartlyUnknown()) {
      checkPartlyUnknownReport();
    } else {
      checkKnownReport();
    }
    checkNoNeedlessWrite();
    if (stored instanceof VolumeHealthStatus before && next instanceof VolumeHealthStatus after) {
      checkSharedTime(before.lastTransitionTime(), after.lastTransitionTime());
    }
    if (stored instanceof StorageHealthStatus before && next instanceof StorageHealthStatus after) {
      checkTimeOfEachCondition(before, after);
    }
  }

  private void checkKnownReport() {
    checkConditions(
        mainRuleOf(call), kind.conditionsOf(stored), kind.conditionsOf(next), report.faults());
    if (report.isHealthy() && next.isHealthy()) {
      boolean mustStoreHealthy = functionStoresHealthy || isReportedHealthy(stored);
      boolean healthyMatchesVersion = isReportedHealthy(next) == mustStoreHealthy;
      boolean rewritesSameState = next.state() == stored.state() && !next.equals(stored);
      require(
          HEALTHY_AND_UNKNOWN_MATCH_A_VERSION,
          healthyMatchesVersion && !rewritesSameState,
          "Healthy must be stored always or never, and a stored status that is still true must stay");
    }
  }

  private void checkUnrecognizedStatusIsIgnored() {
    var without = new Reconciliation<>(kind, stored, kind.report(report.faults()), call.now());
    Health<C> expected = function.apply(without);
    // Like the kubelet of v1.38, a function may store a further condition Unknown.
    boolean hasUnknown = next.conditions().stream().anyMatch(each -> !each.isKnown());
    boolean addsOnlyUnknown = hasUnknown && faults(next).equals(faults(expected));
    require(
        UNKNOWN_STATUSES_ARE_TOLERATED,
        next.equals(expected) || addsOnlyUnknown,
        "the result must be the same as without the unrecognized status");
  }

  private void checkPartlyUnknownReport() {
    checkNoStoredFaultIsLost();
    List<C> mostSevere =
        reportedAndStoredFaults(call).stream().limit(ReconcilerInputs.MAX_CONDITIONS).toList();
    checkConditions(PARTLY_FAILED_CHECKS_ONLY_ADD, faults(stored), faults(next), mostSevere);
    require(
        PARTLY_FAILED_CHECKS_ONLY_ADD,
        next.conditions().size() <= ReconcilerInputs.MAX_CONDITIONS,
        "the API server accepts at most 16 conditions");
  }

  private void checkNoStoredFaultIsLost() {
    var kept = new TreeSet<>(faults(next)); // The set compares only keys.
    List<C> lost =
        faults(stored).stream()
            .filter(fault -> !kept.contains(fault) && !hasNoRoomFor(fault, kept))
            .toList();
    if (!lost.isEmpty()) {
      broken.put(
          FAILED_RPCS_CLEAR_NOTHING,
          () ->
              "the result has lost %s, which the failed check may have found. If report.isUnknown(), keep the stored faults, as report.addedTo does"
                  .formatted(lost));
    }
  }

  /** Whether the kept faults fill a status, and none of them is less severe than this fault. */
  private boolean hasNoRoomFor(C fault, Set<C> kept) {
    return kept.size() >= ReconcilerInputs.MAX_CONDITIONS
        && kept.stream()
            .noneMatch(each -> kind.severityOf(fault).isMoreSevereThan(kind.severityOf(each)));
  }

  /** Returns the reported conditions and the stored faults, the most severe first. */
  private static <C extends HealthCondition<C>> Set<C> reportedAndStoredFaults(
      Reconciliation<C> call) {
    // The set keeps the first condition of each key. The report goes in first, so that its messages
    // replace the stored messages.
    var union = new TreeSet<>(call.report().faults());
    union.addAll(call.kind().conditionsOf(call.stored()));
    union.removeIf(condition -> !condition.isKnown());
    return union;
  }

  /**
   * Compares the conditions of the result with the expected conditions. If the function has only
   * put off new messages, it breaks just the optional rule about messages.
   */
  private void checkConditions(ContractRule rule, List<C> before, List<C> after, List<C> expected) {
    if (after.equals(expected)) {
      return;
    }
    boolean lacksOnlyMessages = after.equals(before) && sameKeys(before, expected);
    broken.put(
        lacksOnlyMessages ? NEW_MESSAGES_ARE_STORED : rule,
        () -> describeDifference(after, expected));
  }

  private String describeDifference(List<C> actual, List<C> expected) {
    var text = new StringJoiner(", and ", "the result ", "");
    List<C> missing = expected.stream().filter(each -> !actual.contains(each)).toList();
    List<C> surplus = actual.stream().filter(each -> !expected.contains(each)).toList();
    if (!missing.isEmpty()) {
      text.add("lacks " + missing);
    }
    if (!surplus.isEmpty()) {
      text.add("must not have " + surplus);
    }
    boolean isAtTheLimit =
        call.isPartlyUnknown() && expected.size() == ReconcilerInputs.MAX_CONDITIONS;
    if (isAtTheLimit) {
      return text + ". Keep the first 16 in their natural order, as report.addedTo does";
    }
    return text.toString();
  }

  private void checkUnknownReport() {
    boolean looksHealthy = becomesHealthy() || keepsOutdatedHealthy();
    require(mainRuleOf(call), !looksHealthy, "unknown health must not look healthy");
    require(
        mainRuleOf(call),
        !addsUnrecognizedStatus(),
        "the API server rejects an unrecognized status. If report.isUnknown(), keep the stored status, as HealthReconciler.reconcile does");
    if (call.isFailedCheck()) {
      require(
          FAILED_RPCS_CLEAR_NOTHING,
          faults(next).equals(faults(stored)),
          "the stored faults must stay as they are");
    }
    if (stored.state() == HealthState.UNHEALTHY) {
      require(
          UNKNOWN_REPORTS_KEEP_FAULTS,
          withoutUnrecognizedNames(next).equals(withoutUnrecognizedNames(stored)),
          "the stored conditions must stay as they are");
    } else {
      checkUnknownReportWithoutStoredFault();
    }
  }

  private void checkUnknownReportWithoutStoredFault() {
    if (functionStoresHealthy) {
      requireOnlyConditions(
          storableUnknownConditions(),
          "a function that stores Healthy must store the reported reasons with the status Unknown");
    } else {
      requireOnlyConditions(
          kind.conditionsOf(stored),
          "a function that does not store Healthy must remove it, and neither add nor remove Unknown");
    }
  }

  /** Requires that the result has these conditions, and no explicit {@code Healthy}. */
  private void requireOnlyConditions(List<C> expected, String expectation) {
    require(
        HEALTHY_AND_UNKNOWN_MATCH_A_VERSION,
        !isReportedHealthy(next) && kind.conditionsOf(next).equals(expected),
        expectation);
  }

  /** Whether the result adds an explicit {@code Healthy}, or clears all stored conditions. */
  private boolean becomesHealthy() {
    boolean addsHealthy = isReportedHealthy(next) && !isReportedHealthy(stored);
    boolean clearsConditions = next.isHealthy() && !stored.isHealthy();
    return addsHealthy || clearsConditions;
  }

  /** Whether the result has the name of an unrecognized status that was not stored before. */
  private boolean addsUnrecognizedStatus() {
    return kind.conditionsOf(next).stream()
        .filter(each -> !kind.conditionsOf(stored).contains(each))
        .anyMatch(each -> !each.equals(kind.withoutStatusText(each)));
  }

  /** Whether the result keeps an explicit {@code Healthy} that the unknown report must remove. */
  private boolean keepsOutdatedHealthy() {
    // The KEP lets a failed call leave everything in place, and only v1.38 knows Healthy.
    boolean mustRemoveHealthy = functionStoresHealthy && !call.isFailedCheck();
    return mustRemoveHealthy && isReportedHealthy(stored) && isReportedHealthy(next);
  }

  /**
   * Returns the report's unknown conditions with the status {@code Unknown}, because the API server
   * accepts no unrecognized status.
   */
  private List<C> storableUnknownConditions() {
    var conditions = new TreeSet<C>();
    for (C unknown : report.unknownConditions()) {
      conditions.add(kind.unknown().with(unknown.reason(), unknown.message()));
    }
    return List.copyOf(conditions);
  }

  /**
   * Checks that the status stays as it is if its conditions do. A status without conditions or
   * without a time may be rewritten once, to the function's own form.
   */
  private void checkNoNeedlessWrite() {
    if (next.equals(stored) || !kind.conditionsOf(next).equals(kind.conditionsOf(stored))) {
      return;
    }
    boolean mayBeRewritten = stored.isHealthy() || kind.lacksTime(stored);
    var repetition = new Reconciliation<>(kind, next, report, call.now().plus(Duration.ofHours(1)));
    boolean settlesAfterOneWrite = mayBeRewritten && function.apply(repetition).equals(next);
    require(
        UNCHANGED_HEALTH_IS_NOT_WRITTEN,
        settlesAfterOneWrite,
        "the result must equal the stored status, at the latest when the report is repeated");
  }

  /** Checks the transition time of volume health, which all conditions share. */
  private void checkSharedTime(@Nullable Instant storedTime, @Nullable Instant nextTime) {
    boolean isTransition =
        !sameKeys(stored.conditions(), next.conditions()) || stored.state() != next.state();
    if (!isTransition) {
      boolean hasTimeToKeep = !next.isHealthy() && storedTime != null;
      require(
          ONLY_TRANSITIONS_MOVE_THE_TIME,
          !hasTimeToKeep || Objects.equals(storedTime, nextTime),
          "no condition was added or removed, so the time must stay");
      return;
    }
    if (onlyRenamesAnUnrecognizedStatus()) {
      return; // A function may ignore that name, so any time is accepted.
    }
    checkSharedTimeAfterTransition(storedTime, nextTime);
  }

  /** Whether a transition changes nothing but the name of an unrecognized status. */
  private boolean onlyRenamesAnUnrecognizedStatus() {
    if (next.isHealthy()) {
      return false; // From no status to Healthy is a real transition, although neither has keys.
    }
    return keysIgnoringUnrecognizedNames(stored).equals(keysIgnoringUnrecognizedNames(next));
  }

  private void checkSharedTimeAfterTransition(
      @Nullable Instant storedTime, @Nullable Instant nextTime) {
    Instant now = call.now().truncatedTo(ChronoUnit.SECONDS);
    // If the stored time is in the future, any time from now until then is accepted.
    Instant latest = storedTime == null ? now : Comparators.max(now, storedTime);
    boolean hasMoved = isBetween(nextTime, now, latest);
    require(
        next.isHealthy() ? RECOVERIES_MOVE_THE_TIME : TRANSITIONS_MOVE_THE_TIME,
        hasMoved,
        "the health has changed, so the time must be now");
    boolean isStoredInFuture = latest.isAfter(now);
    if (hasMoved && isStoredInFuture) {
      boolean isTooFarAhead = latest.isAfter(now.plus(ReconcilerInputs.MAX_CLOCK_SKEW));
      require(
          CLOCK_SKEW_IS_TOLERATED,
          isAbout(nextTime, isTooFarAhead ? now : latest),
          "a stored time must stay if it is up to 5 minutes ahead, and otherwise become now");
    }
  }

  /** Checks the transition times of storage health, where each condition has its own. */
  private void checkTimeOfEachCondition(StorageHealthStatus before, StorageHealthStatus after) {
    Instant now = call.now().truncatedTo(ChronoUnit.SECONDS);
    for (StorageHealthCondition condition : after.conditions()) {
      Instant time = condition.lastTransitionTime();
      int index = Collections.binarySearch(before.conditions(), condition);
      if (index < 0) {
        require(
            TRANSITIONS_MOVE_THE_TIME,
            isAbout(time, now),
            condition + " is new, so its time must be now");
      } else {
        Instant storedTime = before.conditions().get(index).lastTransitionTime();
        require(
            ONLY_TRANSITIONS_MOVE_THE_TIME,
            storedTime == null || storedTime.equals(time),
            condition + " was already stored, so it must keep its own time");
      }
    }
    if (after.isReportedHealthy() && !before.isReportedHealthy()) {
      require(
          RECOVERIES_MOVE_THE_TIME,
          isAbout(after.healthySince(), now),
          "the health has changed, so the time must be now");
    }
  }

  /** Whether the time is the expected time, or up to a second later. */
  private static boolean isAbout(@Nullable Instant time, Instant expected) {
    return isBetween(time, expected, expected);
  }

  /**
   * Whether the time is in this range, or up to a second later, because a function may round up.
   */
  private static boolean isBetween(@Nullable Instant time, Instant earliest, Instant latest) {
    return time != null && !time.isBefore(earliest) && !time.isAfter(latest.plusSeconds(1));
  }

  /** Whether two sorted lists have the same keys. */
  private boolean sameKeys(List<C> one, List<C> other) {
    return Comparators.lexicographical(Comparator.<C>naturalOrder()).compare(one, other) == 0;
  }

  private List<C> withoutUnrecognizedNames(Health<C> status) {
    return kind.conditionsOf(status).stream().map(kind::withoutStatusText).toList();
  }

  /** Returns the conditions without their messages and the names of unrecognized statuses. */
  private Set<C> keysIgnoringUnrecognizedNames(Health<C> status) {
    return Set.copyOf(
        withoutUnrecognizedNames(status).stream()
            .map(each -> each.with(each.reason(), ""))
            .toList());
  }

  private List<C> faults(Health<C> status) {
    return kind.conditionsOf(status).stream().filter(HealthCondition::isKnown).toList();
  }

  private static boolean isReportedHealthy(Health<?> status) {
    return status.state() == HealthState.REPORTED_HEALTHY;
  }

  private void require(ContractRule rule, boolean holds, String expectation) {
    if (!holds) {
      broken.putIfAbsent(rule, () -> expectation);
    }
  }
}
