package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Multimaps;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The health of all storage of one pod, joined from its PersistentVolumeClaims (PVCs), its own
 * status and annotation, and its node's CSINode.
 *
 * <pre>{@code
 * PodStorageHealth storage = PodStorageHealth.of(pod, claims, volumes, csiNode);
 * storage.worst().ifPresent(finding -> log(finding.volume(), finding.source(), finding.since()));
 * }</pre>
 *
 * <p>In an operator, {@code HealthWatcher} in {@code csi-health-operator} fetches and joins these
 * objects for you.
 *
 * @param findings the adverse and unknown conditions: most severe first, then oldest first. Reports
 *     from different sources are never merged
 * @param isReportedHealthy whether there are no findings, and each volume was explicitly reported
 *     as healthy
 * @param healthySince the time of the latest stored transition to healthy; null if there are
 *     findings, or no time is stored
 */
public record PodStorageHealth(
    String podUid,
    List<Finding> findings,
    boolean isReportedHealthy,
    @Nullable Instant healthySince) {

  /**
   * Orders findings by severity, and then oldest first. One without a time counts as the newest.
   */
  static final Comparator<Finding> WORST_FIRST =
      Comparator.comparing(Finding::severity)
          .thenComparing(finding -> Objects.requireNonNullElse(finding.since, Instant.MAX));

  /** The component that reported a finding. */
  public enum Source {
    /**
     * The driver's controller plugin, which reports on the volume. The health is stored on the PVC.
     */
    CONTROLLER,

    /**
     * The driver's node plugin, which reports on the volume as the pod's node sees it. The health
     * is stored on the pod, or by csi-addons on the PVC.
     */
    NODE,

    /**
     * The driver's node plugin, which reports on the storage backend. The health is stored on the
     * CSINode.
     */
    NODE_STORAGE,

    /**
     * A node agent, which reports on the mount on the pod's node. The health is stored in the
     * {@link PodHealthAnnotation}.
     */
    NODE_AGENT,

    /**
     * No component reported the finding. The health is unknown because an object is missing or
     * cannot be used, such as a PVC that is not Bound.
     */
    NONE
  }

  /**
   * One condition that affects one volume of the pod.
   *
   * @param volume the volume's name in the pod
   * @param claimName the name of its PVC; empty for an inline volume
   * @param severity what the condition means for the volume; an unreachable backend is {@code
   *     INACCESSIBLE}
   * @param condition a {@link StorageHealthCondition} if the source is {@link Source#NODE_STORAGE},
   *     otherwise a {@link VolumeHealthCondition}
   * @param since when the condition began, as far as is known; null if no time is stored. To learn
   *     whether a fault has lasted, call {@code HealthWatcher.mayActOnPod}
   * @param lastChecked when the report was last confirmed, if it must be renewed as those of
   *     csi-addons must; otherwise null
   */
  public record Finding(
      String volume,
      String claimName,
      Source source,
      VolumeHealthStatusType severity,
      HealthCondition<?> condition,
      @Nullable Instant since,
      @Nullable Instant lastChecked) {

    public Finding {
      requireNonNull(volume, "volume");
      requireNonNull(claimName, "claimName");
      requireNonNull(source, "source");
      requireNonNull(severity, "severity");
      requireNonNull(condition, "condition");
    }

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static Finding fromJackson(Map<String, Object> json) {
      return read(MappedJson.findings(json));
    }

    private static Finding read(JsonPart json) {
      Source source = json.constant("source", Source.values(), Source::name, Source.NONE);
      VolumeHealthStatusType severity = VolumeHealthStatusType.read(json, "severity");
      JsonPart condition = json.object("condition");
      return new Finding(
          json.text("volume"),
          json.text("claimName"),
          source,
          severity,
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
          conditionShape(),
          JsonShapes.timeText(since),
          JsonShapes.timeText(lastChecked));
    }

    /** Returns either kind of condition in the storage shape, which has the fields of both. */
    private JsonShapes.StorageCondition conditionShape() {
      if (condition instanceof VolumeHealthCondition ofVolume) {
        return JsonShapes.StorageCondition.from(ofVolume.shape());
      }
      return ((StorageHealthCondition) condition).shape();
    }

    /**
     * Returns a text such as {@code volume data: Degraded/Slow (NODE, since 2026-01-01T00:00:00Z)}.
     */
    @Override
    public String toString() {
      return "volume %s: %s/%s (%s%s)"
          .formatted(
              volume,
              condition.statusText(),
              condition.reason(),
              source,
              since == null ? "" : ", since " + since);
    }
  }

  public PodStorageHealth {
    requireNonNull(podUid, "podUid");
    findings = ImmutableList.sortedCopyOf(WORST_FIRST, requireNonNull(findings, "findings"));
    isReportedHealthy &= findings.isEmpty();
    healthySince = findings.isEmpty() ? healthySince : null;
  }

  /**
   * Returns the storage health of one pod. PVCs and PersistentVolumes (PVs) that the pod does not
   * use are ignored. This method searches the collections, so for many pods use {@link #ofAll}.
   *
   * @param claims the pod's PVCs. One that is missing or not Bound makes its volume unknown
   * @param volumes the PVs of those PVCs, which are needed to match the CSINode's conditions by
   *     driver, access mode and volume mode. While the CSINode has conditions, a missing PV makes
   *     its volume unknown
   * @param csiNode the CSINode of the pod's node; null if there is none
   * @throws IllegalArgumentException if the CSINode belongs to another node
   */
  public static PodStorageHealth of(
      Pod pod,
      Collection<Claim> claims,
      Collection<PersistentVolume> volumes,
      @Nullable CsiNode csiNode) {
    requireNonNull(pod, "pod");
    requireNonNull(claims, "claims");
    requireNonNull(volumes, "volumes");
    return PodStorageJoin.join(pod, name -> claims, name -> volumes, csiNode);
  }

  /**
   * Returns the storage health of many pods, by the rules of {@link #of}, in time that is linear in
   * the number of objects.
   *
   * @return the health of each pod, in the order of {@code pods}
   */
  public static List<PodStorageHealth> ofAll(
      Collection<Pod> pods,
      Collection<Claim> claims,
      Collection<PersistentVolume> volumes,
      Collection<CsiNode> csiNodes) {
    requireNonNull(pods, "pods");
    requireNonNull(claims, "claims");
    requireNonNull(volumes, "volumes");
    requireNonNull(csiNodes, "csiNodes");
    var claimsByName = Multimaps.index(claims, claim -> claim.namespace() + "/" + claim.name());
    var volumesByName = Multimaps.index(volumes, PersistentVolume::name);
    var nodesByName = Multimaps.index(csiNodes, CsiNode::name);
    // A CSINode with a malformed name may belong to any node that has no other CSINode.
    CsiNode ofAnyNode =
        csiNodes.stream().filter(CsiNode::isDamagedAndUnnamed).findFirst().orElse(null);
    var results = new ArrayList<PodStorageHealth>(pods.size());
    for (Pod pod : pods) {
      List<CsiNode> ofPodsNode = nodesByName.get(pod.nodeName());
      CsiNode csiNode = ofPodsNode.isEmpty() ? ofAnyNode : ofPodsNode.get(0);
      Function<String, Collection<Claim>> claimsNamed =
          name -> claimsByName.get(pod.namespace() + "/" + name);
      results.add(PodStorageJoin.join(pod, claimsNamed, volumesByName::get, csiNode));
    }
    return Collections.unmodifiableList(results);
  }

  /**
   * Returns whether nothing adverse or unknown is reported. This includes {@link
   * HealthState#NOT_REPORTED}; use {@link #state} to require an explicit report.
   */
  public boolean isHealthy() {
    return findings.isEmpty();
  }

  /**
   * Returns whether the pod's storage is unhealthy, unknown, not reported or explicitly healthy.
   * The most severe finding decides.
   */
  public HealthState state() {
    if (findings.isEmpty()) {
      return isReportedHealthy ? HealthState.REPORTED_HEALTHY : HealthState.NOT_REPORTED;
    }
    Finding worst = findings.get(0);
    return worst.severity() == VolumeHealthStatusType.UNKNOWN
        ? HealthState.UNKNOWN
        : HealthState.UNHEALTHY;
  }

  /** Returns whether any finding has exactly this severity. */
  public boolean has(VolumeHealthStatusType severity) {
    requireNonNull(severity, "severity");
    return findings.stream().anyMatch(finding -> finding.severity == severity);
  }

  /**
   * Returns the most severe finding, or the oldest of several such. The result is empty if there
   * are no findings.
   */
  public Optional<Finding> worst() {
    return findings.stream().findFirst();
  }

  /**
   * Returns since when the {@linkplain #worst worst} finding has held or, without findings, since
   * when the storage has been healthy. The result is empty if no time is known.
   */
  public Optional<Instant> since() {
    return Optional.ofNullable(findings.isEmpty() ? healthySince : findings.get(0).since);
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static PodStorageHealth fromJackson(Map<String, Object> fields) {
    JsonPart json = StatusCheck.asPodStorageHealth(MappedJson.findings(fields));
    return new PodStorageHealth(
        json.text("podUid"),
        json.objects("findings").stream().map(Finding::read).toList(),
        json.isTrue("reportedHealthy"),
        json.time("healthySince"));
  }

  @JsonValue
  JsonShapes.PodStorage shape() {
    // Write a missing time as "". If the field were omitted, a merge patch would keep the stored
    // time during a fault.
    String healthySinceText = Objects.toString(healthySince, "");
    return new JsonShapes.PodStorage(
        podUid,
        findings.stream().map(Finding::shape).toList(),
        isReportedHealthy,
        healthySinceText);
  }
}
