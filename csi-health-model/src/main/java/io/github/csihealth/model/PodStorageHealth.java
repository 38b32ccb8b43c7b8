package io.github.csihealth.model;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import com.google.common.collect.Comparators;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Multimaps;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The health of all storage of one pod, joined from its PVCs, its own status and its node's
 * CSINode.
 *
 * <pre>{@code
 * PodStorageHealth storage = PodStorageHealth.of(pod, claims, volumes, csiNode);
 * storage.worst().ifPresent(finding -> log(finding.volume(), finding.source(), finding.since()));
 * }</pre>
 *
 * @param findings what is wrong or unknown: the worst first, then the oldest. Reports from
 *     different sources are never merged
 * @param isReportedHealthy whether there are no findings, and each volume was explicitly reported
 *     as healthy
 * @param healthySince the latest stored transition to healthy; null with findings, or if none is
 *     stored
 */
public record PodStorageHealth(
    String podUid,
    List<Finding> findings,
    boolean isReportedHealthy,
    @Nullable Instant healthySince) {

  static final Comparator<Finding> WORST_FIRST =
      Comparator.comparing(Finding::severity)
          .thenComparing(finding -> Objects.requireNonNullElse(finding.since, Instant.MAX));

  /** Who reported a finding. */
  public enum Source {
    /** The driver's controller plugin, about the volume. Stored on the PVC. */
    CONTROLLER,

    /**
     * The node plugin, about the volume on the pod's node. Stored on the pod, or by csi-addons on
     * the PVC.
     */
    NODE,

    /** The node plugin, about the storage backend. Stored on the CSINode. */
    NODE_STORAGE,

    /** A node agent, about the mount on the pod's node. Stored in {@link PodHealthAnnotation}. */
    NODE_AGENT,

    /** Nobody: an object is missing or does not fit, so the health is unknown. */
    NONE
  }

  /**
   * One condition that affects one volume of the pod.
   *
   * @param volume the name of the volume in the pod
   * @param claimName its PVC; empty for an inline volume
   * @param severity what the condition means for the volume; an unreachable backend is {@code
   *     INACCESSIBLE}
   * @param since the condition has held at least since then; null if no time is stored
   * @param lastChecked when a report that must be renewed was last confirmed; otherwise null
   */
  public record Finding(
      String volume,
      String claimName,
      Source source,
      VolumeHealthStatusType severity,
      HealthCondition<?> condition,
      @Nullable Instant since,
      @Nullable Instant lastChecked) {

    /** For how long the condition has provably held; empty if no time is known. */
    public Optional<Duration> age(Instant now) {
      Instant end = lastChecked == null ? now : Comparators.min(lastChecked, now);
      return Optional.ofNullable(since)
          .map(start -> Comparators.max(Duration.between(start, end), Duration.ZERO));
    }

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static Finding fromJackson(Map<String, Object> json) {
      return read(MappedJson.volume(json));
    }

    private static Finding read(JsonPart json) {
      Source source =
          Objects.requireNonNullElse(
              json.constant("source", Source.values(), Source::name), Source.NONE);
      var severity =
          json.constant("severity", VolumeHealthStatusType.values(), VolumeHealthStatusType::value);
      JsonPart condition = json.object("condition");
      return new Finding(
          json.text("volume"),
          json.text("claimName"),
          source,
          severity == null ? VolumeHealthStatusType.UNKNOWN : severity,
          source == Source.NODE_STORAGE
              ? StorageHealthCondition.read(condition)
              : VolumeHealthCondition.read(condition),
          json.time("since"),
          json.time("lastChecked"));
    }

    @JsonValue
    JsonShapes.Finding shape() {
      return new JsonShapes.Finding(
          volume,
          claimName,
          source.name(),
          severity.value(),
          condition instanceof StorageHealthCondition storage
              ? storage.shape()
              : new JsonShapes.StorageCondition(
                  ((VolumeHealthCondition) condition).statusText(),
                  condition.reason(),
                  condition.message(),
                  null,
                  null,
                  null),
          JsonShapes.text(since),
          JsonShapes.text(lastChecked));
    }

    /** Reads like {@code volume data: Degraded/Slow (NODE, since 2026-01-01T00:00:00Z)}. */
    @Override
    public String toString() {
      return "volume %s: %s/%s (%s%s)"
          .formatted(
              volume,
              shape().condition().status(),
              condition.reason(),
              source,
              since == null ? "" : ", since " + since);
    }
  }

  public PodStorageHealth {
    findings = ImmutableList.sortedCopyOf(WORST_FIRST, findings);
    isReportedHealthy &= findings.isEmpty();
    healthySince = findings.isEmpty() ? healthySince : null;
  }

  /**
   * Joins the objects. PVCs and PVs that the pod does not use are ignored. This searches the
   * collections, so for many pods use {@link #ofAll}.
   *
   * @param claims a PVC that is missing or not Bound makes its volume unknown
   * @param volumes needed to match the conditions of the CSINode by driver, access mode and volume
   *     mode
   * @param csiNode the CSINode of the pod's node; null if there is none
   * @throws IllegalArgumentException if the CSINode is that of another node
   */
  public static PodStorageHealth of(
      Pod pod,
      Collection<Claim> claims,
      Collection<PersistentVolume> volumes,
      @Nullable CsiNode csiNode) {
    return new PodStorageJoin(pod, name -> claims, name -> volumes, csiNode).result();
  }

  /**
   * Joins the objects for many pods, in time that is linear in their number.
   *
   * @return the health of each pod, in the same order
   */
  public static List<PodStorageHealth> ofAll(
      Collection<Pod> pods,
      Collection<Claim> claims,
      Collection<PersistentVolume> volumes,
      Collection<CsiNode> csiNodes) {
    var claimsByName = Multimaps.index(claims, claim -> claim.namespace() + "/" + claim.name());
    var volumesByName = Multimaps.index(volumes, PersistentVolume::name);
    var nodesByName = Multimaps.index(csiNodes, CsiNode::name);
    // One whose name cannot be read may be that of any node that has none.
    CsiNode unreadable =
        nodesByName.get("").stream()
            .filter(node -> !node.problems().isEmpty())
            .findFirst()
            .orElse(null);
    return pods.stream()
        .map(
            pod ->
                new PodStorageJoin(
                        pod,
                        name -> claimsByName.get(pod.namespace() + "/" + name),
                        volumesByName::get,
                        nodesByName.get(pod.nodeName()).stream().findFirst().orElse(unreadable))
                    .result())
        .toList();
  }

  /** Whether nothing adverse or unknown is reported, as in {@link Health#isHealthy}. */
  public boolean isHealthy() {
    return findings.isEmpty();
  }

  /** Distinguishes unhealthy, unknown, not reported and reported healthy. */
  public HealthState state() {
    return worst()
        .map(
            finding ->
                finding.severity == VolumeHealthStatusType.UNKNOWN
                    ? HealthState.UNKNOWN
                    : HealthState.UNHEALTHY)
        .orElse(isReportedHealthy ? HealthState.REPORTED_HEALTHY : HealthState.NOT_REPORTED);
  }

  /** Whether a finding has this severity. */
  public boolean has(VolumeHealthStatusType severity) {
    return findings.stream().anyMatch(finding -> finding.severity == severity);
  }

  /** The most severe finding, if there is one. */
  public Optional<Finding> worst() {
    return findings.stream().findFirst();
  }

  /**
   * Since when the worst finding has held, or the storage has been healthy; empty if no time is
   * known.
   */
  public Optional<Instant> since() {
    return Optional.ofNullable(findings.isEmpty() ? healthySince : findings.get(0).since);
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static PodStorageHealth fromJackson(Map<String, Object> fields) {
    JsonPart json = MappedJson.volume(fields);
    return new PodStorageHealth(
        json.text("podUid"),
        json.objects("findings").stream().map(Finding::read).toList(),
        json.part("reportedHealthy").node().asBoolean(),
        json.time("healthySince"));
  }

  @JsonValue
  JsonShapes.PodStorage shape() {
    return new JsonShapes.PodStorage(
        podUid,
        findings.stream().map(Finding::shape).toList(),
        isReportedHealthy,
        Objects.toString(healthySince, ""));
  }
}
