package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.StepContext.POLLS_TO_MAKE_A_MISTAKE;
import static io.github.csihealth.testkit.contract.StepContext.POLLS_TO_NOTICE_A_CHANGE;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.internal.VolumeVariant.Aspect;
import java.util.ArrayList;
import java.util.List;

/**
 * The steps about how PVCs are bound to volumes, and about the other objects beside them. {@link
 * PvcFixtures} describes those objects.
 */
final class BindingSteps {
  /** For how many polls the neighbors fail before the step's own volume changes. */
  private static final int POLLS_WITH_BROKEN_NEIGHBORS = 3;

  private final StepContext context;
  private final PvcFixtures fixtures;

  BindingSteps(StepContext context) {
    this.context = context;
    fixtures = new PvcFixtures(context.environment(), context.claims());
  }

  void addLookalikes() {
    fixtures.addLookalikes(context.getOrCreateClaim());
  }

  void addNamesakes() {
    fixtures.addNamesakes(context.getOrCreateClaim(), context.step().report());
  }

  void recreateWithVolumeName() {
    context.claims().recreateWithVolumeName(context.step().pvc(), context.step().report());
  }

  /** Recreates the PVC on a new volume, while its old PV stays Bound for a few polls. */
  void recreateBesideBoundVolume() throws Exception {
    TestClaim predecessor = context.getOrCreateClaim();
    context.claims().recreateWithoutRelease(context.step().pvc(), context.step().report());
    context.runPolls(POLLS_TO_MAKE_A_MISTAKE);
    context.checker().check();
    predecessor.objects().releaseVolume();
  }

  /** For a few polls, adds a PVC whose PV names another UID, so that it must get no health. */
  void showForeignBinding() throws Exception {
    TestClaim restored = fixtures.addWithForeignVolume(context.step().report());
    context.runPolls(POLLS_TO_MAKE_A_MISTAKE);
    context.checker().check();
    context.claims().remove(restored);
  }

  /** Recreates the PVC as Pending, and binds it once the controller has seen it. */
  void bindLate() throws Exception {
    TestClaim pending = context.claims().recreatePending(context.step().pvc());
    context.runPolls(POLLS_TO_NOTICE_A_CHANGE);
    pending.report(context.step().report());
    pending.objects().bind();
  }

  /** Changes the report, and adds a twin, which is a second PVC on the step's volume. */
  void shareVolume() throws Exception {
    List<VolumeHealthCondition> earlier = context.getOrCreateClaim().expectedConditions();
    context.reportConditions();
    TestClaim twin = fixtures.addTwin(context.getOrCreateClaim(), earlier);
    context.convergence().awaitStoredHealth();
    context.claims().remove(twin);
  }

  /** Adds a twin, and lets one list skip the shared volume. */
  void skipSharedVolume(GapPlayer gaps) throws Exception {
    TestClaim original = context.getOrCreateClaim();
    TestClaim twin = fixtures.addTwin(original, original.expectedConditions());
    context.convergence().awaitStoredHealth();
    context.convergence().awaitNoMoreWrites();
    twin.beginStep(); // From here on, the twin must keep the fault that it has stored.
    gaps.playWithoutGet();
    context.claims().remove(twin);
  }

  void reportBesideOtherObjects() throws Exception {
    fixtures.addOtherObjects(neighborFault());
    context.runPolls(POLLS_TO_NOTICE_A_CHANGE);
    context.reportConditions();
  }

  void reportBesideBrokenNeighbors() throws Exception {
    var neighbors = new ArrayList<>(fixtures.addBrokenNeighbors(neighborFault()));
    if (context.options().isEnabled(ContractRule.UNKNOWN_IS_NOT_HEALTHY)) {
      neighbors.addAll(fixtures.addUnknownNeighbors());
    }
    context.runPolls(POLLS_WITH_BROKEN_NEIGHBORS);
    context.reportConditions();
    context.convergence().awaitStoredHealth();
    neighbors.forEach(neighbor -> neighbor.objects().deleteClaimAndVolume());
  }

  /**
   * Creates a PVC for each variant of the aspect, such as each form of volume handle. Makes the
   * first half of the PVCs unhealthy, and then only the second half. Each form of handle occurs in
   * both halves, so a controller that confuses similar handles stores the wrong health.
   */
  void reportForAllVariants(Aspect aspect) throws Exception {
    List<TestClaim> all = context.claims().getOrCreateAllVariants(aspect);
    List<TestClaim> first = all.subList(0, all.size() / 2);
    List<TestClaim> second = all.subList(all.size() / 2, all.size());
    first.forEach(claim -> claim.report(context.step().report()));
    context.convergence().awaitStoredHealth();
    context.convergence().awaitNoMoreWrites();
    context.checker().beginStep(context.rule()); // Checks the second change as its own step.
    first.forEach(claim -> claim.report(List.of()));
    second.forEach(claim -> claim.report(context.step().report()));
  }

  /** Returns the report of an unhealthy neighbor: the first condition that the options allow. */
  private List<VolumeHealthCondition> neighborFault() {
    List<VolumeHealthCondition> possibleConditions = context.options().conditions;
    return possibleConditions.subList(0, 1);
  }
}
