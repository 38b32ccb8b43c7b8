package io.github.csihealth.testkit.internal.history;

import static io.github.csihealth.testkit.internal.history.Step.SECOND_PVC;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.internal.history.Step.Kind;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the steps that a step builds on. If a controller fails a step, the contract replays these
 * simpler steps in its place. If the controller fails them too, their rule is the real cause.
 *
 * <p>A simpler step may still have a fault. Repeated simplification ends with plain reports.
 */
final class SimplerSteps {
  private SimplerSteps() {}

  /** Returns steps that demand the same of the controller, except what this step's rule tests. */
  static List<Step> of(Step step) {
    String pvc = step.pvc();
    var recovery = new Step(Kind.REPORT, pvc, List.of());
    var simpler = new Step(simplerKind(step.kind()), pvc, step.report());
    return switch (step.kind()) {
      case DRIVER_OUTAGE, API_OUTAGE -> basicsOfOutage(step);
      case ALL_HANDLES, ALL_STATES -> plainReports(step);
      // A plain report stores the fault, which the controller must then clear.
      case OUTDATED -> List.of(simpler, recovery);
      // Shifted lists have several pages and repeat volumes, so each is tried alone. The recovery
      // in between clears the fault, so that the controller has to store it a second time.
      case SHIFTED ->
          List.of(
              new Step(Kind.PAGED, pvc, step.report()),
              recovery,
              new Step(Kind.REPEATED, pvc, step.report()));
      default -> List.of(simpler);
    };
  }

  private static Kind simplerKind(Kind kind) {
    return switch (kind) {
      case BROKEN_LIST, EXPIRED_TOKEN -> Kind.PAGED;
      case GAP_NOT_FOUND -> Kind.GAP;
      case SHIFTED_AND_BROKEN -> Kind.SHIFTED;
      case SKIPPED_AROUND_BROKEN -> Kind.SHIFTED_AND_BROKEN;
      case SKIPPED_AT_START -> Kind.RESTART;
      case SKIPPED_WHILE_SHARED -> Kind.SHARED;
      case RECOVERY_WITHOUT_GET -> Kind.RECOVERY_BESIDE_GAPS;
      case WRITE_HANGS -> Kind.SERVER_ERROR;
      // The write may land on the new PVC, which then stores a fault that its volume lacks.
      case RECREATE_IN_WRITE -> Kind.OUTDATED;
      // SHORT_PAGES also expires the watches, to make the controller list again.
      case SHORT_PAGES -> Kind.WATCH_EXPIRES;
      case READS_FAIL -> Kind.WATCH_ENDS;
      case RECREATE_WITH_PV, LATE_BINDING, STALE_BINDING, WATCH_ENDS, WATCH_EXPIRES ->
          Kind.RECREATE;
      case EMPTY_GET, ENDLESS_LIST -> Kind.CALLS_FAIL;
      default -> Kind.REPORT;
    };
  }

  /** Two volumes fail, and the step's own volume worsens and recovers. */
  private static List<Step> plainReports(Step step) {
    List<VolumeHealthCondition> mild = List.of(step.mildestCondition());
    return List.of(
        new Step(Kind.REPORT, SECOND_PVC, mild),
        new Step(Kind.REPORT, step.pvc(), mild),
        new Step(Kind.REPORT, step.pvc(), List.of(step.worstCondition())),
        new Step(Kind.REPORT, step.pvc(), List.of()));
  }

  /** Plain reports, a restart, and the brief forms of the outage's fault. */
  private static List<Step> basicsOfOutage(Step step) {
    var steps = new ArrayList<>(plainReports(step));
    steps.add(new Step(Kind.RESTART, SECOND_PVC, List.of()));
    steps.add(new Step(Kind.REPORT, step.pvc(), List.of(step.mildestCondition())));
    for (Kind fault : step.briefFaults()) {
      steps.add(new Step(fault, step.pvc(), List.of(step.worstCondition())));
    }
    return steps;
  }
}
