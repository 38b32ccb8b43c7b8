package io.github.csihealth.reconcile.internal.claims;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.base.Preconditions;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ControllerSnapshot;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.claims.TrackedClaim.Binding;
import io.github.csihealth.reconcile.internal.events.EventRecorder;
import io.github.csihealth.reconcile.internal.objects.ResourceVersions;
import io.github.csihealth.reconcile.internal.queue.ControllerLog;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Matches the driver's reports with PVCs, through their PVs. The status, annotations, Events and
 * metrics all rely on the binding that this class checks.
 */
public final class TrackedClaims {
  /** How long a report is kept for a PVC that is not bound yet. */
  private static final Duration MAX_REPORT_AGE = Duration.ofMinutes(10);

  private final SharedWriterState storage;
  private final RequestQueue queue;
  private final ControllerLog log;
  private final EventRecorder events;
  private final Optional<HeartbeatPublisher> heartbeat;
  private final Cleanup cleanup;
  private final SetupCheck setup;
  private final Map<String, TrackedClaim> byUid = new LinkedHashMap<>();
  private final Map<String, String> uidByName = new HashMap<>();

  /**
   * The volumes that have a PVC or a report, by handle. Each poll visits all of them, so that path
   * must not allocate memory per volume.
   */
  private final Map<String, TrackedVolume> byHandle = new LinkedHashMap<>();

  private final Map<String, PersistentVolume> volumes = new HashMap<>();

  /** The UIDs in the {@code claimRef} of the driver's bound PVs. */
  private final Multiset<String> reserved = HashMultiset.create();

  private long unknownReports;
  private long conflicts;
  private long storedWrites;
  private long droppedWrites;
  private boolean wasGateDisabled;

  public TrackedClaims(
      SharedWriterState storage,
      RequestQueue queue,
      EventRecorder events,
      Optional<HeartbeatPublisher> heartbeat) {
    this.storage = storage;
    this.queue = queue;
    this.events = events;
    this.heartbeat = heartbeat;
    log = queue.log;
    cleanup = new Cleanup(storage, queue, this::refresh);
    setup = new SetupCheck(storage.options().driver(), log);
  }

  public void observeAll(Collection<Claim> claims, Collection<PersistentVolume> allVolumes) {
    Set<String> missingVolumes = new LinkedHashSet<>(volumes.keySet());
    Set<String> missingClaims = new LinkedHashSet<>(byUid.keySet());
    for (PersistentVolume volume : allVolumes) {
      observe(volume);
      missingVolumes.remove(volume.name());
    }
    for (Claim claim : claims) {
      observe(claim);
      missingClaims.remove(claim.uid());
    }
    missingClaims.forEach(this::forgetClaim);
    missingVolumes.forEach(this::forgetVolume);
  }

  public void observe(Claim claim) {
    checkArgument(
        !claim.uid().isEmpty(),
        "PVC \"%s\" has no metadata.uid; pass it as the API server sent it %s",
        claim.name(),
        claim.problems());
    TrackedClaim tracked = track(claim.uid());
    if (ResourceVersions.isOlder(claim.resourceVersion(), tracked.observed().resourceVersion())) {
      heartbeat.ifPresent(HeartbeatPublisher::versionsMayHaveGoneBack);
    }
    tracked.writer.observe(
        storage.options().annotates() ? claim : withoutOtherAnnotations(claim), false);
    String predecessor = uidByName.put(tracked.key(), tracked.uid());
    if (predecessor != null && !predecessor.equals(claim.uid())) {
      forgetClaim(predecessor);
    }
    rebindObserved(tracked);
  }

  private TrackedClaim track(String uid) {
    return byUid.computeIfAbsent(
        uid, key -> new TrackedClaim(uid, storage, queue, this::responded));
  }

  /**
   * Drops the PVC's annotations to save memory. They are needed only to check whether the health
   * annotation fits.
   */
  private static Claim withoutOtherAnnotations(Claim claim) {
    return claim.annotations().isEmpty()
        ? claim
        : new Claim(
            claim.namespace(),
            claim.name(),
            claim.uid(),
            claim.resourceVersion(),
            claim.volumeName(),
            claim.isBound(),
            claim.health(),
            List.of(),
            claim.healthByPlace(),
            Map.of(),
            Map.of(),
            claim.healthNotBefore(),
            claim.ownerPodUid());
  }

