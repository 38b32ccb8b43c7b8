package io.github.csihealth.testkit.contract;

import io.github.csihealth.testkit.internal.backend.Backend;
import io.github.csihealth.testkit.internal.backend.Backend.Mode;
import io.github.csihealth.testkit.internal.backend.EndlessLists;
import io.github.csihealth.testkit.internal.backend.Hang;
import java.time.Duration;

/** The steps in which the driver fails, hangs, or responds in an unusual way. */
final class DriverFaultSteps {
  /** How many timeouts to wait for the end of the endless lists. */
  private static final int TIMEOUTS_FOR_ENDLESS_LISTS = 2;

  /** How many timeouts to wait for an RPC to begin, and to hang for up to one timeout. */
  private static final int TIMEOUTS_FOR_HANGING_RPC = 3;

  /** How many polls a controller gets to react to a failure of the driver. */
  private static final int POLLS_TO_REACT_TO_A_FAILURE = 3;

  private final StepContext context;
  private final Backend backend;

  DriverFaultSteps(StepContext context) {
    this.context = context;
    backend = context.environment().backend();
  }

  /** Puts the driver in a mode for the rest of the step, and reports the step's conditions. */
  void reportIn(Mode mode) {
    backend.setMode(mode);
    context.reportConditions();
  }

  /** Puts the driver in a failing mode for a few polls. */
  void failPolls(Mode mode) throws Exception {
    backend.setMode(mode);
    context.controller().runPollsUnlessBackingOff(context.rule(), POLLS_TO_REACT_TO_A_FAILURE);
    backend.setMode(Mode.NORMAL);
  }

  /** Lets one list omit all unhealthy volumes, while Get fails. */
  void omitVolumes() throws Exception {
    // A controller for a vendor API may store a volume's absence as a fault.
    context.checker().tolerateAbsenceAsFault();
    failPolls(Mode.GAP);
  }

  /** Lets the page tokens of a few lists expire, and requires the controller to start over. */
  void expireTokens() throws Exception {
    failPolls(Mode.TOKENS_EXPIRE);
    ContractRule.ALL_PAGES_ARE_READ.require(
        !backend.repeatsExpiredToken(),
        () ->
            "the controller keeps sending a starting_token that got ABORTED; it must list from the start");
  }

  /** Serves lists whose next_token never changes, and requires the controller to abandon them. */
  void repeatTokens() throws Exception {
    Duration timeout = context.options().timeout;
    EndlessLists lists = backend.serveEndlessLists(timeout);
    context.await(lists::haveEnded, timeout.multipliedBy(TIMEOUTS_FOR_ENDLESS_LISTS));
    lists.end();
    if (lists.wasFollowedForEver()) {
      throw new Violation(
          context.rule(),
          "the controller requested the same page for %s. End a list whose next_token repeats"
              .formatted(timeout));
    }
  }

  /** Lets the next RPC hang, and requires the controller to give up on it within the timeout. */
  void hangRpc() throws Exception {
    Duration timeout = context.options().timeout;
    Hang hang = backend.hangNextRpc(timeout);
    context.await(hang::isOver, timeout.multipliedBy(TIMEOUTS_FOR_HANGING_RPC));
    boolean hasAbandonedRpc = hang.state() == Hang.State.GIVEN_UP;
    if (!hasAbandonedRpc) {
      throw new Violation(
          context.rule(),
          "an RPC has no deadline, and the controller waited %s for it. Set a deadline"
              .formatted(timeout));
    }
    // In these polls, the controller reacts to the failed RPC, which must clear no conditions.
    context.controller().runPollsUnlessBackingOff(context.rule(), POLLS_TO_REACT_TO_A_FAILURE);
    context.reportConditions();
  }

  /** Restarts the controller on a driver that does not offer ControllerListVolumeHealth. */
  void restartWithoutList() throws Exception {
    context.restart(() -> {
      backend.removeList();
      context.reportConditions();
    });
  }
}
