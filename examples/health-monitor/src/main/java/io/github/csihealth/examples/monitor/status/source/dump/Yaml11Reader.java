package io.github.csihealth.examples.monitor.status.source.dump;

import java.io.IOException;
import java.io.Reader;

/**
 * kubectl writes YAML 1.1, in which U+2028 and U+2029 are line breaks and have short escapes. This
 * rewrites both for a YAML 1.2 parser.
 */
final class Yaml11Reader extends Reader {

  /** No emitter writes these escapes, so they can be distinguished from the original text. */
  private static final String LINE = "U00002028";

  private static final String PARAGRAPH = "U00002029";

  private final Reader source;
  private final char[] input = new char[8192];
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
        : scalar.replace("\\" + LINE, "\\L").replace("\\" + PARAGRAPH, "\\P");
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

  private boolean fill() throws IOException {
    output.setLength(0);
    position = 0;
    int count = source.read(input);
    for (int i = 0; i < count; i++) {
      char next = input[i];
      if (isAfterBackslash && (next == 'L' || next == 'P')) {
        output.append(next == 'L' ? LINE : PARAGRAPH);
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