  public void forgetClaim(String uid) {
    TrackedClaim claim = byUid.get(uid);
    if (claim != null) {
      uidByName.remove(claim.key(), uid);
      heartbeat.ifPresent(HeartbeatPublisher::versionsMayHaveGoneBack);
      boolean wasObserved = claim.isObserved();
      unbindUnobserved(claim);
      if (wasObserved) {
        forgetReport(claim.handle());
      }
    }
  }

  public void observe(PersistentVolume volume) {
    checkArgument(
        !volume.name().isEmpty(),
        "a PV has no metadata.name; pass it as the API server sent it %s",
        volume.problems());
    PersistentVolume before = volumes.put(volume.name(), volume);
    if (reserves(volume)) {
      reserved.add(volume.claimUid());
      track(volume.claimUid());
    }
    release(before);
    rebindClaimOf(volume);
  }

  public void forgetVolume(String name) {
    PersistentVolume volume = volumes.remove(name);
    release(volume);
    if (volume != null) {
      forgetReport(volume.volumeHandle());
    }
  }

  private void forgetReport(String handle) {
    if (claimsOf(handle).isEmpty()) {
      byHandle.remove(handle);
    }
  }

  private List<TrackedClaim> claimsOf(String handle) {
    TrackedVolume volume = byHandle.get(handle);
    return volume == null ? List.of() : volume.claims;
  }

  private boolean isInLastPoll(String handle) {
    TrackedVolume volume = byHandle.get(handle);
    return volume != null && volume.report != null;
  }

  private void detach(TrackedClaim claim) {
    TrackedVolume volume = byHandle.get(claim.handle());
    if (volume != null && volume.claims.remove(claim) && volume.report == null) {
      forgetReport(volume.handle);
    }
  }

  private void release(@Nullable PersistentVolume volume) {
    if (volume != null) {
      if (reserves(volume)) {
        reserved.remove(volume.claimUid());
      }
      rebindClaimOf(volume);
    }
  }

  private boolean reserves(PersistentVolume volume) {
    return volume.isBound() && volume.driver().equals(storage.options().driver());
  }

  private void rebindClaimOf(PersistentVolume volume) {
    TrackedClaim claim = byUid.get(volume.claimUid());
    if (claim == null) {
      return;
    }
    if (claim.isObserved()) {
      rebindObserved(claim);
    } else {
      unbindUnobserved(claim);
    }
  }

  /** Binds an observed PVC to the volume of its PV, or records why the PVC is not monitored. */
  private void rebindObserved(TrackedClaim claim) {
    PersistentVolume volume = volumes.get(claim.observed().volumeName());
    if (volume != null && storage.options().mismatch(claim.observed(), volume).isEmpty()) {
      bind(claim, volume.volumeHandle());
      return;
    }
    detach(claim);
    boolean isForeign = volume != null && !volume.driver().equals(storage.options().driver());
    claim.unbind(isForeign ? Binding.FOREIGN : Binding.BROKEN);
    refresh(claim);
  }

  /** Unbinds a PVC that is not observed, and drops it unless a bound PV of the driver names it. */
  private void unbindUnobserved(TrackedClaim claim) {
    detach(claim);
    if (reserved.contains(claim.uid())) {
      claim.unbind(Binding.UNOBSERVED);
    } else {
      claim.unbind(Binding.GONE);
      byUid.remove(claim.uid());
    }
    refresh(claim);
  }

  private void bind(TrackedClaim claim, String handle) {
    if (claim.isMonitored() && claim.handle().equals(handle)) {
      refresh(claim);
      return;
    }
    detach(claim);
    TrackedVolume volume = byHandle.computeIfAbsent(handle, TrackedVolume::new);
    volume.claims.add(claim);
    claim.bind(handle, queue.time.wall());
    log.debug(() -> "PVC " + claim + " is bound to volume " + handle);
    refresh(claim);
    if (volume.report != null && isRecent(volume)) {
      apply(claim, volume.report, volume.reportedAt);
    }
  }

