package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import com.google.common.collect.ImmutableSortedMap;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The storage health of a group of pods at one time, as {@code HealthWatcher.ofPods} in {@code
 * csi-health-operator} returns it. To show it in the status of your own resource, convert it to a
 * condition:
 *
 * <pre>{@code
 * StatusCondition condition = health.toCondition("StorageHealthy", generation, previous);
 * }</pre>
 *
 * @param pods the health of each pod, by pod name
 * @param unusedClaims the health of the group's PersistentVolumeClaims (PVCs) that none of its pods
 *     uses, by PVC name. Each has an empty pod UID. They count in {@link #state}, {@link #worst},
 *     {@link #since} and {@link #toCondition}, so a fault stays visible while its pod is missing
 * @param observedAt when the health was read
 */
public record WorkloadHealth(
    @EmptyIfMissing Map<String, PodStorageHealth> pods,
    @EmptyIfMissing Map<String, PodStorageHealth> unusedClaims,
    Instant observedAt) {
  /** The syntax of the reason of a {@code metav1.Condition}, with its limit of 1,024 characters. */
  private static final Pattern VALID_REASON = Pattern.compile("[A-Za-z]([\\w,:]{0,1022}\\w)?");

  private static final int MAX_FINDINGS_IN_MESSAGE = 3;
  private static final int MAX_FINDING_CODE_POINTS = 400;

  /** A finding with its place, such as {@code pod db-0, volume data} or {@code PVC data-db-0}. */
  private record LocatedFinding(String place, Finding finding) {

    /** Returns the text of this finding in the message of a condition. */
    String describe() {
      return truncate(place + ": " + finding.condition());
    }

    private static String truncate(String text) {
      if (text.codePointCount(0, text.length()) <= MAX_FINDING_CODE_POINTS) {
        return text;
      }
      return text.substring(0, text.offsetByCodePoints(0, MAX_FINDING_CODE_POINTS)) + "...";
    }
  }

  public WorkloadHealth {
    requireNonNull(pods, "pods");
    requireNonNull(unusedClaims, "unusedClaims");
    requireNonNull(observedAt, "observedAt");
    pods = ImmutableSortedMap.copyOf(pods);
    unusedClaims = ImmutableSortedMap.copyOf(unusedClaims);
  }

  private Stream<PodStorageHealth> podsAndUnusedClaims() {
    return Stream.concat(pods.values().stream(), unusedClaims.values().stream());
  }

  /**
   * Returns the worst state of any pod or unused PVC, or {@link HealthState#NOT_REPORTED} if there
   * are none.
   */
  public HealthState state() {
    return podsAndUnusedClaims()
        .map(PodStorageHealth::state)
        .min(Comparator.naturalOrder())
        .orElse(HealthState.NOT_REPORTED);
  }

  /**
   * Returns the most severe finding of any pod or unused PVC, or the oldest of several such. The
   * result is empty if there are no findings.
   */
  public Optional<Finding> worst() {
    return findingsWorstFirst().stream().findFirst().map(LocatedFinding::finding);
  }

  /**
   * Returns since when the {@linkplain #worst worst} finding has held or, without findings, the
   * latest time at which a pod or unused PVC became healthy. The result is empty if no time is
   * known.
   */
  public Optional<Instant> since() {
    Optional<Finding> worst = worst();
    if (worst.isPresent()) {
      return Optional.ofNullable(worst.get().since());
    }
    return podsAndUnusedClaims()
        .flatMap(storage -> storage.since().stream())
        .max(Comparator.naturalOrder());
  }

  private List<LocatedFinding> findingsWorstFirst() {
    var findings = new ArrayList<LocatedFinding>();
    for (Map.Entry<String, PodStorageHealth> pod : pods.entrySet()) {
      for (Finding finding : pod.getValue().findings()) {
        String place = "pod %s, volume %s".formatted(pod.getKey(), finding.volume());
        findings.add(new LocatedFinding(place, finding));
      }
    }
    for (Map.Entry<String, PodStorageHealth> claim : unusedClaims.entrySet()) {
      for (Finding finding : claim.getValue().findings()) {
        findings.add(new LocatedFinding("PVC " + claim.getKey(), finding));
      }
    }
    findings.sort(Comparator.comparing(LocatedFinding::finding, PodStorageHealth.WORST_FIRST));
    return findings;
  }

  /**
   * Returns a standard Kubernetes condition for this health. Its status is {@code False} if there
   * is an adverse finding, even {@code Degraded}. It is {@code True} if there are pods or unused
   * PVCs, and all are {@linkplain HealthState#REPORTED_HEALTHY reported healthy}, and otherwise
   * {@code Unknown}.
   *
   * <p>Kubernetes v1.37 stores nothing for a healthy volume, which thus looks like one that nobody
   * checks. There, the status is {@code True} only for health from a {@code HealthWatcher}, which
   * knows from the monitor's heartbeat that the volume was checked. If you build the health from
   * stored objects with {@link PodStorageHealth#of}, healthy volumes give {@code Unknown}.
   *
   * <p>If you pass the previous condition, the result equals it while the health and the generation
   * are unchanged, so you can skip the update.
   *
   * @param type the name of the condition, such as {@code StorageHealthy}
   * @param generation the {@code metadata.generation} of your resource
   * @param previous the condition that your resource has now, or null. Its {@code
   *     lastTransitionTime} is kept unless the status changes
   */
  public StatusCondition toCondition(
      String type, long generation, @Nullable StatusCondition previous) {
    requireNonNull(type, "type");
    String status =
        switch (state()) {
          case UNHEALTHY -> "False";
          case REPORTED_HEALTHY -> "True";
          case UNKNOWN, NOT_REPORTED -> "Unknown";
        };
    return new StatusCondition(
        type, status, generation, transitionTime(previous, status), reason(), message());
  }

  /**
   * Returns when the condition got this status. A first condition is dated by the stored health,
   * and a change of status by {@link #observedAt}.
   */
  private String transitionTime(@Nullable StatusCondition previous, String status) {
    if (previous == null) {
      return inWholeSeconds(since().orElse(observedAt));
    }
    if (status.equals(previous.status()) && !previous.lastTransitionTime().isEmpty()) {
      return previous.lastTransitionTime();
    }
    return inWholeSeconds(observedAt);
  }

  private static String inWholeSeconds(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }

  private String reason() {
    Optional<Finding> worst = worst();
    if (worst.isPresent()) {
      Finding finding = worst.get();
      String reason = finding.condition().reason();
      return VALID_REASON.matcher(reason).matches() ? reason : finding.severity().value();
    }
    if (state() == HealthState.REPORTED_HEALTHY) {
      return "Healthy";
    }
    return hasNoPodsOrClaims() ? "NoVolumes" : "NotReported";
  }

  private String message() {
    List<LocatedFinding> findings = findingsWorstFirst();
    if (!findings.isEmpty()) {
      return summarize(findings);
    }
    if (state() == HealthState.REPORTED_HEALTHY) {
      return "All volumes are healthy";
    }
    return hasNoPodsOrClaims()
        ? "No pod has a monitored volume"
        : "Nothing reports on some volumes";
  }

  private boolean hasNoPodsOrClaims() {
    return pods.isEmpty() && unusedClaims.isEmpty();
  }

  private static String summarize(List<LocatedFinding> findings) {
    String listed =
        findings.stream()
            .limit(MAX_FINDINGS_IN_MESSAGE)
            .map(LocatedFinding::describe)
            .collect(joining("; "));
    int omitted = findings.size() - MAX_FINDINGS_IN_MESSAGE;
    return omitted > 0 ? listed + "; and " + omitted + " more" : listed;
  }
}
