package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.model.VolumeHealthStatus.ABSENT;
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

import com.google.common.base.Ascii;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.HealthReconciler;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A reconciler that differs from {@link HealthReconciler} by one bug, with the rule that must find
 * it. It is written for Kubernetes v1.37, unless it names another version.
 */
enum ReconcilerBug {
  NEVER_STORES(REPORTS_ARE_STORED),
  STAYS_HEALTHY(REPORTS_ARE_STORED),
  MERGES(REPORTS_REPLACE_CONDITIONS),
  KEEPS_TEN_CONDITIONS(REPORTS_REPLACE_CONDITIONS),
  KEEPS_OLD_MESSAGES_IN_A_TRANSITION(REPORTS_REPLACE_CONDITIONS),
  NEEDS_A_STORED_TIME(UNCHANGED_HEALTH_IS_NOT_WRITTEN),
  NEVER_CLEARS_UNKNOWN(RECOVERY_CLEARS_CONDITIONS),
  DEBOUNCES_RECOVERIES(RECOVERY_CLEARS_CONDITIONS),
  REFRESHES_HOURLY(UNCHANGED_HEALTH_IS_NOT_WRITTEN),
  REFRESHES_HEALTHY(UNCHANGED_HEALTH_IS_NOT_WRITTEN, V1_38),
  KEYS_BY_STATUS(TRANSITIONS_MOVE_THE_TIME),
  KEYS_BY_REASON(TRANSITIONS_MOVE_THE_TIME),
  IGNORES_THE_CASE_OF_REASONS(TRANSITIONS_MOVE_THE_TIME),
  KEYS_BY_THE_START_OF_REASONS(TRANSITIONS_MOVE_THE_TIME),
  COMPARES_REASONS_BY_IDENTITY(UNCHANGED_HEALTH_IS_NOT_WRITTEN),
  TRIMS_MESSAGES(REPORTS_ARE_STORED),
  STORES_ONLY_ASCII(REPORTS_ARE_STORED),
  MOVES_THE_TIME_FOR_A_MESSAGE(ONLY_TRANSITIONS_MOVE_THE_TIME),
  STORES_A_FAILED_CHECK(FAILED_RPCS_CLEAR_NOTHING, V1_38),
  EXPIRES_FAULTS_THAT_CANNOT_BE_CHECKED(FAILED_RPCS_CLEAR_NOTHING, V1_38),
  TAKES_NO_CONDITIONS_FOR_HEALTHY(UNKNOWN_IS_NOT_HEALTHY),
  DROPS_A_STORED_UNKNOWN(UNKNOWN_IS_NOT_HEALTHY),
  STORES_UNRECOGNIZED_STATUSES(UNKNOWN_IS_NOT_HEALTHY, V1_38),
  COPIES_THE_CONDITIONS_UNLESS_A_CHECK_FAILED(UNKNOWN_IS_NOT_HEALTHY),
  KEEPS_ITS_OWN_HEALTHY(UNKNOWN_IS_NOT_HEALTHY, V1_38),
  SKIPS_REPORTS_WITH_PROBLEMS(UNKNOWN_STATUSES_ARE_TOLERATED),
  IGNORES_MESSAGES(NEW_MESSAGES_ARE_STORED),
  A_PARTIAL_REPORT_REPLACES(FAILED_RPCS_CLEAR_NOTHING),
  A_PARTIAL_REPORT_IS_SKIPPED(PARTLY_FAILED_CHECKS_ONLY_ADD),
  A_PARTIAL_REPORT_EXCEEDS_THE_LIMIT(PARTLY_FAILED_CHECKS_ONLY_ADD),
  AN_UNRECOGNIZED_STATUS_REPLACES(UNKNOWN_REPORTS_KEEP_FAULTS, V1_38),
  KEEPS_THE_HEALTHY_OF_ANOTHER_WRITER(HEALTHY_AND_UNKNOWN_MATCH_A_VERSION),
  RECOVERS_WITHOUT_A_TIME(RECOVERIES_MOVE_THE_TIME),
  MOVES_THE_TIME_BACK(CLOCK_SKEW_IS_TOLERATED),
  NEVER_MOVES_THE_TIME_BACK(CLOCK_SKEW_IS_TOLERATED);

