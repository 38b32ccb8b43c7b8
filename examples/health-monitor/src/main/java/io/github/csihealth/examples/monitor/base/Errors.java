package io.github.csihealth.examples.monitor.base;

import com.google.common.base.CharMatcher;
import io.github.csihealth.runtime.ApiException;
import java.util.ArrayList;
import java.util.List;

/** Formats errors for users: one line, without a stack trace. */
public final class Errors {

  /**
   * Characters with which untrusted text could control a terminal, reorder a line or start another
   * line: control characters, marks and overrides of the text direction, line separators, the byte
   * order mark and noncharacters.
   */
  public static final CharMatcher UNPRINTABLE =
      CharMatcher.javaIsoControl()
          .or(CharMatcher.anyOf("\u061c\u200e\u200f\ufeff\ufffe\uffff"))
          .or(CharMatcher.inRange('\u2028', '\u202e'))
          .or(CharMatcher.inRange('\u2066', '\u2069'));

  /** A causal chain can be a loop, so only this many of its exceptions are read. */
  private static final int MAX_CAUSES = 20;

  private Errors() {}

  /**
   * Describes an error in one line: by the message of an {@link ApiException} among its causes, or
   * else by its root cause.
   */
  public static String describe(Throwable error) {
    for (Throwable cause : causalChain(error)) {
      if (cause instanceof ApiException known) {
        return oneLine(String.valueOf(known.getMessage()));
      }
    }
    Throwable root = rootCause(error);
    String name = root.getClass().getSimpleName();
    String message = root.getMessage();
    return message == null ? name : oneLine(name + ": " + message);
  }

  /** Returns the innermost cause. Unlike Guava's method, it accepts causes that form a loop. */
  public static Throwable rootCause(Throwable error) {
    return causalChain(error).getLast();
  }

  private static List<Throwable> causalChain(Throwable error) {
    var chain = new ArrayList<Throwable>();
    Throwable cause = error;
    while (cause != null && chain.size() < MAX_CAUSES) {
      chain.add(cause);
      cause = cause.getCause();
    }
    return chain;
  }

  /**
   * Collapses each run of whitespace, line breaks, control and text direction characters to one
   * space.
   */
  public static String oneLine(String text) {
    return CharMatcher.whitespace().or(UNPRINTABLE).trimAndCollapseFrom(text, ' ');
  }
}
