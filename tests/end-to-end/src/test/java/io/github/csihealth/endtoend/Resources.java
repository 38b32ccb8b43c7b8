package io.github.csihealth.endtoend;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** The files that the cluster is made of. */
final class Resources {

  private static final Path FOLDER =
      Path.of("../../tests/end-to-end/src/test/resources").toAbsolutePath();

  private Resources() {}

  static Path path(String name) {
    return FOLDER.resolve(name).normalize();
  }

  /** The text of a file, with each {@code $NAME} replaced by its value. */
  static String text(String name, Map<String, ?> values) {
    try {
      String text = Files.readString(path(name));
      for (var value : values.entrySet()) {
        text = text.replace("$" + value.getKey(), value.getValue().toString());
      }
      return text;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
