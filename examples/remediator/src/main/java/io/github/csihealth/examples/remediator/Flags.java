package io.github.csihealth.examples.remediator;

import io.github.csihealth.reconcile.ActionGuard;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;

/** The command line. */
record Flags(boolean isDryRun, Duration settleTime) {

  private static final String SETTLE_TIME = "--settle-time";
  private static final String USAGE = "Usage: java -jar remediator.jar [--act] [--settle-time=10m]";

  static Flags parseOrExit(String... args) {
    if (List.of(args).contains("--help")) {
      System.out.println(USAGE);
      System.exit(0);
    }
    try {
      return parse(args);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage() + "\n" + USAGE);
      System.exit(2);
      throw e;
    }
  }

  static Flags parse(String... args) {
    Duration settleTime = ActionGuard.DEFAULT_SETTLE_TIME;
    for (Iterator<String> words = List.of(args).iterator(); words.hasNext(); ) {
      String word = words.next();
      if (word.equals(SETTLE_TIME)) {
        settleTime = Consent.duration(SETTLE_TIME, words.hasNext() ? words.next() : "");
      } else if (word.startsWith(SETTLE_TIME + "=")) {
        settleTime = Consent.duration(SETTLE_TIME, word.substring(SETTLE_TIME.length() + 1));
      } else if (!word.equals("--act") && !word.equals("--dry-run")) {
        throw new IllegalArgumentException("unknown argument: " + word);
      }
    }
    return new Flags(
        !List.of(args).contains("--act") || List.of(args).contains("--dry-run"), settleTime);
  }
}
