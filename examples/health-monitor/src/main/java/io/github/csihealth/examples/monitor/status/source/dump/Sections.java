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

  private static final int LOOKAHEAD = 256;
  private static final char BYTE_ORDER_MARK = '\uFEFF';
  private static final String END_OF_LOGS = "==== END logs for ";

  private final Reader source;
  private final char[] buffer = new char[8192];
  private int position;
  private int limit;
  private int line = 1;
  private LineKind section = LineKind.OTHER;
  private boolean isAtNextLine;
  private boolean isInIndentation;
  private long sinceLastObject;

  /** Reads UTF-8, or the UTF-16 that PowerShell writes. */
  Sections(InputStream bytes) throws IOException {
    var input = new PushbackInputStream(bytes, 2);
    byte[] start = input.readNBytes(2);
    input.unread(start);
    source = new InputStreamReader(input, start.length < 2 ? UTF_8 : charsetOf(start[0], start[1]));
  }

  private static Charset charsetOf(byte first, byte second) {
    if (first == (byte) 0xFF || second == 0) {
      return UTF_16LE;
    }
    return first == (byte) 0xFE || first == 0 ? UTF_16BE : UTF_8;
  }

  /** Starts a section at the current line. Empty at the end of the text. */
  Optional<LineKind> next() throws IOException {
    if (hasMore() && buffer[position] == BYTE_ORDER_MARK) {
      position++;
    }
    isAtNextLine = false;
    section = LineKind.of(lookahead());
    return hasMore() ? Optional.of(section) : Optional.empty();
  }

  int line() {
    return line;
  }

  /** Restarts the count towards the size limit of one object. */
  void objectEnded() {
    sinceLastObject = 0;
  }

  @Override
  public int read(char[] target, int offset, int length) throws IOException {
    int count = 0;
    while (count < length && hasMore() && (!isAtNextLine || sectionContinues())) {
      char character = take();
      target[offset + count++] = character;
      isAtNextLine = character == '\n';
    }
    return count == 0 && length > 0 ? -1 : count;
  }

  private boolean sectionContinues() throws IOException {
    return buffer[position] <= ' '
        || Yaml11Reader.isSeparator(buffer[position])
        || section.continuesWith(lookahead());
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
    while (hasMore()
        && !(buffer[position] == '=' && lookahead().toString().startsWith(END_OF_LOGS))) {
      objectEnded();
      take();
    }
    if (!hasMore()) {
      throw new UnreadableException("truncated within container logs");
    }
  }

  private char take() throws UnreadableException {
    char character = buffer[position++];
    isInIndentation = character == '\n' || (isInIndentation && character == ' ');
    // Indentation grows with the square of the depth. In JSON, it takes no memory.
    boolean isFree = isInIndentation && character == ' ' && section == LineKind.JSON;
    if (!isFree && ++sinceLastObject > Limits.MAX_OBJECT_SIZE) {
      throw Limits.objectTooLarge();
    }
    line += character == '\n' ? 1 : 0;
    return character;
  }

  private boolean hasMore() throws IOException {
    return position < limit || !lookahead().isEmpty();
  }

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
