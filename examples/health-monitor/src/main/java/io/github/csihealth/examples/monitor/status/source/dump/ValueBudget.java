package io.github.csihealth.examples.monitor.status.source.dump;

/**
 * Counts the values in the JSON tree of the object that is being read, to bound its memory. A tree
 * takes up to 50 times the memory of its text.
 *
 * <p>A reader takes a {@link #mark} before it reads a value, and resets the count to the mark once
 * it no longer holds that value.
 */
final class ValueBudget {

  static final int MAX_VALUES = 200_000;

  private int spent;
  private long truncationCount;

  /** Returns the current count, for the methods that take a mark. */
  int mark() {
    return spent;
  }

  int spentSince(int mark) {
    return spent - mark;
  }

  void spend(int values) {
    spent += values;
  }

  boolean isExceeded() {
    return spent > MAX_VALUES;
  }

  /** Takes the count back to the mark, once the values read since then have been passed on. */
  void resetTo(int mark) {
    spent = mark;
  }

  /** Records that the values read since the mark are lost: a truncation. Also resets the count. */
  void discardSince(int mark) {
    resetTo(mark);
    truncationCount++;
  }

  /** Returns how often values have been discarded. */
  long truncationCount() {
    return truncationCount;
  }
}
