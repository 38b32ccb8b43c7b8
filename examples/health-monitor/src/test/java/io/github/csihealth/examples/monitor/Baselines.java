package io.github.csihealth.examples.monitor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The folders that {@code .ci/released/build} has made of the released commits. */
public final class Baselines {

  public static final String VARIABLE = "CSI_HEALTH_BASELINES";

  private Baselines() {}

  /**
   * Returns the folder of the newest release, if it has this file or folder. With the system
   * property {@code csihealth.allReleases}, returns the folders of all releases that have it.
   */
  public static Stream<Path> with(String file) throws IOException {
    List<String> commits = Files.readAllLines(Path.of("../../.ci/released/commits"));
    return commits.stream()
        .skip(Boolean.getBoolean("csihealth.allReleases") ? 0 : commits.size() - 1)
        .map(commit -> Path.of(System.getenv(VARIABLE), commit))
        .filter(baseline -> Files.exists(baseline.resolve(file)));
  }
}
