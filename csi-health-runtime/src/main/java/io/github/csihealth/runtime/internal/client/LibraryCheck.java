package io.github.csihealth.runtime.internal.client;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.internal.json.JacksonCheck;

/** Fails fast if Guava or Jackson is too old. Otherwise a background thread would fail later. */
public final class LibraryCheck {
  private LibraryCheck() {}

  public static void requireSupportedVersions() {
    requireGuava();
    JacksonCheck.requireSupportedVersion();
  }

  private static void requireGuava() {
    try {
      // Guava does not state its version, so call a method that older versions lack.
      var _ = ImmutableMap.builder().buildOrThrow();
    } catch (NoSuchMethodError e) {
      throw new IllegalStateException(
          "Guava is too old in %s. Add com.google.guava:guava 33 or later to your dependencies"
              .formatted(ImmutableMap.class.getProtectionDomain().getCodeSource().getLocation()),
          e);
    }
  }
}
