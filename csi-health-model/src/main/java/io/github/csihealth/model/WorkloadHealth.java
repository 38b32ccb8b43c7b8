package io.github.csihealth.model;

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
 * The storage health of some pods at one time, as {@code HealthWatcher.ofPods} returns it.
 *
 * <pre>{@code
 * StatusCondition condition = health.toCondition("StorageHealthy", generation, previous);
 * }</pre>
 *
 * @param pods by name. A PVC that none of the pods uses has the key {@code pvc/NAME}, and no pod
 *     UID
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
    pods = ImmutableSortedMap.copyOf(pods);
  }

  /** The worst state of any pod; {@link HealthState#NOT_REPORTED} if there is no pod. */
  public HealthState state() {
    return pods.values().stream()
        .map(PodStorageHealth::state)
        .min(Comparator.naturalOrder())
        .orElse(HealthState.NOT_REPORTED);
  }

  /** The most severe finding of any pod, and of those the oldest. */
  public Optional<Finding> worst() {
    return findings().stream().findFirst().map(PodFinding::finding);
  }

  /** Since when the worst finding has held, or all is healthy; empty if no time is known. */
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
   * A condition that is False if there is an adverse finding, Degraded included, True if every pod
   * is {@linkplain HealthState#REPORTED_HEALTHY reported healthy}, and otherwise Unknown. It stays
   * equal while the health and the generation do.
   *
   * @param generation the {@code metadata.generation} of your resource
   * @param previous the condition that it has now, whose time is kept unless the status changes
   */
  public StatusCondition toCondition(
      String type, long generation, @Nullable StatusCondition previous) {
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
                && previous.lastTransitionTime() != null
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
          : pods.isEmpty() ? "No pod has a volume with health" : "Nothing reports on some volumes";
    }
    int more = findings.size() - MAX_FINDINGS_IN_MESSAGE;
    return findings.stream()
        .limit(MAX_FINDINGS_IN_MESSAGE)
        .map(PodFinding::toString)
        .collect(joining("; ", "", more > 0 ? "; and " + more + " more" : ""));
  }
}
