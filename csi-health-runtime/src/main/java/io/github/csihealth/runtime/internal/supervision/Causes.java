package io.github.csihealth.runtime.internal.supervision;

import com.google.common.base.Ascii;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Describes what a user's code has thrown. */
public final class Causes {
  private static final int MAX_LENGTH = 300;

  /** A causal chain can be a loop, so only this many of its exceptions are read. */
  private static final int MAX_DEPTH = 20;

  private Causes() {}

  /** Returns the class name of the root cause, which tells kinds of problems apart. */
  public static String kindOf(Throwable error) {
    return rootOf(error).getClass().getName();
  }

  /** Names the exception and its root cause, but not the wrappers that a future adds. */
  public static String describe(Throwable error) {
    Throwable root = rootOf(error);
    Throwable outer =
        chainOf(error).stream().filter(cause -> !isWrapper(cause)).findFirst().orElse(root);
    String text = shortText(outer);
    if (!text.contains(shortText(root))) {
      text += ", caused by " + shortText(root);
    }
    return text;
  }

  private static boolean isWrapper(Throwable error) {
    return error instanceof ExecutionException || error instanceof CompletionException;
  }

  private static String shortText(Throwable error) {
    return Ascii.truncate(error.toString(), MAX_LENGTH, "...");
  }

  /** Returns the innermost cause. Unlike Guava's method, it does not throw for a loop. */
  public static Throwable rootOf(Throwable error) {
    List<Throwable> chain = chainOf(error);
    return chain.getLast();
  }

  /** Returns the exception and its causes. Unlike Guava's method, it does not throw for a loop. */
  public static List<Throwable> chainOf(Throwable error) {
    var chain = new ArrayList<Throwable>();
    Throwable cause = error;
    while (cause != null && chain.size() < MAX_DEPTH) {
      chain.add(cause);
      cause = cause.getCause();
    }
    return chain;
  }
}
