package io.github.csihealth.examples.monitor.status.source.dump;

import java.io.IOException;
import java.io.Reader;

/**
 * Rewrites two features of the YAML 1.1 that kubectl writes, for the YAML 1.2 parser. Both concern
 * the line separator U+2028 and the paragraph separator U+2029:
 *
 * <ul>
 *   <li>Only YAML 1.1 treats these characters as line breaks, so they become newlines.
 *   <li>SnakeYAML Engine 3.1 rejects their short escapes {@code \L} and {@code \P} as unknown, so
 *       those become the long escapes {@code \U00002028} and {@code \U00002029}.
 * </ul>
 *
 * <p>This reader cannot tell whether a backslash is within double quotes, and so starts an escape.
 * It rewrites all short escapes, and {@link #restore} undoes that for the other scalars.
 */
final class Yaml11Reader extends Reader {

  // The long escapes, without their backslash. No emitter writes them, so restore() can
  // distinguish them from the original text.
  private static final String LONG_LINE_SEPARATOR_ESCAPE = "U00002028";

  private static final String LONG_PARAGRAPH_SEPARATOR_ESCAPE = "U00002029";

  private final Reader source;
  private final char[] input = new char[8192];

  /** The rewritten input, which has been read up to {@link #position}. */
  private final StringBuilder output = new StringBuilder();

  private int position;
  private boolean isAfterBackslash;

  Yaml11Reader(Reader source) {
    this.source = source;
  }

  static boolean isSeparator(char character) {
    return character == 0x2028 || character == 0x2029;
  }

  /**
   * Undoes the rewrite for a scalar without double quotes, in which a backslash is not an escape.
   */
  static String restore(String scalar) {
    return scalar.indexOf('\\') < 0
        ? scalar
        : scalar
            .replace("\\" + LONG_LINE_SEPARATOR_ESCAPE, "\\L")
            .replace("\\" + LONG_PARAGRAPH_SEPARATOR_ESCAPE, "\\P");
  }

  @Override
  public int read(char[] target, int offset, int length) throws IOException {
    int count = 0;
    while (count < length && (position < output.length() || fill())) {
      int end = Math.min(output.length(), position + length - count);
      output.getChars(position, end, target, offset + count);
      count += end - position;
      position = end;
    }
    return count == 0 && length > 0 ? -1 : count;
  }

  /** Replaces the output with the next part of the source, and returns false at its end. */
  private boolean fill() throws IOException {
    output.setLength(0);
    position = 0;
    int count = source.read(input);
    for (int i = 0; i < count; i++) {
      char next = input[i];
      if (isAfterBackslash && (next == 'L' || next == 'P')) {
        output.append(next == 'L' ? LONG_LINE_SEPARATOR_ESCAPE : LONG_PARAGRAPH_SEPARATOR_ESCAPE);
      } else {
        output.append(isSeparator(next) ? '\n' : next);
      }
      isAfterBackslash = next == '\\' && !isAfterBackslash;
    }
    return count > 0;
  }

  /** Does nothing: the caller closes the source. */
  @Override
  public void close() {}
}
