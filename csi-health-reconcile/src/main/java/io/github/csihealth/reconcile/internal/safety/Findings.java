package io.github.csihealth.reconcile.internal.safety;

import io.github.csihealth.model.PodStorageHealth.Finding;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Copies the findings of a pod's storage health. */
public final class Findings {
  private Findings() {}

  /** Returns a copy of the finding with another start time. */
  public static Finding withSince(Finding finding, @Nullable Instant since) {
    return new Finding(
        finding.volume(),
        finding.claimName(),
        finding.source(),
        finding.severity(),
        finding.condition(),
        since,
        finding.lastChecked());
  }
}
