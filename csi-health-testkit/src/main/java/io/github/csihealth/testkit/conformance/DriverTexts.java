package io.github.csihealth.testkit.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;

/** Quotes and checks the texts that a driver sends, such as names, tokens and messages. */
final class DriverTexts {

  /** The size limit of CSI for a string field. */
  private static final int MAX_TEXT_BYTES = 128;

  private static final int MAX_QUOTE_LENGTH = 300;

  private DriverTexts() {}

  /**
   * Returns a driver's text in quotes, truncated and on one line. Nothing is escaped, so that
   * redaction still finds the secrets in it.
   */
  static String quote(String text) {
    return '"'
        + CharMatcher.javaIsoControl()
            .replaceFrom(Ascii.truncate(text, MAX_QUOTE_LENGTH, "..."), ' ')
        + '"';
  }

  /** Fails the rule if a text exceeds the size limit of CSI. */
  static void requireShort(String field, String text) throws RuleEndedException {
    int bytes = text.getBytes(UTF_8).length;
    if (bytes > MAX_TEXT_BYTES) {
      throw RuleEndedException.failed(
          "the %s %s has %s bytes, but CSI allows %s"
              .formatted(field, quote(text), bytes, MAX_TEXT_BYTES));
    }
  }
}
