package io.github.csihealth.reconcile.internal.claims;

import static com.google.common.base.Preconditions.checkArgument;
import static com.google.common.base.Preconditions.checkNotNull;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ControllerSnapshot;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.claims.TrackedClaim.Binding;
import io.github.csihealth.reconcile.internal.events.EventRecorder;
import io.github.csihealth.reconcile.internal.objects.ResourceVersions;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Matches the driver's reports with PVCs, through their PVs. The status, annotations, Events and
 * metrics all rely on the binding that this class checks. Each input ends in {@link #refresh} for
 * the PVCs that it affects.
 *
 * <p>The public methods implement those of {@code ClaimHealthController}, which documents them.
 */
public final class TrackedClaims {
  private final SharedWriterState shared;
  private final WriteOptions options;
  private final RequestQueue queue;
  private final EventRecorder events;
  private final Optional<HeartbeatPublisher> heartbeat;
  private final Cleanup cleanup;
  private final SetupCheck setup;
  private final ClaimTelemetry telemetry;

  /** One instance serves all PVCs, to save memory. */
  private final BiConsumer<TrackedClaim, Reason> responseHandler = this::onResponse;

  private final Map<String, TrackedClaim> claimsByUid = new LinkedHashMap<>();

  /** The UIDs of the observed PVCs, by {@code namespace/name}. */
  private final Map<String, String> uidsByKey = new HashMap<>();

  private final Map<String, PersistentVolume> pvsByName = new HashMap<>();
  private final VolumeIndex volumes = new VolumeIndex();

  /**
   * The UIDs in the {@code claimRef} of the driver's bound PVs. Such a PVC is tracked even while it
   * is not observed, so that the heartbeat can exclude it.
   */
  private final Multiset<String> referencedUids = HashMultiset.create();

  public TrackedClaims(
      SharedWriterState shared,
      RequestQueue queue,
      EventRecorder events,
      Optional<HeartbeatPublisher> heartbeat) {
    this.shared = shared;
    this.queue = queue;
    this.events = events;
    this.heartbeat = heartbeat;
    options = shared.options();
    cleanup = new Cleanup(shared, queue, this::refresh);
    setup = new SetupCheck(options.driver(), queue.log());
    telemetry = new ClaimTelemetry(shared, events, queue.log());
  }

  public void observeAll(Collection<Claim> claims, Collection<PersistentVolume> pvs) {
    Set<String> deletedPvs = new LinkedHashSet<>(pvsByName.keySet());
    Set<String> deletedClaims = new LinkedHashSet<>(claimsByUid.keySet());
    for (PersistentVolume pv : pvs) {
      observe(pv);
      deletedPvs.remove(pv.name());
    }
    for (Claim claim : claims) {
      observe(claim);
      deletedClaims.remove(claim.uid());
    }
    deletedClaims.forEach(this::forgetClaim);
    deletedPvs.forEach(this::forgetVolume);
  }

  public void observe(Claim claim) {
    checkArgument(
        !claim.uid().isEmpty(),
        "PVC \"%s\" has no metadata.uid; pass it as the API server sent it %s",
        claim.name(),
        claim.problems());
    TrackedClaim tracked = getOrTrack(claim.uid());
    if (ResourceVersions.isOlder(claim.resourceVersion(), tracked.observed().resourceVersion())) {
      heartbeat.ifPresent(HeartbeatPublisher::invalidateCoveredVersion);
    }
    tracked.observe(options.annotates() ? claim : trimmedForCache(claim));
    String predecessor = uidsByKey.put(tracked.key(), tracked.uid());
    if (predecessor != null && !predecessor.equals(claim.uid())) {
      forgetClaim(predecessor);
    }
    rebindObserved(tracked);
  }

  private TrackedClaim getOrTrack(String uid) {
    return claimsByUid.computeIfAbsent(
        uid, key -> new TrackedClaim(uid, shared, queue, responseHandler));
  }

  /**
   * Drops the PVC's annotations to save memory, and with them its problems and node health. The
   * annotations are needed only to check whether the health annotation fits.
   */
  private static Claim trimmedForCache(Claim claim) {
    if (claim.annotations().isEmpty()) {
      return claim;
    }
    return new Claim(
        claim.namespace(),
        claim.name(),
        claim.uid(),
        claim.resourceVersion(),
        claim.volumeName(),
        claim.isBound(),
        claim.health(),
        /* problems= */ List.of(),
        claim.healthByPlace(),
        /* nodeHealth= */ Map.of(),
        /* annotations= */ Map.of(),
        claim.healthNotBefore(),
        claim.ownerPodUid());
  }

  public void forgetClaim(String uid) {
    TrackedClaim claim = claimsByUid.get(uid);
    if (claim == null) {
      return;
    }
    uidsByKey.remove(claim.key(), uid);
    heartbeat.ifPresent(HeartbeatPublisher::invalidateCoveredVersion);
    // An unobserved PVC has left its volume already, and another PVC may be waiting for the report.
    if (claim.isObserved()) {
      volumes.detachAndDiscardReport(claim);
    }
    unbindUnobserved(claim);
  }

  public void observe(PersistentVolume pv) {
    checkArgument(
        !pv.name().isEmpty(),
        "a PV has no metadata.name; pass it as the API server sent it %s",
        pv.problems());
    PersistentVolume previous = pvsByName.put(pv.name(), pv);
    if (isBoundPvOfDriver(pv)) {
      referencedUids.add(pv.claimUid());
      getOrTrack(pv.claimUid());
    }
    if (previous != null) {
      releaseClaimOf(previous);
    }
    rebindClaimOf(pv);
  }

  public void forgetVolume(String name) {
    PersistentVolume pv = pvsByName.remove(name);
    if (pv != null) {
      releaseClaimOf(pv);
      volumes.removeIfUnbound(pv.volumeHandle());
    }
  }

  /** Removes the reference to a PVC from a copy of a PV that was replaced or deleted. */
  private void releaseClaimOf(PersistentVolume outdated) {
    if (isBoundPvOfDriver(outdated)) {
      referencedUids.remove(outdated.claimUid());
    }
    rebindClaimOf(outdated);
  }

  private boolean isBoundPvOfDriver(PersistentVolume pv) {
    return pv.isBound() && options.isOfDriver(pv);
  }

  private void rebindClaimOf(PersistentVolume pv) {
    TrackedClaim claim = claimsByUid.get(pv.claimUid());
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
    PersistentVolume pv = pvsByName.get(claim.observed().volumeName());
    if (pv != null && options.mismatch(claim.observed(), pv).isEmpty()) {
      bind(claim, pv.volumeHandle());
      return;
    }
    volumes.detach(claim);
    boolean isForeign = pv != null && !options.isOfDriver(pv);
    claim.unbind(isForeign ? Binding.FOREIGN : Binding.BROKEN);
    refresh(claim);
  }

  /** Unbinds a PVC that is not observed, and drops it unless a bound PV of the driver names it. */
  private void unbindUnobserved(TrackedClaim claim) {
    volumes.detach(claim);
    if (referencedUids.contains(claim.uid())) {
      claim.unbind(Binding.UNOBSERVED);
    } else {
      claim.unbind(Binding.GONE);
      claimsByUid.remove(claim.uid());
    }
    refresh(claim);
  }

  private void bind(TrackedClaim claim, String handle) {
    if (claim.isMonitored() && claim.handle().equals(handle)) {
      refresh(claim);
      return;
    }
    volumes.detach(claim);
    TrackedVolume volume = volumes.attach(claim, handle);
    claim.bind(handle, now());
    telemetry.recordBinding(claim, handle);
    refresh(claim);
    VolumeHealthReport waitingReport = volume.report();
    if (waitingReport != null && volume.isReportRecent(now())) {
      applyReport(claim, waitingReport, volume.reportedAt());
    }
  }

  private Instant now() {
    return shared.time().wall();
  }

  /** Drops old reports that have no PVC, and checks the setup. Call this about once a minute. */
  public void tidyUp() {
    volumes.dropExpiredReports(now());
    setup.check(claimsByUid.values(), pvsByName.values(), volumes.reportedHandles());
  }

  private void onResponse(TrackedClaim claim, Reason reason) {
    telemetry.recordResponse(claim, reason);
    refresh(claim);
  }

  /**
   * Schedules the writes, Events and heartbeat update of a PVC. Call this after a change of the
   * PVC, its binding, its report or the state of its writer.
   */
  private void refresh(TrackedClaim claim) {
    boolean isConflict = claim.syncWithPvc(volumes.hasReport(claim.handle()));
    if (isConflict) {
      telemetry.recordConflict(claim);
    }
    cleanup.update(claim);
    claim.scheduleWrites(cleanup.obsoletePlace(claim));
    if (!isSuperseded(claim)) {
      claim.scheduleEvent(events);
      heartbeat.ifPresent(publisher -> publisher.update(claim));
    }
  }

  /**
   * Whether another object tracks this UID by now. A response can arrive after its PVC was
   * forgotten and observed again.
   */
  private boolean isSuperseded(TrackedClaim claim) {
    TrackedClaim current = claimsByUid.get(claim.uid());
    return current != null && current != claim;
  }

  public void report(Map<String, VolumeHealthReport> reports, Instant now) {
    volumes.dropReportsNotIn(reports);
    reports.forEach((handle, report) -> report(handle, report, now));
  }

  public void report(String handle, VolumeHealthReport report, Instant now) {
    checkNotNull(report, "the report for volume %s is null; omit the volume instead", handle);
    TrackedVolume volume = volumes.putReport(handle, report, now);
    for (TrackedClaim claim : volume.claims()) {
      applyReport(claim, report, now);
    }
  }

  public void reportFailure(String handle) {
    for (TrackedClaim claim : volumes.claimsOf(handle)) {
      claim.recordFailedCheck();
      refresh(claim);
    }
  }

  /** Records a deleted volume. With {@code asCondition}, its PVCs become Inaccessible. */
  public void reportMissing(String handle, boolean asCondition, Instant now) {
    volumes.dropReport(handle);
    for (TrackedClaim claim : volumes.claimsOf(handle)) {
      if (!claim.isVolumeMissing()) {
        telemetry.recordMissingVolume(claim);
        claim.recordMissingVolume(asCondition, now);
        refresh(claim);
      }
    }
  }

  private void applyReport(TrackedClaim claim, VolumeHealthReport report, Instant now) {
    setup.markWorking();
    if (claim.hasReport(report)) {
      return;
    }
    telemetry.recordNewReport(claim, report);
    HealthChange change = claim.recordReport(report, now);
    telemetry.recordChange(claim, change);
    refresh(claim);
  }

  /** Records which volumes the last poll checked, for the heartbeat. */
  public void confirm(Predicate<String> wasChecked, Instant pollStart) {
    var changed = new ArrayList<TrackedClaim>();
    for (TrackedVolume volume : volumes.all()) {
      for (TrackedClaim claim : volume.claims()) {
        // A list may omit healthy volumes, but an omission does not confirm any other health.
        boolean isConclusive = volume.hasReport() || !claim.isUnhealthyOrUnknown();
        boolean hasResult = wasChecked.test(volume.handle()) && isConclusive;
        boolean isChange = claim.recordPoll(hasResult);
        if (isChange) {
          changed.add(claim);
        }
      }
    }
    heartbeat.ifPresent(
        publisher -> publisher.recordPoll(claimsByUid.values(), changed, pollStart));
  }

  /** The handles of all bound volumes. Those without a report come first. */
  public List<String> volumes() {
    return volumes.selectHandles(
        /* first= */ claim -> !claim.isReported(), /* then= */ TrackedClaim::isReported);
  }

  /** The handles of the volumes that may be unhealthy, and then of those to be marked Healthy. */
  public List<String> unhealthyVolumes() {
    return volumes.selectHandles(
        /* first= */ this::mayBeUnhealthy, /* then= */ this::awaitsHealthyReport);
  }

  private boolean mayBeUnhealthy(TrackedClaim claim) {
    return claim.isUnhealthyOrUnknown() || events.history().hasWarning(claim.eventSubject());
  }

  private boolean awaitsHealthyReport(TrackedClaim claim) {
    return options.storesExplicitHealth() && shared.awaitsHealthyReport(claim.newest());
  }

  public ControllerSnapshot snapshot() {
    return telemetry.snapshot(claimsByUid.values());
  }
}
