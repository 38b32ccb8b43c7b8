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

  /** Reads a file. The text is empty if there is no such file. */
  public static String text(Path directory, String name) throws IOException {
    File file = directory.resolve(name).toFile();
    return file.exists() ? textIfPresent(file) : "";
  }

  /**
   * Reads a file like {@link #text}, but is faster if the file exists. Use it for files that exist
   * until their device is removed.
   */
  static String common(Path directory, String name) throws IOException {
    return textIfPresent(directory.resolve(name).toFile());
  }

  public static String required(Path directory, String name) throws IOException {
    String text = common(directory, name);
    if (text.isEmpty()) {
      throw new NoSuchFileException(name);
    }
    return text;
  }

  private static String textIfPresent(File file) throws IOException {
    try (var in = new FileInputStream(file)) {
      byte[] bytes = new byte[MAX_BYTES];
      return new String(bytes, 0, Math.max(0, in.read(bytes)), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      if (file.exists()) {
        throw e;
      }
      return "";
    }
  }

  /**
   * Returns the first number in a file, or 0. During a reshape, MD shows the old value after the
   * new one.
   */
  static int number(Path directory, String name) throws IOException {
    return requireNonNullElse(Ints.tryParse(text(directory, name).replaceAll(" .*", "")), 0);
  }

  /**
   * Resolves a link whose directory is a real path, without a system call for each component of the
   * path.
   */
  static Path target(Path link) throws IOException {
    try {
      return link.resolveSibling(Files.readSymbolicLink(link)).normalize();
    } catch (NoSuchFileException | NotLinkException e) {
      return link;
    }
  }

  /** The entries of a directory, by name; none if there is no such directory. */
  static List<Path> list(Path directory, String name) throws IOException {
    Path parent = directory.resolve(name);
    String[] names = parent.toFile().list();
    if (names == null && Files.isDirectory(parent)) {
      throw new IOException("cannot list " + name);
    }
    return names == null ? List.of() : Stream.of(names).sorted().map(parent::resolve).toList();
  }

  static String name(Path entry) {
    return String.valueOf(entry.getFileName());
  }
}