  private boolean isRecent(TrackedVolume volume) {
    return volume.reportedAt.plus(MAX_REPORT_AGE).isAfter(queue.time.wall());
  }

  /** Drops old reports that have no PVC, and checks the setup. Call this about once a minute. */
  public void tidyUp() {
    byHandle.values().removeIf(volume -> volume.claims.isEmpty() && !isRecent(volume));
    setup.check(
        byUid.values(),
        volumes.values(),
        Maps.filterValues(byHandle, volume -> volume.report != null).keySet());
  }

  private void responded(TrackedClaim claim, Reason reason) {
    storedWrites += reason == Reason.STORED ? 1 : 0;
    droppedWrites += reason == Reason.GATE_CLOSED && !storage.options().annotates() ? 1 : 0;
    if (wasGateDisabled != storage.statusGate().seemsDisabled()) {
      wasGateDisabled = !wasGateDisabled;
      logFeatureGate();
    } else if (reason == Reason.GATE_CLOSED && !wasGateDisabled) {
      log.warnThrottled(
          "dropped",
          """
          the API server dropped the health status of PVC %s, although it has stored the health of \
          other PVCs. Look for a mutating admission webhook with older API types, and check that \
          the API server still has its feature gate CSIVolumeHealth enabled\
          """
              .formatted(claim));
    }
    refresh(claim);
  }

  private void logFeatureGate() {
    if (!wasGateDisabled) {
      log.info("the API server stores health in the PVC status now");
    } else if (storage.options().annotates()) {
      log.info("the CSIVolumeHealth feature gate is disabled; storing health in PVC annotations");
    } else {
      log.warn(
          """
          the API server does not store health in the PVC status, which needs Kubernetes v1.37 and \
          its feature gate CSIVolumeHealth. Only Events, metrics and this log show health, unless \
          you enable annotations (--annotate-claims in the health monitor). If the feature gate is \
          enabled, look for a mutating admission webhook with older API types\
          """);
    }
  }

  /**
   * Schedules the writes, Events and heartbeat update of a PVC. Call this after a change of the
   * PVC, its binding, its report or the state of its writer.
   */
  private void refresh(TrackedClaim claim) {
    if (claim.update(isInLastPoll(claim.handle()))) {
      conflicts++;
      log.warnPerObject(
          "conflict",
          "conflict: another writer removed or replaced the health of PVC "
              + claim
              + "; restoring it with backoff. Look for a second monitor, or an operator that rewrites the PVC");
    }
    claim.write(cleanup.update(claim));
    // A response can come after its PVC was replaced by a copy with the same UID.
    if (byUid.getOrDefault(claim.uid(), claim) == claim) {
      claim.announce(events);
      heartbeat.ifPresent(publisher -> publisher.update(claim));
    }
  }

  public void report(Map<String, VolumeHealthReport> reports, Instant now) {
    byHandle.values().removeIf(volume -> !reports.containsKey(volume.handle) && dropReport(volume));
    reports.forEach((handle, report) -> report(handle, report, now));
  }

  /**
   * Drops the volume's report, and returns whether the volume can be removed because it has no PVC.
   */
  private static boolean dropReport(TrackedVolume volume) {
    volume.report = null;
    return volume.claims.isEmpty();
  }

  public void report(String handle, VolumeHealthReport report, Instant now) {
    Preconditions.checkNotNull(
        report, "the report for volume %s is null; omit the volume instead", handle);
    TrackedVolume volume = byHandle.computeIfAbsent(handle, TrackedVolume::new);
    if (volume.report == null) {
      volume.handle = handle;
    }
    volume.report = report;
    volume.reportedAt = now;
    for (TrackedClaim claim : volume.claims) {
      apply(claim, report, now);
    }
  }

  public void reportFailure(String handle) {
    for (TrackedClaim claim : claimsOf(handle)) {
      claim.confirm(false);
      refresh(claim);
    }
  }

