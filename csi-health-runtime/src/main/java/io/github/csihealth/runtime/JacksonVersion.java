package io.github.csihealth.runtime;

import static com.google.common.base.Preconditions.checkState;

import com.fasterxml.jackson.databind.cfg.PackageVersion;

/** Rejects a Jackson on which a background thread would fail later. */
final class JacksonVersion {
  private JacksonVersion() {}

  static void requireMinor(int oldest) {
    checkState(
        PackageVersion.VERSION.getMinorVersion() >= oldest,
        "jackson-databind %s is too old. Import com.fasterxml.jackson:jackson-bom 2.15 or later",
        PackageVersion.VERSION);
  }
}
