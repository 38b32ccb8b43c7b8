package io.github.csihealth.examples.monitor.status.source.dump;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.io.InputStream;

/**
 * The limits on the input, which reject a decompression bomb early. Those on size and depth apply
 * to each object. The counters of an instance apply to all files together.
 */
final class Limits {

  private static final int KIB = 1024;
  private static final int MIB = 1024 * KIB;
  private static final long GIB = 1024L * MIB;

  /**
   * The size limit of one object, in characters. etcd stores up to 1.5 MiB for an object, and
   * indentation multiplies that.
   */
  static final int MAX_OBJECT_SIZE = 16 * MIB;

  /** Lists and maps at this level of a value are left empty. No health is that deep. */
  static final int MAX_DEPTH = 200;

  /**
   * How deep the content that is skipped below {@link #MAX_DEPTH} may be: twice what kube-apiserver
   * allows.
   */
  static final int MAX_SKIPPED_DEPTH = 20_000;

  /**
   * The length limit of a string. It equals Kubernetes' limit for annotations, some of which are
   * parsed again. Longer strings never hold health.
   */
  private static final int MAX_STRING_LENGTH = 256 * KIB;

  private static final long MAX_TEXT_BYTES = 2 * GIB;

  /**
   * This is larger than the limit for text, because archives also hold logs, which are decompressed
   * but not parsed.
   */
  private static final long MAX_ARCHIVE_BYTES = 16 * GIB;

  private static final long MAX_OBJECTS = 2_000_000;

  private final Counter text;
  private final Counter archives;
  private final Counter objects;

  Limits() {
    this(MAX_TEXT_BYTES, MAX_ARCHIVE_BYTES, MAX_OBJECTS);
  }

  Limits(long textBytes, long archiveBytes, long objectCount) {
    text = new Counter(textBytes, (textBytes / GIB) + " GiB of text");
    archives = new Counter(archiveBytes, (archiveBytes / GIB) + " GiB in archives");
    objects = new Counter(objectCount, objectCount + " objects and files");
  }

  /** Counts the bytes that are parsed as text. */
  Counter text() {
    return text;
  }

  /** Counts the bytes of files, and again those of each archive entry or decompressed stream. */
  Counter archives() {
    return archives;
  }

  /** Counts objects and files. */
  Counter objects() {
    return objects;
  }

  static JsonNode truncatedText(String text) {
    return TextNode.valueOf(
        text.length() > MAX_STRING_LENGTH ? text.substring(0, MAX_STRING_LENGTH) : text);
  }

  static UnreadableException objectTooLarge() {
    return new UnreadableException("an object is larger than " + (MAX_OBJECT_SIZE / MIB) + " MiB");
  }

  static UnreadableException tooDeep(int limit) {
    return new UnreadableException("a value is nested deeper than " + limit + " levels");
  }

  /** Aborts the reading of all files. */
  static final class ExceededException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ExceededException(String limit) {
      super("the input has more than " + limit);
    }
  }

  /** Throws {@link ExceededException} once the sum of what was added exceeds a maximum. */
  static final class Counter {
    private final String description;
    private long left;

    private Counter(long max, String description) {
      this.left = max;
      this.description = description;
    }

    void add(long amount) {
      left -= amount;
      if (left < 0) {
        throw new ExceededException(description);
      }
    }

    /** Counts the bytes that are read. Closing the result leaves the source open. */
    InputStream counting(InputStream source) {
      return new InputStream() {
        @Override
        public int read() throws IOException {
          add(1);
          return source.read();
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
          int count = source.read(buffer, offset, length);
          add(Math.max(count, 0));
          return count;
        }
      };
    }
  }
}
