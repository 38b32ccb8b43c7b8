package io.github.csihealth.testkit.contract;

import io.github.csihealth.testkit.internal.backend.Backend;
import io.github.csihealth.testkit.internal.paging.PagingGap;
import io.github.csihealth.testkit.internal.paging.PagingGaps;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;

/**
 * Lets the controller poll through paging gaps, and checks that the PVCs keep their faults. A
 * {@link PagingGap} is a few consecutive lists that skip or repeat unhealthy volumes.
 */
final class GapPlayer {
  /** A gap is given up after so many polls, because a controller may list rarely, or never. */
  private static final int MAX_POLLS = 20;

  private final StepContext context;
  private final Backend backend;

  GapPlayer(StepContext context) {
    this.context = context;
    backend = context.environment().backend();
  }

  /**
   * Plays the gaps in order, and stops after the first gap that the controller does not read to its
   * end.
   */
  void play(List<PagingGap> gaps) throws Exception {
    for (PagingGap gap : gaps) {
      serve(gap);
      if (!pollThrough(gap)) {
        return;
      }
    }
  }

  /**
   * Plays a gap in which one list skips the first volume, and the next list the second. Get is
   * unimplemented, so a controller can confirm a recovery only with another list.
   */
  void playWithoutGet() throws Exception {
    play(List.of(PagingGaps.inTurn(/* statusOfGet= */ Status.Code.UNIMPLEMENTED)));
  }

  /** Restarts the controller, so that the first list that it ever sees skips a volume. */
  void playAfterRestart() throws Exception {
    PagingGap gap = PagingGaps.inTurn(/* statusOfGet= */ Status.Code.UNIMPLEMENTED);
    context.restart(() -> serve(gap));
    pollThrough(gap);
  }

  /** Makes a volume healthy while lists keep skipping others, and waits until that is stored. */
  void recover(TestClaim claim, Status.Code statusOfGet, ContractRule blamedOnTimeout)
      throws Exception {
    backend.servePagingGapRepeatedly(PagingGaps.inTurn(statusOfGet), getOrCreateHandles());
    claim.report(List.of());
    if (!context.await(() -> context.checker().checkAndFindOutdatedConditions().isEmpty())) {
      throw new Violation(
          blamedOnTimeout,
          claim.describeMissingWrite(blamedOnTimeout),
          Violation.Symptom.MISSING_WRITE);
    }
    backend.endPagingGap();
  }

  private void serve(PagingGap gap) {
    // A controller for a vendor API may store a skipped volume's absence as a fault.
    context.checker().tolerateAbsenceAsFault();
    backend.servePagingGap(gap, getOrCreateHandles());
  }

  /**
   * Returns the handles of the volumes that gaps skip, and creates those PVCs if they are missing.
   */
  private List<String> getOrCreateHandles() {
    return PagingGap.PVCS.stream()
        .map(name -> context.claims().getOrCreate(name).handle())
        .toList();
  }

  /** Lets the controller poll, ends the gap, and returns whether all its lists were read. */
  private boolean pollThrough(PagingGap gap) throws Exception {
    try {
      int polls = 0;
      while (backend.isServingPagingGap()
          && polls < MAX_POLLS
          && context.controller().pollUnlessBackingOff(context.rule())) {
        polls++;
      }
      context.checker().check();
      return !backend.isServingPagingGap();
    } catch (Violation violation) {
      throw violation.withEvidence("\n" + gap.describe(), /* crash= */ Optional.empty());
    } finally {
      backend.endPagingGap();
    }
  }
}
