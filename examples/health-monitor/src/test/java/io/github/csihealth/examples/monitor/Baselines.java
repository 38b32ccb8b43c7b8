package io.github.csihealth.examples.monitor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The folders that {@code .ci/released/build} has made of the released commits. */
public final class Baselines {

  public static final String VARIABLE = "CSI_HEALTH_BASELINES";

  private Baselines() {}

  /** Those that released this file or folder. */
  public static Stream<Path> with(String file) throws IOException {
    return Files.readAllLines(Path.of("../../.ci/released/commits")).stream()
        .map(commit -> Path.of(System.getenv(VARIABLE), commit))
        .filter(baseline -> Files.exists(baseline.resolve(file)));
  }
}
