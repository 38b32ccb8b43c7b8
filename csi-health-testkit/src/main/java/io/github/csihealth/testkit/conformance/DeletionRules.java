package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;
import static io.github.csihealth.testkit.conformance.RuleEndedException.notEnabled;
import static io.github.csihealth.testkit.conformance.RuleEndedException.passedWithAdvice;

import io.github.csihealth.testkit.conformance.Sighting.State;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;

/**
 * The rules for story 1 of KEP-1432, in which a volume is deleted on the backend. The controller
 * should report the volume as inaccessible. CSI also lets it return NOT_FOUND, from which the
 * sidecar must then infer the deletion. An instance serves one trial.
 */
final class DeletionRules {

  static final List<Rule> RULES = List.of(rule(HealthCall.GET), rule(HealthCall.LIST));

  private final Trial trial;
  private final HealthView view;
  private final WatchedVolumes watched;

  private DeletionRules(Trial trial, HealthView view) {
    this.trial = trial;
    this.view = view;
    watched = new WatchedVolumes(trial, view);
  }

  private static Rule rule(HealthCall call) {
    return Rule.of(
        call,
        "does not hide a volume that was deleted on the backend",
        "KEP-1432 story 1",
        trial -> new DeletionRules(trial, new CurrentView(call)).doesNotHideADeletion());
  }

  private void doesNotHideADeletion() throws Exception {
    String volumeId = createAndDeleteOnBackend();
    Optional<String> hidden =
        watched.awaitFirst(
            sighting -> sighting.isUnusable() || (isAbsent(sighting) && isNotFound(volumeId)),
            trial.maxLag(view));
    if (hidden.isPresent()) {
      throw failed(
          "after volume %s was deleted on the backend, %s. Report it as INACCESSIBLE in both ControllerGetVolumeHealth and the list, or return NOT_FOUND and omit it from the list. Also check that the injector has really deleted it"
              .formatted(volumeId, hidden.get()));
    }
    if (watched.lastAwaitedSightings().values().stream().noneMatch(Sighting::isUnusable)) {
      throw passedWithAdvice(
          "The driver only returns NOT_FOUND for a deleted volume, which CSI allows. Tell its users to run the sidecar with --central-controller if one controller plugin knows all volumes, or the PVC may only turn stale. If the driver should have reported a fault, check that the injector keeps the driver's record of the volume.");
    }
  }

  private String createAndDeleteOnBackend() throws Exception {
    if (trial.volumes().areUserSupplied()) {
      throw notEnabled(
          "story 1 was not checked, because the suite deletes only volumes that it has created: leave out volumes() (--volume-id)");
    }
    var steps = new ChangeSteps(trial, view, watched);
    String volumeId = steps.addFirstVolume();
    // Let another volume remain, because a driver may take an empty backend for an outage.
    steps.addVolume();
    steps.beginHealthy();
    trial.faults().deleteOnBackend(volumeId);
    return volumeId;
  }

  /** Returns whether the RPC does not find the volume, or the list succeeds without it. */
  private boolean isAbsent(Sighting sighting) {
    if (view.call() == HealthCall.LIST) {
      return sighting.state() == State.HEALTHY && sighting.report().isEmpty();
    }
    return sighting.state() == State.GONE;
  }

  private boolean isNotFound(String volumeId) {
    return trial.health().get(HealthCall.GET, volumeId).status().getCode() == Status.Code.NOT_FOUND;
  }
}
