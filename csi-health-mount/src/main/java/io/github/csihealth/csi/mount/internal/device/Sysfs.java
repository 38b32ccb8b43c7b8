package io.github.csihealth.csi.mount.internal.device;

import static java.util.Objects.requireNonNullElse;

import com.google.common.primitives.Ints;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotLinkException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads {@code /sys}, where a missing file means that a device lacks a feature or was just removed.
 */
public final class Sysfs {

  /**
   * The size of the read buffer, which exceeds the longest UUID or line of counters. Sysfs returns
   * that much in one read.
   */
  private static final int MAX_BYTES = 512;

  private Sysfs() {}

  /** Reads a file that may well be missing. Returns its stripped text, or "" if it is missing. */
  public static String readOptional(Path directory, String name) throws IOException {
    File file = directory.resolve(name).toFile();
    return file.exists() ? readIfPresent(file) : "";
  }

  /**
   * Reads a file like {@link #readOptional}, but is faster if the file exists. Use it for files
   * that exist until their device is removed.
   */
  static String readExpected(Path directory, String name) throws IOException {
    return readIfPresent(directory.resolve(name).toFile());
  }

  /** Reads a file, and throws if it is missing or empty. */
  public static String readRequired(Path directory, String name) throws IOException {
    String text = readExpected(directory, name);
    if (text.isEmpty()) {
      throw new NoSuchFileException(name);
    }
    return text;
  }

  private static String readIfPresent(File file) throws IOException {
    try (var in = new FileInputStream(file)) {
      byte[] bytes = new byte[MAX_BYTES];
      int length = Math.max(0, in.read(bytes)); // An empty file gives -1.
      return new String(bytes, 0, length, StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      if (file.exists()) {
        throw e;
      }
      return "";
    }
  }

  /**
   * Returns the number with which a file begins, or 0 if there is none. The text after a space is
   * ignored, because an MD array shows its old value there during a reshape.
   */
  static int readNumber(Path directory, String name) throws IOException {
    String firstWord = readOptional(directory, name).replaceAll(" .*", "");
    return requireNonNullElse(Ints.tryParse(firstWord), 0);
  }

  /**
   * Returns the target of a symbolic link, or the path itself if it is no link. The link's
   * directory must be a real path, which saves a system call for each component of the path.
   */
  static Path resolveLink(Path link) throws IOException {
    try {
      return link.resolveSibling(Files.readSymbolicLink(link)).normalize();
    } catch (NoSuchFileException | NotLinkException e) {
      return link;
    }
  }

  /** Lists a directory, sorted by name. The list is empty if there is no such directory. */
  static List<Path> list(Path directory, String name) throws IOException {
    Path parent = directory.resolve(name);
    String[] names = parent.toFile().list();
    if (names == null && Files.isDirectory(parent)) {
      throw new IOException("cannot list " + name);
    }
    return names == null ? List.of() : Stream.of(names).sorted().map(parent::resolve).toList();
  }

  /** Lists the directory itself, like {@link #list(Path, String)}. */
  static List<Path> list(Path directory) throws IOException {
    return list(directory, /* name= */ "");
  }

  static String nameOf(Path entry) {
    return String.valueOf(entry.getFileName());
  }
}