  public void reportMissing(String handle, boolean asCondition, Instant now) {
    byHandle.computeIfPresent(handle, (key, volume) -> dropReport(volume) ? null : volume);
    for (TrackedClaim claim : claimsOf(handle)) {
      if (!claim.isMissing()) {
        log.warnPerObject(
            "missing",
            "the driver no longer finds the volume of PVC "
                + claim
                + "; check whether it was deleted on the storage backend");
        claim.reportMissing(asCondition, now);
        refresh(claim);
      }
    }
  }

  private void apply(TrackedClaim claim, VolumeHealthReport report, Instant now) {
    setup.markWorking();
    if (claim.hasReport(report)) {
      return;
    }
    if (!report.problems().isEmpty()) {
      // The problem of an unrecognized status says "not written", but explicit health stores it.
      String problem =
          switch (report.state()) {
            case UNKNOWN ->
                "has only unrecognized statuses, or its check failed: "
                    + report.unknownConditions();
            default ->
                (report.isUnknown() ? "is incomplete: " : "is not valid: ") + report.problems();
          };
      log.warnPerObject(
          "report " + report.isUnknown(), "the report about PVC " + claim + " " + problem);
    }
    if (report.isUnknown() && !claim.isUnknown()) {
      unknownReports++;
    }
    logChange(claim, claim.report(report, now));
    refresh(claim);
  }

  /** Logs each transition. Messages can differ in every poll, so their changes are throttled. */
  private void logChange(TrackedClaim claim, HealthChange change) {
    if (change == HealthChange.NONE) {
      return;
    }
    String message =
        "PVC "
            + claim
            + " has "
            + (claim.health().isHealthy() ? "recovered" : claim.health().conditions());
    if (change == HealthChange.MESSAGES) {
      log.infoPerObject("messages", message);
    } else {
      log.info(message);
    }
  }

  /** Records which volumes the last poll checked, for the heartbeat. */
  public void confirm(Predicate<String> isConfirmed, Instant pollStart) {
    var changed = new ArrayList<TrackedClaim>();
    for (TrackedVolume volume : byHandle.values()) {
      for (TrackedClaim claim : volume.claims) {
        // A volume that is absent from a list is confirmed only if it was healthy before.
        if (claim.confirm(
            isConfirmed.test(volume.handle) && (volume.report != null || !claim.isUnhealthy()))) {
          changed.add(claim);
        }
      }
    }
    heartbeat.ifPresent(publisher -> publisher.polled(byUid.values(), changed, pollStart));
  }

  public List<String> volumes() {
    return handles(claim -> !claim.isReported(), claim -> true);
  }

  public List<String> unhealthyVolumes() {
    return handles(
        claim -> claim.isUnhealthy() || events.history.hasWarning(claim.reference()),
        claim ->
            storage.options().storesExplicitHealth()
                && storage.awaitsHealthyReport(claim.newest()));
  }

  /**
   * Returns the handles of the volumes with a PVC that matches {@code first}, followed by those
   * with a PVC that matches {@code second}.
   */
  private List<String> handles(Predicate<TrackedClaim> first, Predicate<TrackedClaim> second) {
    var handles = new ArrayList<String>(byHandle.size());
    var later = new ArrayList<String>();
    for (TrackedVolume volume : byHandle.values()) {
      if (volume.hasClaim(first)) {
        handles.add(volume.handle);
      } else if (volume.hasClaim(second)) {
        later.add(volume.handle);
      }
    }
    handles.addAll(later);
    return Collections.unmodifiableList(handles);
  }

  private Stream<TrackedClaim> monitored() {
    return byUid.values().stream().filter(TrackedClaim::isMonitored);
  }

  public ControllerSnapshot snapshot() {
    var unhealthy = new LinkedHashMap<String, VolumeHealthStatus>();
    monitored()
        .filter(claim -> !claim.health().isHealthy())
        .forEach(claim -> unhealthy.put(claim.key(), claim.health()));
    return new ControllerSnapshot(
        unhealthy,
        monitored().count(),
        monitored().filter(TrackedClaim::isPending).count(),
        monitored().filter(TrackedClaim::isFailing).count(),
        events.pending(),
        storedWrites,
        droppedWrites,
        events.accepted(),
        unknownReports,
        conflicts,
        monitored().filter(TrackedClaim::isMissing).map(TrackedClaim::key).toList());
  }
}
