package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;
import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;
import static io.github.csihealth.testkit.conformance.RuleEndedException.skipped;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.csihealth.model.HealthCondition;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** What every health call has to report about a fault. */
final class ReportRules {

  private static final int MAX_TEXT_BYTES = 128;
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
        noCondition(
            "reports reasons and messages of at most 128 bytes",
            "CSI size limits",
            condition -> isTooLong(condition.reason()) || isTooLong(condition.message())));
    rules.add(
        noCondition(
                "reports reasons in CamelCase",
                conditions,
                condition -> !condition.reason().matches("[A-Z][A-Za-z0-9]*"))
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
    trial.degrade(call, volumeId);
    if (isHealthy(trial.reports(call, volumeId))) {
      throw failed("no condition is reported");
    }
  }

  private void reportsARecovery(Trial trial) throws Exception {
    String volumeId = trial.volume(call);
    Trial.Fault fault = trial.degrade(call, volumeId);
    adverseReports(trial, volumeId); // Only a condition that was reported can be left over.
    fault.end();
    requireHealthy(trial.reports(call, volumeId), "the fault has ended");
  }

  private void reportsWhatKubernetesCanStore(Trial trial) throws Exception {
    for (Report report : adverseReports(trial)) {
      if (!report.problems().isEmpty()) {
        throw failed(String.join("; ", report.problems()));
      }
    }
  }

  private Rule noCondition(String name, String source, Predicate<HealthCondition<?>> fault) {
    return Rule.required(
        call,
        name,
        source,
        trial -> {
          for (Report report : adverseReports(trial)) {
            for (HealthCondition<?> condition : report.conditions()) {
              if (fault.test(condition)) {
                throw failed("it reports " + condition);
              }
            }
          }
        });
  }

  static boolean isTooLong(String text) {
    return text.getBytes(UTF_8).length > MAX_TEXT_BYTES;
  }

  private void reportsTheSame(Trial trial) throws Exception {
    String volumeId = trial.volume(call);
    trial.degrade(call, volumeId);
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
    trial.degrade(call, volumeId);
    return adverseReports(trial, volumeId);
  }

  /** What is reported about something with a fault. Another rule is about faults not reported. */
  private List<Report> adverseReports(Trial trial, String volumeId) throws RuleEndedException {
    List<Report> reports = trial.reports(call, volumeId);
    if (isHealthy(reports)) {
      throw call == HealthCall.NODE
          ? skipped("the node does not report the fault")
          : inconclusive("the fault is not reported");
    }
    return reports;
  }

  static void requireHealthy(List<Report> reports, String reason) throws RuleEndedException {
    if (!isHealthy(reports)) {
      throw failed("it reports " + reports + ", but " + reason);
    }
  }

  static boolean isHealthy(List<Report> reports) {
    return reports.stream().allMatch(Report::isHealthy);
  }
}
