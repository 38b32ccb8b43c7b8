package io.github.csihealth.testkit.internal.backend;

import io.github.csihealth.testkit.internal.paging.GapSpacing;
import io.grpc.Status;

/**
 * One empty list, after which ControllerGetVolumeHealth fails until the next list begins. It is not
 * thread-safe; the lock of the {@link Backend} guards it.
 */
final class EmptyListGap {

  /** The progress of the gap, in this order. */
  private enum State {
    /** The gap is armed, and lists are still normal. */
    WAITING,
    /** The empty list has begun, and the next list has not. */
    OPEN,
    /** The gap has ended, or has never been armed. */
    OVER
  }

  private final GapSpacing spacing;
  private State state = State.OVER;
  private Status.Code statusOfGetWhileOpen = Status.Code.OK;

  EmptyListGap(GapSpacing spacing) {
    this.spacing = spacing;
  }

  /** Opens the gap with the next list, or as soon as the {@link GapSpacing} allows. */
  void arm(Status.Code statusOfGetWhileOpen) {
    this.statusOfGetWhileOpen = statusOfGetWhileOpen;
    state = State.WAITING;
  }

  void end() {
    state = State.OVER;
  }

  /** Records that the controller has begun a list, which may open or end the gap. */
  void recordList() {
    if (state == State.OPEN) {
      state = State.OVER;
    } else if (state == State.WAITING && !spacing.needsNormalList()) {
      state = State.OPEN;
    }
  }

  boolean isWaiting() {
    return state == State.WAITING;
  }

  boolean isOpen() {
    return state == State.OPEN;
  }

  /** Returns the status of ControllerGetVolumeHealth, which is OK unless the gap is open. */
  Status.Code statusOfGet() {
    return isOpen() ? statusOfGetWhileOpen : Status.Code.OK;
  }
}