  /** How much of a reason {@link #KEYS_BY_THE_START_OF_REASONS} compares. */
  private static final int COMPARED_CHARS = 63;

  final ContractRule rule;
  private final KubernetesVersion version;

  ReconcilerBug(ContractRule rule) {
    this(rule, KubernetesVersion.V1_37);
  }

  ReconcilerBug(ContractRule rule, KubernetesVersion version) {
    this.rule = rule;
    this.version = version;
  }

  VolumeHealthStatus reconcile(VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
    VolumeHealthStatus correct = HealthReconciler.reconcile(stored, report, now, version);
    Instant storedTime = stored.lastTransitionTime();
    Duration age = storedTime == null ? Duration.ZERO : Duration.between(storedTime, now);
    HealthChange change = HealthChange.between(stored, correct);
    // A wholly unknown report is that of a failed check, or has only unrecognized statuses.
    boolean isWhollyUnknown = report.state() == HealthState.UNKNOWN;
    boolean hasOnlyUnrecognizedStatuses =
        isWhollyUnknown && !report.equals(VolumeHealthReport.UNKNOWN);
    boolean isPartlyUnknown = report.isUnknown() && !report.faults().isEmpty();
    return switch (this) {
      case NEVER_STORES -> stored;
      case STAYS_HEALTHY -> stored.isReportedHealthy() ? stored : correct;
      case MERGES ->
          new VolumeHealthStatus(report.addedTo(stored.conditions()), correct.lastTransitionTime());
      case KEEPS_TEN_CONDITIONS ->
          correct.conditions().size() > 10
              ? new VolumeHealthStatus(
                  correct.conditions().subList(0, 10), correct.lastTransitionTime())
              : correct;
      case KEEPS_OLD_MESSAGES_IN_A_TRANSITION ->
          change == HealthChange.CONDITIONS
              ? new VolumeHealthStatus(
                  correct.conditions().stream()
                      .map(each -> stored.get(each.status(), each.reason()).orElse(each))
                      .toList(),
                  correct.lastTransitionTime())
              : correct;
      case NEEDS_A_STORED_TIME -> // It throws a NullPointerException if a fault has no time.
          stored.isHealthy() || storedTime.isAfter(Instant.MIN) ? correct : stored;
      case NEVER_CLEARS_UNKNOWN ->
          report.isHealthy() && stored.state() == HealthState.UNKNOWN ? stored : correct;
      case DEBOUNCES_RECOVERIES -> // It ignores a recovery within 30 seconds of the last change.
          report.isHealthy() && age.toSeconds() > 0 && age.toSeconds() < 30 ? stored : correct;
      case REFRESHES_HOURLY ->
          age.toHours() > 0 && !stored.isHealthy() ? correct.since(now) : correct;
      case REFRESHES_HEALTHY ->
          report.isHealthy() ? VolumeHealthStatus.reportedHealthy(now) : correct;
      case KEYS_BY_STATUS -> keyedBy(VolumeHealthCondition::status, stored, correct);
      case KEYS_BY_REASON -> keyedBy(VolumeHealthCondition::reason, stored, correct);
      case IGNORES_THE_CASE_OF_REASONS ->
          keyedBy(each -> each.status() + Ascii.toLowerCase(each.reason()), stored, correct);
      case KEYS_BY_THE_START_OF_REASONS ->
          keyedBy(
              each -> each.status() + Ascii.truncate(each.reason(), COMPARED_CHARS, ""),
              stored,
              correct);
      case COMPARES_REASONS_BY_IDENTITY ->
          report.faults().stream()
                  .allMatch(each ->
                      stored.conditions().stream().anyMatch(old -> old.reason() == each.reason()))
              ? correct
              : correct.since(now);
      case TRIMS_MESSAGES -> withMessages(String::strip, correct);
      case STORES_ONLY_ASCII ->
          withMessages(message -> message.replaceAll("\\P{ASCII}", "?"), correct);
      case MOVES_THE_TIME_FOR_A_MESSAGE ->
          change == HealthChange.MESSAGES ? correct.since(now) : correct;
      case STORES_A_FAILED_CHECK -> isWhollyUnknown ? forgetFaults(stored, report, now) : correct;
      case EXPIRES_FAULTS_THAT_CANNOT_BE_CHECKED ->
          isWhollyUnknown && age.toDays() > 0 ? forgetFaults(stored, report, now) : correct;
      case TAKES_NO_CONDITIONS_FOR_HEALTHY -> report.faults().isEmpty() ? ABSENT : correct;
      case DROPS_A_STORED_UNKNOWN -> correct.state() == HealthState.UNKNOWN ? ABSENT : correct;
      // An unknown report must replace a stored Healthy with Unknown in v1.38, and must remove it
      // in v1.37, where only another writer can have stored it.
      case KEEPS_ITS_OWN_HEALTHY, KEEPS_THE_HEALTHY_OF_ANOTHER_WRITER ->
          isWhollyUnknown ? stored : correct;
      case SKIPS_REPORTS_WITH_PROBLEMS -> report.problems().isEmpty() ? correct : stored;
      case IGNORES_MESSAGES -> change == HealthChange.MESSAGES ? stored : correct;
      case A_PARTIAL_REPORT_REPLACES ->
          isPartlyUnknown
              ? HealthReconciler.reconcile(stored, VolumeHealthReport.of(report.faults()), now)
              : correct;
      case A_PARTIAL_REPORT_IS_SKIPPED -> isPartlyUnknown ? stored : correct;
      case A_PARTIAL_REPORT_EXCEEDS_THE_LIMIT ->
          isPartlyUnknown
              ? new VolumeHealthStatus(
                  Stream.concat(report.faults().stream(), stored.conditions().stream())
                      .filter(VolumeHealthCondition::isKnown)
                      .toList(),
                  correct.lastTransitionTime())
              : correct;
      case AN_UNRECOGNIZED_STATUS_REPLACES ->
          hasOnlyUnrecognizedStatuses ? forgetFaults(stored, report, now) : correct;
      case COPIES_THE_CONDITIONS_UNLESS_A_CHECK_FAILED ->
          hasOnlyUnrecognizedStatuses ? storeUnknown(stored, report, now) : correct;
      case STORES_UNRECOGNIZED_STATUSES -> // It stores them as reported, instead of as Unknown.
          correct.state() == HealthState.UNKNOWN ? storeUnknown(stored, report, now) : correct;
      case RECOVERS_WITHOUT_A_TIME -> change == HealthChange.RECOVERED ? ABSENT : correct;
      // It uses now even if the stored time is slightly ahead, as with clock skew.
      case MOVES_THE_TIME_BACK -> change == HealthChange.CONDITIONS ? correct.since(now) : correct;
      // It keeps a stored time even if that is too far ahead to be clock skew.
      case NEVER_MOVES_THE_TIME_BACK -> age.isNegative() ? correct.since(storedTime) : correct;
    };
  }

