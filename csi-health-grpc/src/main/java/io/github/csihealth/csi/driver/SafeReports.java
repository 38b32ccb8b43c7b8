package io.github.csihealth.csi.driver;

import static java.util.Objects.requireNonNull;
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
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Sanitizes the reports for one request: it redacts the request's secrets, and logs the changes
 * that make a report valid for CSI.
 *
 * <p>A report's {@code problems()} describe its <em>repairs</em>: what the model has changed to
 * make the report valid. They also mark a failed check. A report with a failed check is <em>wholly
 * unknown</em> if it holds nothing else, and <em>partly unknown</em> if other checks found faults.
 *
 * <p>Only a report's {@code faults()} are redacted. Its {@code unknownConditions()} are never sent.
 */
final class SafeReports {

  /**
   * Replaces the whole of a reason that may reveal a secret. Controllers act on reasons, so a
   * reason is never masked only in part.
   */
  private static final String REDACTED = "Redacted";

  /**
   * Matches one character of a reason. Kubernetes allows letters, digits, underscores, commas and
   * colons. The asterisk is included because the redactor replaces a secret with {@code ***}.
   */
  private static final String REASON_CHARACTER = "[\\w,:*]";

  /**
   * Matches the whole of a reason that the model has repaired, as "not valid" becomes {@code
   * notValid_769bd23d}. Such a reason ends with an underscore and a hash of eight hex digits. Its
   * letters or its hash may reveal a secret in the original.
   */
  private static final Pattern REPAIRED_REASON =
      Pattern.compile("(?<!" + REASON_CHARACTER + ")" + REASON_CHARACTER + "*_[0-9a-f]{8}\\b");

  /** The problem with which a volume's report only marks a failed check. It is not a repair. */
  private static final List<String> VOLUME_FAILURE_MARKER = VolumeHealthReport.UNKNOWN.problems();

  /** The problem with which the storage's report only marks a failed check. */
  private static final List<String> STORAGE_FAILURE_MARKER = StorageHealthReport.UNKNOWN.problems();

  private static final String CHANGED = "the report was changed to make it valid: ";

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

  /** Returns the sanitized reports of all volumes. */
  ImmutableMap<String, VolumeHealthReport> sanitizeVolumes(
      Map<String, VolumeHealthReport> volumes) {
    var sanitized = ImmutableMap.<String, VolumeHealthReport>builder();
    volumes.forEach((volumeId, report) -> {
      requireNonNull(
          report,
          () ->
              "the source returned null for volume %s; use VolumeHealthReport.HEALTHY, or UNKNOWN if its check failed"
                  .formatted(volumeId));
      sanitized.put(volumeId, sanitizeVolume(volumeId, report));
    });
    return sanitized.build();
  }

  /** Returns a volume's report without secrets, and logs its repairs and truncations. */
  VolumeHealthReport sanitizeVolume(String volumeId, VolumeHealthReport report) {
    var conditions = redactConditions(report.faults(), report.problems());
    // A wholly unknown report needs no changes, so logProblems would clear the volume's logged
    // problem. But a failed check does not show that the problem is gone.
    boolean isWhollyUnknown = report.equals(VolumeHealthReport.UNKNOWN);
    if (!isWhollyUnknown) {
      List<String> problems = problemsExcept(VOLUME_FAILURE_MARKER, report);
      List<String> ofUnknown = VolumeHealthReport.of(report.unknownConditions()).problems();
      logProblems(volumeId, problems, ofUnknown, conditions);
    }
    if (conditions.equals(report.faults())) {
      return report;
    }
    boolean hasFailedCheck = report.isUnknown();
    return hasFailedCheck ? PartialReports.ofVolume(conditions) : VolumeHealthReport.of(conditions);
  }

  /** Does for the storage's report what {@link #sanitizeVolume} does for a volume's. */
  StorageHealthReport sanitizeStorage(StorageHealthReport report) {
    var conditions = redactConditions(report.faults(), report.problems());
    boolean isWhollyUnknown = report.equals(StorageHealthReport.UNKNOWN);
    if (!isWhollyUnknown) {
      List<String> problems = problemsExcept(STORAGE_FAILURE_MARKER, report);
      List<String> ofUnknown = StorageHealthReport.of(report.unknownConditions()).problems();
      logProblems(ProblemLog.NO_VOLUME, problems, ofUnknown, conditions);
    }
    if (conditions.equals(report.faults())) {
      return report;
    }
    boolean hasFailedCheck = report.isUnknown();
    return hasFailedCheck
        ? PartialReports.ofStorage(conditions)
        : StorageHealthReport.of(conditions);
  }

  private static List<String> problemsExcept(List<String> excluded, HealthReport<?> report) {
    return report.problems().stream().filter(problem -> !excluded.contains(problem)).toList();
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
   * Logs why a report is unknown, its repairs, and the changes that its response makes.
   *
   * @param ofUnknown the problems that only describe the report's unknown conditions, and are no
   *     repairs
   * @param sent the conditions after redaction, which changes the length of their texts
   */
  private void logProblems(
      String volumeId,
      List<String> problems,
      List<String> ofUnknown,
      List<? extends HealthCondition<?>> sent) {
    var parts = new ArrayList<String>();
    var changes = new ArrayList<String>();
    for (String problem : problems) {
      if (ofUnknown.contains(problem)) {
        parts.add(redactProblem(problem));
      } else {
        changes.add(problem);
      }
    }
    changes.addAll(truncations(sent));
    if (!changes.isEmpty()) {
      parts.add(CHANGED + changes.stream().map(this::redactProblem).collect(joining("; ")));
    }
    int merged = sent.size() - new TreeSet<>(sent).size();
    if (merged > 0) {
      parts.add(
          "%s of %s conditions are not sent, because reasons with a secret all become Redacted, and so no longer differ; keep secrets out of reasons"
              .formatted(merged, sent.size()));
    }
    if (parts.isEmpty()) {
      log.clear(volumeId);
      return;
    }
    String text = String.join("; ", parts);
    // The key omits the volume ID, because the problems of volumes often differ only in that.
    log.report(volumeId, /* key= */ text.replace(volumeId, ""), text);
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
        .map(condition ->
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
