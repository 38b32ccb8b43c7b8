package io.github.csihealth.examples.monitor.status.source.dump;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.util.Optional;

/**
 * Splits text into sections of JSON, of YAML, and the lines between them. As a {@link Reader} it
 * ends where the current section ends.
 */
final class Sections extends Reader {

  /** How many characters are available for classifying a line. */
  private static final int LOOKAHEAD = 256;

  private static final char BYTE_ORDER_MARK = '\uFEFF';
  private static final String END_OF_LOGS = "==== END logs for ";

  private final Reader source;
  private final char[] buffer = new char[8192];

  /** The index of the next character in the buffer. */
  private int position;

  /** The index after the last character in the buffer. */
  private int limit;

  private int line = 1;
  private LineKind section = LineKind.OTHER;

  /** Whether {@link #read} has just passed a line break, after which the section may end. */
  private boolean isAtLineStart;

  /** Whether the current line has had only spaces so far. */
  private boolean isInIndentation;

  /** The characters that count towards the size limit of the current object. */
  private long objectSize;

  /** Reads UTF-8, or the UTF-16 that PowerShell writes. */
  Sections(InputStream bytes) throws IOException {
    var input = new PushbackInputStream(bytes, 2);
    byte[] start = input.readNBytes(2);
    input.unread(start);
    source = new InputStreamReader(input, start.length < 2 ? UTF_8 : charsetOf(start[0], start[1]));
  }

  /**
   * Detects UTF-16 by its byte order mark (FF FE or FE FF), or else by the zero byte of an ASCII
   * character.
   */
  private static Charset charsetOf(byte first, byte second) {
    if (first == (byte) 0xFF || second == 0) {
      return UTF_16LE;
    }
    if (first == (byte) 0xFE || first == 0) {
      return UTF_16BE;
    }
    return UTF_8;
  }

  /** Starts a section at the current line. Empty at the end of the text. */
  Optional<LineKind> next() throws IOException {
    if (hasMore() && buffer[position] == BYTE_ORDER_MARK) {
      position++;
    }
    isAtLineStart = false;
    section = LineKind.of(lookahead());
    return hasMore() ? Optional.of(section) : Optional.empty();
  }

  int line() {
    return line;
  }

  /** Restarts the count towards the size limit of one object. */
  void resetSizeCount() {
    objectSize = 0;
  }

  @Override
  public int read(char[] target, int offset, int length) throws IOException {
    int count = 0;
    while (count < length && hasMore() && !isAtSectionEnd()) {
      char character = take();
      target[offset + count++] = character;
      isAtLineStart = character == '\n';
    }
    return count == 0 && length > 0 ? -1 : count;
  }

  /** A section ends at the start of an unindented line that cannot continue it. */
  private boolean isAtSectionEnd() throws IOException {
    return isAtLineStart
        && !isWhitespaceOrControl(buffer[position])
        && !section.continuesWith(lookahead());
  }

  private static boolean isWhitespaceOrControl(char character) {
    return character <= ' ' || Yaml11Reader.isSeparator(character);
  }

  void skipLine() throws IOException {
    boolean isInLine = true;
    while (isInLine && hasMore()) {
      isInLine = take() != '\n';
    }
  }

  /**
   * Skips container logs up to their end marker, which shares the last line of a log that has no
   * final line break.
   */
  void skipLogs() throws IOException {
    while (hasMore() && !isAtEndOfLogs()) {
      resetSizeCount(); // Logs do not count towards the size limit.
      take();
    }
    if (!hasMore()) {
      throw new UnreadableException("truncated within container logs");
    }
  }

  private boolean isAtEndOfLogs() throws IOException {
    // Testing the first character avoids creating a string at each position.
    return buffer[position] == '=' && lookahead().toString().startsWith(END_OF_LOGS);
  }

  /** Consumes the next character, and counts it towards the line number and the size limit. */
  private char take() throws UnreadableException {
    char character = buffer[position++];
    isInIndentation = character == '\n' || (isInIndentation && character == ' ');
    // The indentation of JSON is not counted: it takes no memory, and grows with the square of the
    // depth.
    boolean isJsonIndentation = isInIndentation && character == ' ' && section == LineKind.JSON;
    if (!isJsonIndentation && ++objectSize > Limits.MAX_OBJECT_SIZE) {
      throw Limits.objectTooLarge();
    }
    if (character == '\n') {
      line++;
    }
    return character;
  }

  private boolean hasMore() throws IOException {
    return position < limit || !lookahead().isEmpty();
  }

  /**
   * Returns the next characters without consuming them, and refills the buffer if it has too few.
   */
  private CharSequence lookahead() throws IOException {
    if (limit - position < LOOKAHEAD) {
      System.arraycopy(buffer, position, buffer, 0, limit - position);
      limit -= position;
      position = 0;
      int count = 0;
      while (limit < LOOKAHEAD && count >= 0) {
        count = source.read(buffer, limit, buffer.length - limit);
        limit += Math.max(count, 0);
      }
    }
    return CharBuffer.wrap(buffer, position, Math.min(LOOKAHEAD, limit - position));
  }

  /** Does nothing: the caller closes the underlying stream. */
  @Override
  public void close() {}
}