  /** Reconciles as if the stored faults were not there. */
  private VolumeHealthStatus forgetFaults(
      VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
    VolumeHealthStatus before = stored.faults().isEmpty() ? stored : ABSENT;
    return HealthReconciler.reconcile(before, report, now, version);
  }

  /** Replaces the stored conditions, even faults, with the report's unknown ones as they are. */
  private static VolumeHealthStatus storeUnknown(
      VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
    List<VolumeHealthCondition> unknown = report.unknownConditions();
    boolean hasSameKeys = Conditions.sameKeys(unknown, stored.conditions());
    return new VolumeHealthStatus(unknown, hasSameKeys ? stored.lastTransitionTime() : now);
  }

  private static VolumeHealthStatus withMessages(
      UnaryOperator<String> change, VolumeHealthStatus status) {
    return new VolumeHealthStatus(
        status.conditions().stream()
            .map(each -> each.with(each.reason(), change.apply(each.message())))
            .toList(),
        status.lastTransitionTime());
  }

  /** Keeps the time unless the set of these keys changes. */
  private static VolumeHealthStatus keyedBy(
      Function<VolumeHealthCondition, Object> key,
      VolumeHealthStatus stored,
      VolumeHealthStatus correct) {
    Set<Object> before = stored.conditions().stream().map(key).collect(Collectors.toSet());
    Set<Object> after = correct.conditions().stream().map(key).collect(Collectors.toSet());
    return before.equals(after) && !after.isEmpty()
        ? correct.since(stored.lastTransitionTime())
        : correct;
  }
}
