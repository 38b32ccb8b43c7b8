package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;
import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;
import static io.github.csihealth.testkit.conformance.RuleEndedException.seenByNoRpc;
import static io.github.csihealth.testkit.conformance.RuleEndedException.seenOnlyBy;

import com.google.common.collect.ImmutableMap;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;

/** The rules for each health RPC: that it responds, and what it reports about a fault. */
final class ReportRules {

  /**
   * Each entry needs a defined status other than 0. Two marker entries are exempt, as long as the
   * response also has a fault: HealthUnknown, and in the health of a volume also LastKnownHealth.
   */
  private static final String DEFINED_STATUSES =
      "statuses and modes that csi.proto defines, other than 0 (except for one entry with the reason HealthUnknown, and for a volume one with LastKnownHealth, beside a fault)";

  /**
   * What Kubernetes requires, by the prefix of the model's problem text. {@code ReportRulesTest}
   * checks that each prefix still matches.
   */
  private static final Map<String, String> REQUIREMENTS =
      ImmutableMap.of(
          "unknown status",
          DEFINED_STATUSES,
          "health could not be determined",
          DEFINED_STATUSES,
          "invalid reason",
          "a reason of a letter followed by letters, digits, \"_\", \",\" or \":\", such as PathDown, that has at most 256 bytes and does not end with \",\" or \":\"",
          "message truncated",
          "a message of at most 1024 bytes",
          Report.DUPLICATE,
          "each status and reason only once, or for storage once for each volume_capability",
          Report.TOO_MANY,
          "at most 16 conditions");

  /** How many responses {@link #reportsTheSame} compares. */
  private static final int REPETITIONS = 5;

  private final HealthCall call;

  /** The response field that holds the conditions, which most of the rules cite. */
  private final String source;

  private ReportRules(HealthCall call) {
    this.call = call;
    this.source =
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
        Rule.of(
            call,
            "answers",
            call.toString(),
            trial ->
                trial.health().call(call, trial.volumes().takeFor(call)).expect(Status.Code.OK)));
    if (call != HealthCall.NODE) { // A fault may be visible only to the controller.
      rules.add(Rule.of(call, "reports a fault", source, this::reportsAFault));
    }
    rules.add(
        Rule.of(call, "reports no conditions after a recovery", source, this::reportsARecovery));
    rules.add(
        Rule.of(
            call,
            "reports conditions that Kubernetes can store",
            "healthConditions in the Kubernetes API",
            this::reportsWhatKubernetesCanStore));
    rules.add(
        Rule.of(
            call,
            "reports reasons and messages of at most 128 bytes",
            "CSI size limits",
            this::reportsShortTexts));
    rules.add(
        Rule.of(call, "reports reasons in CamelCase", source, this::reportsCamelCase).optional());
    rules.add(
        Rule.of(call, "reports the same as long as nothing changes", source, this::reportsTheSame)
            .optional());
    return rules;
  }

  private void reportsAFault(Trial trial) throws Exception {
    String volumeId = trial.volumes().takeFor(call);
    trial.faults().degrade(call, volumeId);
    if (isHealthy(trial.health().readReports(call, volumeId))) {
      // Later rules that poll this RPC would wait for a fault in vain, so let them fail quickly.
      trial.stopWaitingFor(new CurrentView(call));
      trial.suspectCache();
      throw failed("it reports no condition after a fault was injected; at least one is expected");
    }
  }

  private void reportsARecovery(Trial trial) throws Exception {
    String volumeId = trial.volumes().takeFor(call);
    TrialFaults.Fault fault = trial.faults().degrade(call, volumeId);
    assumeFaultIsReported(trial, volumeId); // Otherwise, a recovery would prove nothing.
    fault.end();
    List<Report> reports = trial.health().readReports(call, volumeId);
    if (!isHealthy(reports)) {
      trial.suspectCache();
    }
    requireHealthy(reports, "the fault has ended");
  }

  private void reportsWhatKubernetesCanStore(Trial trial) throws Exception {
    for (Report report : injectAndReadReports(trial)) {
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
    REQUIREMENTS.forEach((prefix, requirement) -> {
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
    for (Report.Entry entry : injectAndReadEntries(trial)) {
      DriverTexts.requireShort("reason", entry.reason());
      DriverTexts.requireShort("message", entry.message());
    }
  }

  private void reportsCamelCase(Trial trial) throws Exception {
    for (Report.Entry entry : injectAndReadEntries(trial)) {
      if (!entry.reason().matches("[A-Z][A-Za-z0-9]*")) {
        throw failed("it reports " + entry + ", but a reason is one word such as PathDown");
      }
    }
  }

  private List<Report.Entry> injectAndReadEntries(Trial trial) throws Exception {
    return injectAndReadReports(trial).stream()
        .flatMap(report -> report.entries().stream())
        .toList();
  }

  private void reportsTheSame(Trial trial) throws Exception {
    String volumeId = trial.volumes().takeFor(call);
    trial.faults().degrade(call, volumeId);
    List<Report> first = assumeFaultIsReported(trial, volumeId);
    for (int i = 1; i < REPETITIONS; i++) {
      List<Report> next = trial.health().readReports(call, volumeId);
      if (!next.equals(first)) {
        throw failed("it reports " + first + ", then " + next);
      }
    }
  }

  private List<Report> injectAndReadReports(Trial trial) throws Exception {
    String volumeId = trial.volumes().takeFor(call);
    trial.faults().degrade(call, volumeId);
    return assumeFaultIsReported(trial, volumeId);
  }

  /**
   * Reads and returns the reports about a degraded volume or storage. If they are healthy, the rule
   * ends without a failure, because {@link #reportsAFault} checks that.
   */
  private List<Report> assumeFaultIsReported(Trial trial, String volumeId)
      throws RuleEndedException {
    List<Report> reports = trial.health().readReports(call, volumeId);
    if (isHealthy(reports)) {
      throw diagnoseMissedFault(trial, volumeId);
    }
    return reports;
  }

  /**
   * Returns how a rule ends whose fault is not reported. For the node's RPC, that depends on
   * whether the controller reports the fault.
   */
  private RuleEndedException diagnoseMissedFault(Trial trial, String volumeId)
      throws RuleEndedException {
    trial.suspectCache();
    if (call != HealthCall.NODE) {
      return inconclusive("the fault is not reported");
    }
    for (HealthCall other : List.of(HealthCall.GET, HealthCall.LIST)) {
      if (trial.capabilities().offers(other)
          && !isHealthy(trial.health().readReports(other, volumeId))) {
        return seenOnlyBy(other);
      }
    }
    return seenByNoRpc();
  }

  /** Fails the rule if a report has a condition. The reason says why there should be none. */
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
