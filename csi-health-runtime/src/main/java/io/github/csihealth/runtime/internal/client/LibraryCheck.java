package io.github.csihealth.runtime.internal.client;

import static com.google.common.base.Preconditions.checkState;

import com.fasterxml.jackson.databind.cfg.PackageVersion;
import com.google.common.collect.ImmutableMap;

/** Fails fast if Guava or Jackson is too old. Otherwise a background thread would fail later. */
public final class LibraryCheck {
  private static final int MIN_JACKSON_MINOR_VERSION = 12;

  private LibraryCheck() {}

  public static void requireGuava() {
    try {
      // Call a method that older versions of Guava lack.
      var _ = ImmutableMap.builder().buildOrThrow();
    } catch (NoSuchMethodError e) {
      throw new IllegalStateException(
          "Guava is too old in %s. Add com.google.guava:guava 31.1 or later to your dependencies"
              .formatted(ImmutableMap.class.getProtectionDomain().getCodeSource().getLocation()),
          e);
    }
  }

  public static void requireJackson() {
    checkState(
        PackageVersion.VERSION.getMinorVersion() >= MIN_JACKSON_MINOR_VERSION,
        "jackson-databind %s is too old. Import com.fasterxml.jackson:jackson-bom 2.12 or later",
        PackageVersion.VERSION);
  }
}
