package io.github.csihealth.runtime;

import static com.google.common.base.Preconditions.checkState;

import com.fasterxml.jackson.databind.cfg.PackageVersion;
import com.google.common.collect.ImmutableMap;

/** Rejects libraries on which a background thread would fail later. */
final class LibraryCheck {
  private LibraryCheck() {}

  static void requireGuava() {
    try {
      var unused = ImmutableMap.builder().buildOrThrow();
    } catch (NoSuchMethodError e) {
      throw new IllegalStateException(
          "Guava is too old in %s. Add com.google.guava:guava 31.1 or later to your dependencies"
              .formatted(ImmutableMap.class.getProtectionDomain().getCodeSource().getLocation()),
          e);
    }
  }

  static void requireJackson() {
    checkState(
        PackageVersion.VERSION.getMinorVersion() >= 12,
        "jackson-databind %s is too old. Import com.fasterxml.jackson:jackson-bom 2.12 or later",
        PackageVersion.VERSION);
  }
}
