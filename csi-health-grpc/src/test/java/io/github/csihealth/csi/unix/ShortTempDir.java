package io.github.csihealth.csi.unix;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;

/** Creates a directory for sockets. The path of JUnit's own may be too long for them. */
public final class ShortTempDir implements TempDirFactory {

  public static Path create() throws IOException {
    if (OS.WINDOWS.isCurrentOs()) {
      return Files.createTempDirectory("csi");
    }
    return Files.createTempDirectory(Path.of("/tmp"), "csi");
  }

  @Override
  public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext test)
      throws IOException {
    return create();
  }
}
