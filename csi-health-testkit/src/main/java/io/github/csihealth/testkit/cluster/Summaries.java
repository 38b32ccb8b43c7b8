package io.github.csihealth.testkit.cluster;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatus;

/** Formats one-line summaries for the output of a failed property. */
final class Summaries {

  private static final int MAX_LENGTH = 120;

  private Summaries() {}

  /**
   * Returns a line such as {@code shop/data-db-0: [Degraded/ReplicaDown] since
   * 2026-01-01T00:00:00Z}.
   */
  static String of(Claim claim) {
    VolumeHealthStatus health = claim.health();
    return "%s/%s: %s"
        .formatted(
            claim.namespace(),
            claim.name(),
            health.conditions().isEmpty()
                ? "healthy"
                : shortened(health.conditions()) + " since " + health.lastTransitionTime());
  }

  /** Returns the text of a value, with spaces for control characters, truncated to fit a line. */
  static String shortened(Object value) {
    String line = CharMatcher.javaIsoControl().replaceFrom(value.toString(), ' ');
    return Ascii.truncate(line, MAX_LENGTH, "…");
  }
}
