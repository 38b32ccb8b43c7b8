package io.github.csihealth.examples.monitor.status.source.dump;

import java.io.IOException;
import java.io.InputStream;

/** Counts what is read of all files together, so that a decompression bomb is rejected early. */
final class Limits {

  /**
   * The size limit of one object, in characters. etcd stores 1.5 MiB, and indentation multiplies
   * that.
   */
  static final int MAX_OBJECT_SIZE = 16 << 20;

  /** Lists and maps at this level of a value are left empty. No health is that deep. */
  static final int MAX_DEPTH = 200;

  /** How deep their skipped content may be: twice what kube-apiserver allows. */
  static final int MAX_SKIPPED_DEPTH = 20_000;

  private static final long MAX_TEXT_BYTES = 2L << 30;

  /** Archives also hold logs, which are decompressed but not parsed. */
  private static final long MAX_ARCHIVE_BYTES = 16L << 30;

  private static final long MAX_OBJECTS = 2_000_000;

  final Counter text;
  final Counter archives;
  final Counter objects;

  Limits() {
    this(MAX_TEXT_BYTES, MAX_ARCHIVE_BYTES, MAX_OBJECTS);
  }

  Limits(long textBytes, long archiveBytes, long objectCount) {
    text = new Counter(textBytes, (textBytes >> 30) + " GiB of text");
    archives = new Counter(archiveBytes, (archiveBytes >> 30) + " GiB in archives");
    objects = new Counter(objectCount, objectCount + " objects and files");
  }

  static UnreadableException objectTooLarge() {
    return new UnreadableException("an object is larger than " + (MAX_OBJECT_SIZE >> 20) + " MiB");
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

  static final class Counter {
    private final String limit;
    private long left;

    private Counter(long max, String limit) {
      this.left = max;
      this.limit = limit;
    }

    void add(long amount) {
      left -= amount;
      if (left < 0) {
        throw new ExceededException(limit);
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
