package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The rules that poll an RPC as a cluster does, while faults come and go. After each change, the
 * RPC must report the actual health of every watched volume. An instance serves one trial.
 */
final class ChangeRules {

  private static final String SOURCE = "VolumeHealth.health_statuses, backend_health";

  private final Trial trial;
  private final HealthView view;
  private final WatchedVolumes watched;
  private final ChangeSteps steps;

  private ChangeRules(Trial trial, HealthView view) {
    this.trial = trial;
    this.view = view;
    watched = new WatchedVolumes(trial, view);
    steps = new ChangeSteps(trial, view, watched);
  }

  /** Returns the rules about the first poll. They must run before any other rule calls the RPCs. */
  static List<Rule> ofFirstPolls(List<HealthView> views) {
    return views.stream()
        .map(view ->
            view.rule(
                "reports a fault that precedes its first poll",
                SOURCE,
                trial -> new ChangeRules(trial, view).reportsAnEarlierFault()))
        .toList();
  }

  /**
   * Returns the other rules, followed by the {@link OutageRules}. Those come last, because a driver
   * may not recover from an outage.
   */
  static List<Rule> of(List<HealthView> views) {
    var rules = new ArrayList<Rule>();
    for (HealthView view : views) {
      rules.add(
          view.rule(
              "follows repeated faults and repairs",
              SOURCE,
              trial -> new ChangeRules(trial, view).followsRepeatedFaults()));
      if (view.call() != HealthCall.STORAGE) {
        rules.add(
            view.rule(
                "keeps the health of two volumes apart",
                SOURCE,
                trial -> new ChangeRules(trial, view).keepsVolumesApart()));
      }
    }
    for (HealthView view : views) {
      rules.addAll(OutageRules.of(view, SOURCE));
    }
    return rules;
  }

  private void reportsAnEarlierFault() throws Exception {
    String volumeId = steps.addFaultyVolume();
    Optional<String> mismatch = watched.awaitOrDescribeMismatch(watched.ids(), trial.maxLag(view));
    if (mismatch.isEmpty()) {
      return;
    }
    watched.endFault(volumeId);
    steps.beginWithAFault(); // This ends the rule if the RPC does not see a later fault either.
    throw failed(
        "after a fault that preceded the first poll, %s. The RPC does report a later fault, so do not take the first poll as a healthy baseline"
            .formatted(mismatch.get()));
  }

  private void followsRepeatedFaults() throws Exception {
    String volumeId = steps.addFirstVolume();
    steps.beginWithAFault();
    steps.repair(volumeId, "after a repair");
    steps.degrade(volumeId, "after a second fault");
    steps.repair(volumeId, "after a second repair");
  }

  private void keepsVolumesApart() throws Exception {
    String first = steps.addFirstVolume();
    String second = steps.addSecondVolume();
    steps.beginWithAFault();
    steps.degrade(second, "after a fault of both volumes");
    watched.endFault(first);
    watched.awaitAllOrWarnOfInterference("after the repair of only " + first);
    steps.degrade(first, "after a fault of both volumes");
    watched.endFault(second);
    watched.awaitAllOrWarnOfInterference("after the repair of only " + second);
  }
}
