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
 * prints each request. Its argument is a file with one rule, which may change: "full", or "REQUEST
 * ERRNO [MILLISECONDS]" to fail the requests that match a pattern.
 */
final class ScriptedFuse {

  private static final int ENOENT = 2;
  private static final int ENOSYS = 38;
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

  private boolean hasFile;

  private ScriptedFuse() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    var daemon = new ScriptedFuse();
    ByteBuffer request = ByteBuffer.allocate(1 << 20).order(ByteOrder.nativeOrder());
    try (var in = new FileInputStream(FileDescriptor.in);
        var out = new FileOutputStream(FileDescriptor.in)) {
      while (in.read(request.array()) > 0) {
        String name = REQUESTS.getOrDefault(request.getInt(4), "other");
        System.out.println(name);
        if (!name.equals("forget")) {
          String rule = Files.readString(Path.of(args[0])).strip();
          ByteBuffer reply = ByteBuffer.allocate(256).order(ByteOrder.nativeOrder()).position(16);
          int errno = failure(name, rule);
          errno = errno == 0 ? daemon.answer(name, request, reply, rule.equals("full")) : errno;
          reply.putInt(0, reply.position()).putInt(4, -errno).putLong(8, request.getLong(8));
          out.write(reply.array(), 0, reply.position());
        }
      }
    }
  }

  private static int failure(String name, String rule) throws InterruptedException {
    var words = new Scanner(rule);
    if (name.matches("init|release") || !words.hasNext() || !name.matches(words.next())) {
      return 0;
    }
    int errno = words.nextInt();
    Thread.sleep(words.hasNext() ? words.nextInt() : 0);
    return errno;
  }

  /** The layouts are those of linux/fuse.h in version 7.22. */
  private int answer(String name, ByteBuffer request, ByteBuffer reply, boolean isFull) {
    switch (name) {
      case "init" -> skip(reply.putInt(7).putInt(22), 16);
      case "getattr" -> attributes(skip(reply, 16), request.getLong(16));
      case "opendir" -> skip(reply, 16);
      case "write" -> reply.putInt(request.getInt(56)).putInt(0);
      case "statfs" -> {
        long free = isFull ? 0 : 1 << 20;
        skip(skip(reply.putLong(1 << 20).putLong(free).putLong(free), 16).putInt(4096), 36);
      }
      case "lookup" -> {
        if (!hasFile) {
          return ENOENT;
        }
        attributes(skip(reply.putLong(2), 32), 2);
      }
      case "create" -> {
        hasFile = true;
        skip(attributes(skip(reply.putLong(2), 32), 2), 16);
      }
      case "unlink" -> hasFile = false;
      default -> {
        return name.equals("release") ? 0 : ENOSYS;
      }
    }
    return 0;
  }

  private static ByteBuffer attributes(ByteBuffer reply, long node) {
    int mode = Integer.parseInt(node == 1 ? "40755" : "100644", 8);
    return skip(skip(reply.putLong(node), 52).putInt(mode).putInt(1), 20);
  }

  private static ByteBuffer skip(ByteBuffer reply, int bytes) {
    return reply.position(reply.position() + bytes);
  }
}
