package io.github.csihealth.csi.mount;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads {@code /sys}, where a missing file means that a device lacks a feature or has just left.
 */
final class Sysfs {

  private Sysfs() {}

  /** Empty if there is no such file. */
  static String text(Path directory, String name) throws IOException {
    File file = directory.resolve(name).toFile();
    if (!file.exists()) {
      return "";
    }
    try (var in = new FileInputStream(file)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      if (file.exists()) {
        throw e;
      }
      return "";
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
