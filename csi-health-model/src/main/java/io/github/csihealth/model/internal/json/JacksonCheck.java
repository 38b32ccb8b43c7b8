package io.github.csihealth.model.internal.json;

import static com.google.common.base.Preconditions.checkState;

import com.fasterxml.jackson.core.Version;

/** Fails fast if the application's Jackson is too old. Otherwise a later call would not link. */
public final class JacksonCheck {
  private static final int MIN_MINOR_VERSION = 18;

  private JacksonCheck() {}

  /** Checks jackson-core and jackson-databind, because a build can pick a version for each. */
  public static void requireSupportedVersion() {
    require(com.fasterxml.jackson.core.json.PackageVersion.VERSION);
    require(com.fasterxml.jackson.databind.cfg.PackageVersion.VERSION);
  }

  private static void require(Version jar) {
    checkState(
        jar.getMinorVersion() >= MIN_MINOR_VERSION,
        "%s %s is too old. Import com.fasterxml.jackson:jackson-bom 2.%s or later",
        jar.getArtifactId(),
        jar,
        MIN_MINOR_VERSION);
  }
}
