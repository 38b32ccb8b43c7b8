package io.github.csihealth.operator.internal.safety;

import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Copies and converts the findings of a pod's storage health. */
public final class Findings {
  private Findings() {}

  /** Returns findings as a health status, with the time of the first. */
  public static VolumeHealthStatus asHealth(List<Finding> findings) {
    return new VolumeHealthStatus(
        findings.stream()
            .map(finding ->
                new VolumeHealthCondition(
                    finding.severity(),
                    finding.condition().reason(),
                    finding.condition().message()))
            .toList(),
        findings.get(0).since());
  }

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
