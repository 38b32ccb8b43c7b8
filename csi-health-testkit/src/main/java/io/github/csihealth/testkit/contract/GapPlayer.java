package io.github.csihealth.testkit.contract;

import io.github.csihealth.testkit.internal.backend.Backend;
import io.github.csihealth.testkit.internal.paging.PagingGap;
import io.github.csihealth.testkit.internal.paging.PagingGaps;
import io.github.csihealth.testkit.internal.paging.ShiftingLists;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;

/** Lets the controller poll through paging gaps, and checks that the PVCs keep their faults. */
final class GapPlayer {
  /** A gap is given up after so many polls, because a controller may list rarely, or never. */
  private static final int MAX_POLLS = 20;

  private final Backend backend;
  private final ShiftingLists lists;
  private final ControllerRunner controller;
  private final TestClaims claims;
  private final ContractRule rule;

  GapPlayer(Backend backend, ControllerRunner controller, TestClaims claims, ContractRule rule) {
    this.backend = backend;
    this.lists = backend.shiftingLists;
    this.controller = controller;
    this.claims = claims;
    this.rule = rule;
  }

  void play(List<PagingGap> gaps) throws Exception {
    for (PagingGap gap : gaps) {
      serve(gap);
      if (!pollThrough(gap)) {
        return;
      }
    }
  }

  /** Plays the simplest gap. Get is unimplemented, so that a controller has to count absences. */
  void playWithoutGet() throws Exception {
    play(List.of(PagingGaps.inTurn(Status.Code.UNIMPLEMENTED)));
  }

  /** Restarts the controller, so that the first list that it ever sees skips a volume. */
  void playAfterRestart() throws Exception {
    PagingGap gap = PagingGaps.inTurn(Status.Code.UNIMPLEMENTED);
    controller.stop();
    serve(gap);
    controller.start(rule);
    pollThrough(gap);
  }

  /** Makes a volume healthy while lists keep skipping others, and waits until that is stored. */
  void recover(TestClaim claim, Status.Code get, ContractRule ifNever) throws Exception {
    lists.serveRepeatedly(PagingGaps.inTurn(get), handles());
    claim.report(List.of());
    if (!controller.await(rule, () -> claims.outdated(false).isEmpty())) {
      throw new Violation(
          ifNever, claim.describeMissingWrite(ifNever), Violation.Symptom.MISSING_WRITE);
    }
    lists.end();
  }

  private void serve(PagingGap gap) {
    if (backend.isVendorApiUsed()) { // The absence itself may be stored as a fault.
      claims.tolerateOtherFaults();
    }
    lists.serve(gap, handles());
  }

  private List<String> handles() {
    return PagingGap.PVCS.stream().map(name -> claims.get(name).handle).toList();
  }

  /** Returns whether the controller has read all lists of the gap. */
  private boolean pollThrough(PagingGap gap) throws Exception {
    try {
      int polls = 0;
      while (lists.isActive() && polls < MAX_POLLS && controller.pollUnlessBackingOff(rule)) {
        polls++;
      }
      claims.check();
      return !lists.isActive();
    } catch (Violation violation) {
      throw violation.withEvidence("\n" + gap.describe(), Optional.empty());
    } finally {
      lists.end();
    }
  }
}
