package io.github.csihealth.csi.driver;

import static java.util.stream.Collectors.joining;

import com.google.common.base.Strings;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import io.github.csihealth.csi.RedactedText;
import io.github.csihealth.csi.internal.mapping.EntryFields;
import io.github.csihealth.csi.internal.mapping.PartialReports;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Sanitizes the reports for one request: it redacts the request's secrets, and logs the changes
 * that make a report valid for CSI.
 *
 * <p>Only a report's {@code conditions()} are redacted. Its {@code unknownConditions()} are never
 * sent.
 */
final class SafeReports {

  /**
   * Replaces the whole of a reason that may reveal a secret. Controllers act on reasons, so a
   * reason is never masked only in part.
   */
  private static final String REDACTED = "Redacted";

  /**
   * Matches a reason that the model has repaired, as "not valid" becomes {@code notValid_769bd23d}.
   * That is, a whole word that ends with an underscore and a hash of eight hex digits. Its letters
   * or its hash may reveal a secret in the original.
   */
  private static final Pattern REPAIRED_REASON =
      Pattern.compile("(?<![\\w,:*])[\\w,:*]*_[0-9a-f]{8}\\b");

  private static final String NO_ID = "a report without a volume ID was left out of the list";

  private final boolean hasSecrets;
  private final UnaryOperator<String> redactor;
  private final ProblemLog log;

  SafeReports(HealthRequest request, ProblemLog log) {
    this.hasSecrets = !request.secrets().isEmpty();
    this.redactor = RedactedText.withoutValues(request.secrets());
    this.log = log;
  }

  /**
   * Returns the reports that have a volume ID, which CSI requires of a list entry. Logs if any has
   * none.
   */
  Map<String, VolumeHealthReport> dropReportsWithoutId(Map<String, VolumeHealthReport> volumes) {
    if (volumes.keySet().stream().noneMatch(Strings::isNullOrEmpty)) {
      log.clear(ProblemLog.NO_VOLUME);
      return volumes;
    }
    log.report(ProblemLog.NO_VOLUME, /* key= */ NO_ID, /* text= */ NO_ID);
    return Maps.filterKeys(volumes, volumeId -> !Strings.isNullOrEmpty(volumeId));
  }

  /** Returns the sanitized reports of the volumes that are not healthy. */
  ImmutableMap<String, VolumeHealthReport> sanitizeAndDropHealthy(
      Map<String, VolumeHealthReport> volumes) {
    var unhealthy = ImmutableMap.<String, VolumeHealthReport>builder();
    volumes.forEach(
        (volumeId, report) -> {
          VolumeHealthReport safe = sanitizeVolume(volumeId, report);
          if (!safe.equals(VolumeHealthReport.HEALTHY)) {
            unhealthy.put(volumeId, safe);
          }
        });
    return unhealthy.build();
  }

  /** Returns a volume's report without secrets, and logs its repairs and truncations. */
  VolumeHealthReport sanitizeVolume(String volumeId, VolumeHealthReport report) {
    var conditions = redactConditions(report.conditions(), report.problems());
    // A wholly unknown report needs no changes, so logChanges would clear the volume's logged
    // problem. But a failed check does not show that the problem is gone.
    boolean isWhollyUnknown = report.equals(VolumeHealthReport.UNKNOWN);
    if (!isWhollyUnknown) {
      logChanges(volumeId, repairsOf(report, VolumeHealthReport.UNKNOWN), conditions);
    }
    if (conditions.equals(report.conditions())) {
      return report;
    }
    boolean hasFailedCheck = report.isUnknown();
    return hasFailedCheck ? PartialReports.ofVolume(conditions) : VolumeHealthReport.of(conditions);
  }

  /** Does for the storage's report what {@link #sanitizeVolume} does for a volume's. */
  StorageHealthReport sanitizeStorage(StorageHealthReport report) {
    var conditions = redactConditions(report.conditions(), report.problems());
    boolean isWhollyUnknown = report.equals(StorageHealthReport.UNKNOWN);
    if (!isWhollyUnknown) {
      logChanges(ProblemLog.NO_VOLUME, repairsOf(report, StorageHealthReport.UNKNOWN), conditions);
    }
    if (conditions.equals(report.conditions())) {
      return report;
    }
    boolean hasFailedCheck = report.isUnknown();
    return hasFailedCheck
        ? PartialReports.ofStorage(conditions)
        : StorageHealthReport.of(conditions);
  }

  /**
   * Returns the descriptions of what the model has changed to make a report valid. These are the
   * report's problems, except the one that only marks a failed check.
   *
   * @param failedCheck the {@code UNKNOWN} report of the same type, which has only that marker
   */
  private static List<String> repairsOf(HealthReport<?> report, HealthReport<?> failedCheck) {
    return report.problems().stream()
        .filter(problem -> !failedCheck.problems().contains(problem))
        .toList();
  }

  /**
   * Describes the texts that are too long for CSI. A description omits the message and its length,
   * so that a message that changes with each call is still one problem.
   */
  private static List<String> truncations(List<? extends HealthCondition<?>> conditions) {
    String truncated = " truncated to CSI's limit of " + EntryFields.MAX_STRING_BYTES + " bytes: ";
    var truncations = new ArrayList<String>();
    for (HealthCondition<?> condition : conditions) {
      if (!EntryFields.fits(condition.reason())) {
        truncations.add("reason" + truncated + condition.reason());
      }
      if (!EntryFields.fits(condition.message())) {
        truncations.add("message" + truncated + condition.reason());
      }
    }
    return truncations;
  }

  /**
   * Logs the repairs of a report, and the texts that its response will truncate.
   *
   * @param sent the conditions after redaction, which changes the length of their texts
   */
  private void logChanges(
      String volumeId, List<String> repairs, List<? extends HealthCondition<?>> sent) {
    var problems = new ArrayList<>(repairs);
    problems.addAll(truncations(sent));
    if (problems.isEmpty()) {
      log.clear(volumeId);
      return;
    }
    String changes = problems.stream().map(this::redactProblem).collect(joining("; "));
    // The key omits the volume ID, because the problems of volumes often differ only in that.
    String key = changes.replace(volumeId, "");
    log.report(volumeId, key, "the report was changed to make it valid: " + changes);
  }

  private String redactProblem(String problem) {
    if (!hasSecret(problem)) {
      return problem;
    }
    return REPAIRED_REASON.matcher(redactor.apply(problem)).replaceAll(REDACTED);
  }

  /**
   * Returns the conditions without secrets in their reasons and messages.
   *
   * @param problems the problems of the same report, which quote the originals of repaired reasons
   */
  private <C extends HealthCondition<C>> List<C> redactConditions(
      List<C> conditions, List<String> problems) {
    if (!hasSecrets) {
      return conditions;
    }
    boolean problemsHaveSecret = problems.stream().anyMatch(this::hasSecret);
    return conditions.stream()
        .map(
            condition ->
                condition.with(
                    redactReason(condition.reason(), problemsHaveSecret),
                    redactor.apply(condition.message())))
        .toList();
  }

  private String redactReason(String reason, boolean problemsHaveSecret) {
    if (hasSecret(reason)) {
      return REDACTED;
    }
    boolean mayBeRepairedSecret = problemsHaveSecret && REPAIRED_REASON.matcher(reason).find();
    return mayBeRepairedSecret ? REDACTED : reason;
  }

  private boolean hasSecret(String text) {
    return !redactor.apply(text).equals(text);
  }
}
