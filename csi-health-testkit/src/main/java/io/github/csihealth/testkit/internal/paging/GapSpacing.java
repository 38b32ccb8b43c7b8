package io.github.csihealth.testkit.internal.paging;

/**
 * Makes sure that a controller reads a complete, normal list between two gaps. A gap is one or more
 * lists that omit unhealthy volumes.
 *
 * <p>A controller that lists rarely may not have read a normal list since the last gap. If the next
 * gap began right away, the controller would miss a volume in two lists in a row, and rightly take
 * that for a recovery. So everything that serves gaps to one controller shares one instance, whose
 * state stays when a gap is ended early.
 *
 * <p>It is thread-safe: the controller's calls record lists, and the test thread begins gaps.
 */
public final class GapSpacing {
  private boolean needsNormalList;

  /** Returns whether the controller must read a normal list before the next gap may begin. */
  public synchronized boolean needsNormalList() {
    return needsNormalList;
  }

  /** Records that the controller has begun a list while a gap is being served. */
  public synchronized void recordGapInProgress() {
    needsNormalList = true;
  }

  /** Records that the controller has read a normal list to its end. */
  public synchronized void recordNormalList() {
    needsNormalList = false;
  }
}
