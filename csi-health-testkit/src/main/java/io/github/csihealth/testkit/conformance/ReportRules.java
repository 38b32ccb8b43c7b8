package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;
import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;
import static io.github.csihealth.testkit.conformance.RuleEndedException.seenOnlyBy;
import static io.github.csihealth.testkit.conformance.RuleEndedException.unseen;

import com.google.common.collect.ImmutableMap;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;

/** The rules for each health RPC: that it responds, and what it reports about a fault. */
final class ReportRules {

  private static final String DEFINED_STATUSES =
      "statuses and modes that csi.proto defines, other than 0 (except for one entry with the reason HealthUnknown, and for a volume one with LastKnownHealth, beside a fault)";

  /**
   * What Kubernetes requires, by the prefix of the model's problem text. {@code ReportRulesTest}
   * checks that each prefix still matches.
   */
  private static final Map<String, String> REQUIREMENTS =
      ImmutableMap.of(
          "unknown status", DEFINED_STATUSES,
          "health could not be determined", DEFINED_STATUSES,
          "invalid reason",
              "a reason of a letter followed by letters, digits, \"_\", \",\" or \":\", such as PathDown, that has at most 256 bytes and does not end with \",\" or \":\"",
          "message truncated", "a message of at most 1024 bytes",
          "reported more than once", "each status and reason only once",
          "only the worst", "at most 16 conditions");

  private static final int REPETITIONS = 5;

  private final HealthCall call;
  private final String conditions;

  private ReportRules(HealthCall call) {
    this.call = call;
    this.conditions =
        call == HealthCall.STORAGE
            ? "NodeGetStorageHealthResponse.backend_health"
            : "VolumeHealth.health_statuses";
  }

  static List<Rule> of(HealthCall call) {
    return new ReportRules(call).rules();
  }

  private List<Rule> rules() {
    var rules = new ArrayList<Rule>();
    rules.add(
        Rule.required(
            call,
            "answers",
            call.toString(),
            trial -> trial.ask(call, trial.volume(call)).expect(Status.Code.OK)));
    if (call != HealthCall.NODE) { // Only the controller may see the fault of a volume.
      rules.add(Rule.required(call, "reports a fault", conditions, this::reportsAFault));
    }
    rules.add(
        Rule.required(
            call, "reports no conditions after a recovery", conditions, this::reportsARecovery));
    rules.add(
        Rule.required(
            call,
            "reports conditions that Kubernetes can store",
            "healthConditions in the Kubernetes API",
            this::reportsWhatKubernetesCanStore));
    rules.add(
        Rule.required(
            call,
            "reports reasons and messages of at most 128 bytes",
            "CSI size limits",
            this::reportsShortTexts));
    rules.add(
        Rule.required(call, "reports reasons in CamelCase", conditions, this::reportsCamelCase)
            .optional());
    rules.add(
        Rule.required(
                call,
                "reports the same as long as nothing changes",
                conditions,
                this::reportsTheSame)
            .optional());
    return rules;
  }

  private void reportsAFault(Trial trial) throws Exception {
    String volumeId = trial.volume(call);
    trial.faults().degrade(call, volumeId);
    if (isHealthy(trial.reports(call, volumeId))) {
      trial.stopWaitingFor(new HealthView(call, null));
      throw failed("it reports no condition after a fault was injected; at least one is expected");
    }
  }

  private void reportsARecovery(Trial trial) throws Exception {
    String volumeId = trial.volume(call);
    TrialFaults.Fault fault = trial.faults().degrade(call, volumeId);
    adverseReports(trial, volumeId); // Only a condition that was reported can be left over.
    fault.end();
    requireHealthy(trial.reports(call, volumeId), "the fault has ended");
  }

  private void reportsWhatKubernetesCanStore(Trial trial) throws Exception {
    for (Report report : adverseReports(trial)) {
      if (!report.problems().isEmpty()) {
        throw failed(
            "it reports %s, but Kubernetes needs %s"
                .formatted(report, String.join("; ", unmetRequirements(report))));
      }
    }
  }

  /** Returns the requirements that a report's problems name, or all if they name none. */
  static List<String> unmetRequirements(Report report) {
    var unmet = new LinkedHashSet<String>();
    REQUIREMENTS.forEach(
        (prefix, requirement) -> {
          if (report.problems().stream().anyMatch(problem -> problem.startsWith(prefix))) {
            unmet.add(requirement);
          }
        });
    if (unmet.isEmpty()) {
      unmet.addAll(REQUIREMENTS.values());
    }
    return List.copyOf(unmet);
  }

  private void reportsShortTexts(Trial trial) throws Exception {
    for (Report.Entry entry : adverseEntries(trial)) {
      Report.requireShort("reason", entry.reason());
      Report.requireShort("message", entry.message());
    }
  }

  private void reportsCamelCase(Trial trial) throws Exception {
    for (Report.Entry entry : adverseEntries(trial)) {
      if (!entry.reason().matches("[A-Z][A-Za-z0-9]*")) {
        throw failed("it reports " + entry + ", but a reason is one word such as PathDown");
      }
    }
  }

  private List<Report.Entry> adverseEntries(Trial trial) throws Exception {
    return adverseReports(trial).stream().flatMap(report -> report.entries().stream()).toList();
  }

  private void reportsTheSame(Trial trial) throws Exception {
    String volumeId = trial.volume(call);
    trial.faults().degrade(call, volumeId);
    List<Report> first = adverseReports(trial, volumeId);
    for (int i = 1; i < REPETITIONS; i++) {
      List<Report> next = trial.reports(call, volumeId);
      if (!next.equals(first)) {
        throw failed("it reports " + first + ", then " + next);
      }
    }
  }

  private List<Report> adverseReports(Trial trial) throws Exception {
    String volumeId = trial.volume(call);
    trial.faults().degrade(call, volumeId);
    return adverseReports(trial, volumeId);
  }

  /** What is reported about something with a fault. Another rule is about faults not reported. */
  private List<Report> adverseReports(Trial trial, String volumeId) throws RuleEndedException {
    List<Report> reports = trial.reports(call, volumeId);
    if (isHealthy(reports)) {
      throw whyNotReported(trial, volumeId);
    }
    return reports;
  }

  private RuleEndedException whyNotReported(Trial trial, String volumeId)
      throws RuleEndedException {
    if (call != HealthCall.NODE) {
      return inconclusive("the fault is not reported");
    }
    for (HealthCall other : List.of(HealthCall.GET, HealthCall.LIST)) {
      if (trial.offers(other) && !isHealthy(trial.reports(other, volumeId))) {
        return seenOnlyBy(other);
      }
    }
    return unseen();
  }

  static void requireHealthy(List<Report> reports, String reason) throws RuleEndedException {
    for (Report report : reports) {
      if (!report.isHealthy()) {
        throw failed("it reports " + report + ", but " + reason + ", so the list must be empty");
      }
    }
  }

  static boolean isHealthy(List<Report> reports) {
    return reports.stream().allMatch(Report::isHealthy);
  }
}
