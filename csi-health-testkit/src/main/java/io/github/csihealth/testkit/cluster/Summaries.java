package io.github.csihealth.testkit.cluster;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatus;

/** Tells in a line what a failed test needs to show. */
final class Summaries {

  private static final int MAX_LENGTH = 120;

  private Summaries() {}

  /** Such as {@code shop/data-db-0: [Degraded/ReplicaDown] since 2026-01-01T00:00:00Z}. */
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

  /** The text of something, as far as a line has room for it. */
  static String shortened(Object something) {
    String line = CharMatcher.javaIsoControl().replaceFrom(something.toString(), ' ');
    return Ascii.truncate(line, MAX_LENGTH, "…");
  }
}
