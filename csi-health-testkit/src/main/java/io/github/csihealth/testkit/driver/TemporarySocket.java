package io.github.csihealth.testkit.driver;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Finds a temporary place for a socket, whose path must be short. */
final class TemporarySocket {
  private static final boolean IS_MAC =
      Ascii.toLowerCase(System.getProperty("os.name")).startsWith("mac");

  /**
   * The longest socket path that Java accepts, as in {@code UnixServer}. It is two bytes less than
   * {@code sun_path}, which has 104 bytes on macOS and 108 on Linux.
   */
  private static final int MAX_SOCKET_BYTES = IS_MAC ? 102 : 106;

  /**
   * The longest path of the parent directory. It leaves room for what {@link #newPath} appends,
   * even if the JDK picks its longest random number for the directory's name.
   */
  static final int MAX_PARENT_BYTES =
      MAX_SOCKET_BYTES - "/csi18446744073709551615/csi.sock".length();

  private TemporarySocket() {}

  /** Creates a directory, and returns the path for a socket in it. */
  static Path newPath() throws IOException {
    var temporary = new File(System.getProperty("java.io.tmpdir"));
    List<File> fallbacks = List.of(new File("/tmp"), new File(System.getProperty("user.home")));
    Path parent = chooseParent(temporary, fallbacks).toPath();
    return Files.createTempDirectory(parent, "csi").resolve("csi.sock");
  }

  /**
   * Returns the temporary directory if its path is short enough, or else the first usable fallback.
   */
  static File chooseParent(File temporary, List<File> fallbacks) throws IOException {
    if (fits(temporary)) {
      return temporary;
    }
    for (File fallback : fallbacks) {
      if (fallback.isAbsolute() && fits(fallback) && fallback.canWrite()) {
        return fallback;
      }
    }
    throw new IOException(
        "%s is too long for the path of a socket: set java.io.tmpdir to a path of at most %s bytes"
            .formatted(temporary, MAX_PARENT_BYTES));
  }

  private static boolean fits(File parent) {
    return parent.getPath().getBytes(UTF_8).length <= MAX_PARENT_BYTES;
  }
}
