package io.github.csihealth.endtoend;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Scanner;

/**
 * A FUSE daemon with one directory and at most one file. Its standard input is /dev/fuse, and it
 * prints each request. Its argument is a file with one rule, which may change:
 *
 * <ul>
 *   <li>An empty file lets requests succeed.
 *   <li>{@code full} reports no free blocks.
 *   <li>{@code REQUEST ERRNO [MILLISECONDS]}, such as {@code write ENOSPC}, fails the requests
 *       whose name matches a regular expression, after a delay.
 * </ul>
 *
 * <p>The structs are those of linux/fuse.h in version 7.22. A field that is skipped stays zero.
 */
final class ScriptedFuse {

  private enum Errno {
    NONE(0),
    EPERM(1),
    ENOENT(2),
    EIO(5),
    EAGAIN(11),
    EACCES(13),
    ENOSPC(28),
    EROFS(30),
    ENOSYS(38),
    EBADE(52),
    ENOTCONN(107),
    EHOSTDOWN(112),
    ESTALE(116),
    EKEYEXPIRED(127);

    final int number;

    Errno(int number) {
      this.number = number;
    }
  }

  /** The names by opcode. Requests that are treated alike share a name. */
  private static final Map<Integer, String> REQUESTS =
      Map.ofEntries(
          Map.entry(1, "lookup"),
          Map.entry(2, "forget"),
          Map.entry(3, "getattr"),
          Map.entry(10, "unlink"),
          Map.entry(16, "write"),
          Map.entry(17, "statfs"),
          Map.entry(18, "release"),
          Map.entry(26, "init"),
          Map.entry(27, "opendir"),
          Map.entry(29, "release"),
          Map.entry(35, "create"),
          Map.entry(36, "forget"),
          Map.entry(42, "forget"));

  // Offsets in a request: of fuse_in_header, and of the fuse_write_in that follows it.
  private static final int IN_OPCODE = 4;
  private static final int IN_UNIQUE = 8;
  private static final int IN_NODEID = 16;
  private static final int WRITE_IN_SIZE = 56;

  private static final int OUT_HEADER_BYTES = 16;
  private static final int OPEN_OUT_BYTES = 16;

  private static final long ROOT_NODE = 1;
  private static final long FILE_NODE = 2;
  private static final int DIRECTORY_MODE = 040755;
  private static final int FILE_MODE = 0100644;
  private static final long BLOCKS = 1 << 20;
  private static final int BLOCK_SIZE = 4096;

  private final ByteBuffer request = ByteBuffer.allocate(1 << 20).order(ByteOrder.nativeOrder());
  private ByteBuffer reply;
  private boolean hasFile;

  private ScriptedFuse() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    new ScriptedFuse().serve(Path.of(args[0]));
  }

  private void serve(Path ruleFile) throws IOException, InterruptedException {
    try (var in = new FileInputStream(FileDescriptor.in);
        var out = new FileOutputStream(FileDescriptor.in)) {
      while (in.read(request.array()) > 0) {
        String name = REQUESTS.getOrDefault(request.getInt(IN_OPCODE), "other");
        System.out.println(name);
        if (name.equals("forget")) {
          continue; // The kernel expects no reply.
        }
        String rule = Files.readString(ruleFile).strip();
        reply = ByteBuffer.allocate(256).order(ByteOrder.nativeOrder()).position(OUT_HEADER_BYTES);
        Errno errno = applyRule(name, rule);
        if (errno == Errno.NONE) {
          errno = putBody(name, rule.equals("full"));
        }
        int length = reply.position();
        // fuse_out_header: len, error, unique
        reply.rewind().putInt(length).putInt(-errno.number).putLong(request.getLong(IN_UNIQUE));
        out.write(reply.array(), 0, length);
      }
    }
  }

  /** If the rule matches the request, waits for its delay and returns its error. */
  private static Errno applyRule(String name, String rule) throws InterruptedException {
    var words = new Scanner(rule);
    if (name.matches("init|release") || !words.hasNext() || !name.matches(words.next())) {
      return Errno.NONE;
    }
    Errno errno = Errno.valueOf(words.next());
    Thread.sleep(words.hasNext() ? words.nextInt() : 0);
    return errno;
  }

  private Errno putBody(String name, boolean isFull) {
    switch (name) {
      case "init" -> { // fuse_init_out
        reply.putInt(7).putInt(22); // major, minor
        skip(16); // max_readahead to max_write
      }
      case "getattr" -> { // fuse_attr_out
        skip(16); // attr_valid to dummy
        putAttr(request.getLong(IN_NODEID));
      }
      case "opendir" -> skip(OPEN_OUT_BYTES);
      case "write" -> { // fuse_write_out
        reply.putInt(request.getInt(WRITE_IN_SIZE)).putInt(0); // size, padding
      }
      case "statfs" -> { // fuse_kstatfs
        long free = isFull ? 0 : BLOCKS;
        reply.putLong(BLOCKS).putLong(free).putLong(free); // blocks, bfree, bavail
        skip(16); // files, ffree
        reply.putInt(BLOCK_SIZE);
        skip(36); // namelen to spare
      }
      case "lookup" -> {
        if (!hasFile) {
          return Errno.ENOENT;
        }
        putEntryOutOfFile();
      }
      case "create" -> {
        hasFile = true;
        putEntryOutOfFile();
        skip(OPEN_OUT_BYTES);
      }
      case "unlink" -> hasFile = false;
      case "release" -> {}
      default -> {
        return Errno.ENOSYS;
      }
    }
    return Errno.NONE;
  }

  /** Appends a fuse_entry_out. */
  private void putEntryOutOfFile() {
    reply.putLong(FILE_NODE); // nodeid
    skip(32); // generation to attr_valid_nsec
    putAttr(FILE_NODE);
  }

  /** Appends a fuse_attr. */
  private void putAttr(long node) {
    reply.putLong(node); // ino
    skip(52); // size to ctimensec
    reply.putInt(node == ROOT_NODE ? DIRECTORY_MODE : FILE_MODE).putInt(1); // mode, nlink
    skip(20); // uid to the end
  }

  private void skip(int bytes) {
    reply.position(reply.position() + bytes);
  }
}
