package io.github.csihealth.examples.monitor.telemetry;

import com.google.common.base.CharMatcher;
import com.google.common.base.Throwables;
import io.github.csihealth.runtime.ApiException;

/** Errors for people: one line, without a stack trace. */
public final class Errors {

  private Errors() {}

  public static String describe(Throwable error) {
    for (Throwable cause : Throwables.getCausalChain(error)) {
      if (cause instanceof ApiException known) {
        return oneLine(String.valueOf(known.getMessage()));
      }
    }
    Throwable root = Throwables.getRootCause(error);
    String name = root.getClass().getSimpleName();
    String message = root.getMessage();
    return message == null ? name : oneLine(name + ": " + message);
  }

  /** The text with blanks, line breaks and control characters made one blank. */
  public static String oneLine(String text) {
    return CharMatcher.whitespace().or(CharMatcher.javaIsoControl()).trimAndCollapseFrom(text, ' ');
  }
}
