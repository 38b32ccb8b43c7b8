package io.github.csihealth.csi;

import java.io.IOException;

/** Exceptions whose chain of causes has no end. */
public final class CauseLoops {
  private CauseLoops() {}

  /** Returns "outer", in a loop with "inner", which counts as the root cause. */
  public static RuntimeException loop() {
    var inner = new IOException("inner");
    var outer = new IllegalStateException("outer", inner);
    inner.initCause(outer);
    return outer;
  }
}
