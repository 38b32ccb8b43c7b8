package io.github.csihealth.examples.monitor.base;

import com.google.common.base.CharMatcher;
import com.google.common.base.Throwables;
import io.github.csihealth.runtime.ApiException;

/** Formats errors for users: one line, without a stack trace. */
public final class Errors {

  /**
   * Characters with which untrusted text could control a terminal, reorder a line or start a new
   * one.
   */
  public static final CharMatcher UNPRINTABLE =
      CharMatcher.javaIsoControl()
          .or(CharMatcher.anyOf("\u061c\u200e\u200f\ufeff\ufffe\uffff"))
          .or(CharMatcher.inRange('\u2028', '\u202e'))
          .or(CharMatcher.inRange('\u2066', '\u2069'));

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

  /**
   * Collapses each run of whitespace, line breaks, control and text direction characters to one
   * space.
   */
  public static String oneLine(String text) {
    return CharMatcher.whitespace().or(UNPRINTABLE).trimAndCollapseFrom(text, ' ');
  }
}
