package io.github.csihealth.examples.monitor.status.source.dump;

import io.github.csihealth.examples.monitor.base.EncodedText;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Splits text into sections of JSON, of YAML, and the lines between them. As a {@link Reader} it
 * ends where the current section ends.
 */
final class Sections extends Reader {

  /** How many characters are available for classifying a line. */
  private static final int LOOKAHEAD = 256;

  private static final char BYTE_ORDER_MARK = '\uFEFF';
  private static final String END_OF_LOGS = "==== END logs for ";

  /**
   * What the decoder writes for malformed bytes. It must not throw, because container logs can hold
   * any bytes. Valid bytes give this low surrogate only after a high one.
   */
  private static final char MALFORMED = Character.MIN_LOW_SURROGATE;

  private static final char REPLACEMENT_CHARACTER = '\uFFFD';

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

  /** Whether the last character that {@link #read} has returned was half of a surrogate pair. */
  private boolean isAfterHighSurrogate;

  private OptionalInt firstMalformedLine = OptionalInt.empty();

  Sections(InputStream bytes) throws IOException {
    EncodedText text = EncodedText.open(bytes);
    CharsetDecoder decoder =
        text.charset()
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPLACE)
            .replaceWith(String.valueOf(MALFORMED));
    source = new InputStreamReader(text.bytes(), decoder);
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

  /** The first line of JSON or YAML in which malformed bytes were replaced. */
  OptionalInt firstMalformedLine() {
    return firstMalformedLine;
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
      if (character == MALFORMED && !isAfterHighSurrogate) {
        firstMalformedLine = OptionalInt.of(firstMalformedLine.orElse(line));
        character = REPLACEMENT_CHARACTER;
      }
      target[offset + count++] = character;
      isAfterHighSurrogate = Character.isHighSurrogate(character);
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
