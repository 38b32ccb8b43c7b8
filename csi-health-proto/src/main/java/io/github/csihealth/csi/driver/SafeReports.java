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
 * Reports as they may leave the driver: without the secrets of the request. What was changed to
 * make them valid is logged.
 */
final class SafeReports {

  /** Programs decide by reasons, so one with a secret is not changed but replaced. */
  private static final String REDACTED = "Redacted";

  /** A reason that was made valid. Its letters or its hash may reveal a secret in the original. */
  private static final Pattern REWRITTEN = Pattern.compile("(?<![\\w,:*])[\\w,:*]*_[0-9a-f]{8}\\b");

  private static final String NO_ID = "a report without a volume ID was left out of the list";

  private final boolean hasSecrets;
  private final UnaryOperator<String> redacted;
  private final ProblemLog log;

  SafeReports(HealthRequest request, ProblemLog log) {
    this.hasSecrets = !request.secrets().isEmpty();
    this.redacted = RedactedText.withoutValues(request.secrets());
    this.log = log;
  }

  /** Returns the reports that have a volume ID, which CSI requires of a list entry. */
  Map<String, VolumeHealthReport> withIds(Map<String, VolumeHealthReport> volumes) {
    if (volumes.keySet().stream().noneMatch(Strings::isNullOrEmpty)) {
      log.remove("");
      return volumes;
    }
    log.add("", NO_ID, NO_ID);
    return Maps.filterKeys(volumes, volumeId -> !Strings.isNullOrEmpty(volumeId));
  }

  /** Returns the safe reports of the volumes that are not healthy. */
  ImmutableMap<String, VolumeHealthReport> unhealthy(Map<String, VolumeHealthReport> volumes) {
    var unhealthy = ImmutableMap.<String, VolumeHealthReport>builder();
    volumes.forEach(
        (volumeId, report) -> {
          VolumeHealthReport safe = volume(volumeId, report);
          if (!safe.equals(VolumeHealthReport.HEALTHY)) {
            unhealthy.put(volumeId, safe);
          }
        });
    return unhealthy.build();
  }

  VolumeHealthReport volume(String volumeId, VolumeHealthReport report) {
    var conditions = safe(report.conditions(), report.problems());
    if (!report.equals(VolumeHealthReport.UNKNOWN)) {
      log(volumeId, repairs(report, VolumeHealthReport.UNKNOWN), conditions);
    }
    if (conditions.equals(report.conditions())) {
      return report; // Its unknown conditions are not sent.
    }
    return report.isUnknown()
        ? PartialReports.ofVolume(conditions)
        : VolumeHealthReport.of(conditions);
  }

  StorageHealthReport storage(StorageHealthReport report) {
    var conditions = safe(report.conditions(), report.problems());
    if (!report.equals(StorageHealthReport.UNKNOWN)) {
      log("", repairs(report, StorageHealthReport.UNKNOWN), conditions);
    }
    if (conditions.equals(report.conditions())) {
      return report;
    }
    return report.isUnknown()
        ? PartialReports.ofStorage(conditions)
        : StorageHealthReport.of(conditions);
  }

  /** A failed check is among the problems of a combined report, but is sent as it is. */
  private static List<String> repairs(HealthReport<?> report, HealthReport<?> failedCheck) {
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
  private void log(String volumeId, List<String> repairs, List<? extends HealthCondition<?>> sent) {
    var problems = new ArrayList<>(repairs);
    problems.addAll(truncations(sent));
    if (problems.isEmpty()) {
      log.remove(volumeId);
      return;
    }
    String changes = problems.stream().map(this::redactProblem).collect(joining("; "));
    // The problems of different volumes often differ only in the volume ID.
    String kind = changes.replace(volumeId, "");
    log.add(volumeId, kind, "the report was changed to make it valid: " + changes);
  }

  private String redactProblem(String problem) {
    if (!hasSecret(problem)) {
      return problem;
    }
    return REWRITTEN.matcher(redacted.apply(problem)).replaceAll(REDACTED);
  }

  private <C extends HealthCondition<C>> List<C> safe(List<C> conditions, List<String> problems) {
    if (!hasSecrets) {
      return conditions;
    }
    boolean hashesAreSafe = problems.stream().noneMatch(this::hasSecret);
    return conditions.stream()
        .map(
            condition -> {
              String reason = condition.reason();
              boolean isSafe =
                  !hasSecret(reason) && (hashesAreSafe || !REWRITTEN.matcher(reason).find());
              return condition.with(
                  isSafe ? reason : REDACTED, redacted.apply(condition.message()));
            })
        .toList();
  }

  private boolean hasSecret(String text) {
    return !redacted.apply(text).equals(text);
  }
}
