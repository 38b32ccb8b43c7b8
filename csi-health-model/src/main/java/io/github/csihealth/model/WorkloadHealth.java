package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import com.google.common.collect.ImmutableSortedMap;
import io.github.csihealth.model.PodStorageHealth.Finding;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The storage health of a group of pods at one time, as {@code HealthWatcher.ofPods} in {@code
 * csi-health-runtime} returns it. To show it in the status of your own resource, convert it to a
 * condition:
 *
 * <pre>{@code
 * StatusCondition condition = health.toCondition("StorageHealthy", generation, previous);
 * }</pre>
 *
 * @param pods the health of each pod, by pod name. A PersistentVolumeClaim (PVC) that none of the
 *     pods uses has the key {@code pvc/NAME}, and an empty pod UID
 * @param observedAt when the health was read
 */
public record WorkloadHealth(Map<String, PodStorageHealth> pods, Instant observedAt) {
  private static final Pattern VALID_REASON = Pattern.compile("[A-Za-z]([\\w,:]{0,1022}\\w)?");
  private static final int MAX_FINDINGS_IN_MESSAGE = 3;
  private static final int MAX_FINDING_LENGTH = 400;

  private record PodFinding(String pod, Finding finding) {
    @Override
    public String toString() {
      HealthCondition<?> condition = finding.condition();
      String text =
          pod.startsWith("pvc/")
              ? "PVC %s: %s".formatted(finding.claimName(), condition)
              : "pod %s, volume %s: %s".formatted(pod, finding.volume(), condition);
      return text.codePointCount(0, text.length()) <= MAX_FINDING_LENGTH
          ? text
          : text.substring(0, text.offsetByCodePoints(0, MAX_FINDING_LENGTH)) + "...";
    }
  }

  public WorkloadHealth {
    requireNonNull(pods, "pods");
    requireNonNull(observedAt, "observedAt");
    pods = ImmutableSortedMap.copyOf(pods);
  }

  /**
   * Returns the worst state of any pod, or {@link HealthState#NOT_REPORTED} if there are no pods.
   */
  public HealthState state() {
    return pods.values().stream()
        .map(PodStorageHealth::state)
        .min(Comparator.naturalOrder())
        .orElse(HealthState.NOT_REPORTED);
  }

  /**
   * Returns the most severe finding of any pod, or the oldest of several such. The result is empty
   * if there are no findings.
   */
  public Optional<Finding> worst() {
    return findings().stream().findFirst().map(PodFinding::finding);
  }

  /**
   * Returns since when the {@linkplain #worst worst} finding has held or, without findings, the
   * latest time at which a pod's storage became healthy. The result is empty if no time is known.
   */
  public Optional<Instant> since() {
    return worst().isPresent()
        ? worst().map(Finding::since)
        : pods.values().stream()
            .flatMap(pod -> pod.since().stream())
            .max(Comparator.naturalOrder());
  }

  private List<PodFinding> findings() {
    return pods.entrySet().stream()
        .flatMap(
            pod ->
                pod.getValue().findings().stream().map(each -> new PodFinding(pod.getKey(), each)))
        .sorted(Comparator.comparing(PodFinding::finding, PodStorageHealth.WORST_FIRST))
        .toList();
  }

  /**
   * Returns a standard Kubernetes condition for this health. Its status is {@code False} if there
   * is an adverse finding, even {@code Degraded}. It is {@code True} if there are pods and all are
   * {@linkplain HealthState#REPORTED_HEALTHY reported healthy}, and otherwise {@code Unknown}.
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
      @Nullable String type, long generation, @Nullable StatusCondition previous) {
    String status =
        switch (state()) {
          case UNHEALTHY -> "False";
          case REPORTED_HEALTHY -> "True";
          case UNKNOWN, NOT_REPORTED -> "Unknown";
        };
    Instant transition = previous == null ? since().orElse(observedAt) : observedAt;
    String time =
        previous != null
                && status.equals(previous.status())
                && !previous.lastTransitionTime().isEmpty()
            ? previous.lastTransitionTime()
            : transition.truncatedTo(ChronoUnit.SECONDS).toString();
    return new StatusCondition(type, status, generation, time, reason(), message());
  }

  private String reason() {
    return worst()
        .map(
            worst ->
                VALID_REASON.matcher(worst.condition().reason()).matches()
                    ? worst.condition().reason()
                    : worst.severity().value())
        .orElse(
            state() == HealthState.REPORTED_HEALTHY
                ? "Healthy"
                : pods.isEmpty() ? "NoVolumes" : "NotReported");
  }

  private String message() {
    List<PodFinding> findings = findings();
    if (findings.isEmpty()) {
      return state() == HealthState.REPORTED_HEALTHY
          ? "All volumes are healthy"
          : pods.isEmpty() ? "No pod has a monitored volume" : "Nothing reports on some volumes";
    }
    int more = findings.size() - MAX_FINDINGS_IN_MESSAGE;
    return findings.stream()
        .limit(MAX_FINDINGS_IN_MESSAGE)
        .map(PodFinding::toString)
        .collect(joining("; ", "", more > 0 ? "; and " + more + " more" : ""));
  }
}
