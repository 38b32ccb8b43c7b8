package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;
import static io.github.csihealth.testkit.conformance.RuleEndedException.warning;

import java.util.List;
import java.util.Optional;

/**
 * The rules for story 2 of KEP-1432, in which a node loses its data path to the storage. The node
 * plugin must report that as a fault, because a failed RPC leaves the pod and the CSINode healthy.
 */
final class DataPathRules {

  static final List<Rule> RULES =
      List.of(
          rule(HealthCall.NODE, "INACCESSIBLE"), rule(HealthCall.STORAGE, "STORAGE_UNREACHABLE"));

  private DataPathRules() {}

  private static Rule rule(HealthCall call, String status) {
    return Rule.of(
        call,
        "reports %s while the node's data path is cut".formatted(status),
        "KEP-1432 story 2",
        trial -> reportsACutDataPath(trial, new CurrentView(call), status));
  }

  private static void reportsACutDataPath(Trial trial, HealthView view, String status)
      throws Exception {
    var watched = new WatchedVolumes(trial, view);
    var steps = new ChangeSteps(trial, view, watched);
    String volumeId = steps.addFirstVolume();
    if (view.call() == HealthCall.STORAGE) {
      publishAVolumeIfPossible(trial);
    }
    steps.beginHealthy();

    TrialFaults.Fault cut = trial.faults().cutDataPath();
    Optional<String> hidden = watched.awaitFirst(Sighting::isUnusable, trial.maxLag(view));
    if (hidden.isPresent()) {
      throw failed(
          "while the data path is cut, %s. Report %s as %s, and do not fail the RPC, because Kubernetes then keeps the last known health. Also check that the injector has really cut the path"
              .formatted(hidden.get(), view.call().subject(volumeId), status));
    }
    boolean hasDataLoss =
        watched.lastAwaitedSightings().values().stream()
            .anyMatch(sighting -> sighting.severity().equals(Optional.of(DATA_LOSS)));

    cut.end();
    watched.requireMatch(
        watched.ids(), "after the data path was restored", trial.recoveryTime(view));
    if (hasDataLoss) {
      throw warning(
          "while the data path is cut, volume %s has a DataLoss. Report that only if you are certain, because users may restore a backup"
              .formatted(volumeId));
    }
  }

  /** Puts a volume on the node, because a driver may watch only the paths that its volumes use. */
  private static void publishAVolumeIfPossible(Trial trial) throws Exception {
    if (trial.volumes().areCreated() && trial.capabilities().offers(HealthCall.NODE)) {
      trial.volumes().publish(trial.volumes().take());
    }
  }
}
