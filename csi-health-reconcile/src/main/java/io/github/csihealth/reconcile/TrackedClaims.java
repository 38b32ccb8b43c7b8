package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.base.Preconditions;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.Multiset;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.TrackedClaim.Binding;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Joins PVCs, PVs and reports. Status, annotations, Events and metrics all rely on the binding that
 * is checked here.
 */
final class TrackedClaims {
  private record Arrival(VolumeHealthReport report, Instant time) {}

  private final String driver;
  private final ClaimHealthWriter writer;
  private final Timeline time;
  private final ControllerLog log;
  private final Consumer<TrackedClaim> onChange;
  private final Map<String, TrackedClaim> byUid = new LinkedHashMap<>();
  private final Map<String, String> uidByName = new HashMap<>();
  private final ListMultimap<String, TrackedClaim> byHandle =
      MultimapBuilder.hashKeys().arrayListValues(1).build();
  private final Map<String, PersistentVolume> volumes = new HashMap<>();

  /** The PVC UIDs that the driver's bound PVs name. */
  private final Multiset<String> reserved = HashMultiset.create();

  /** By volume handle, for PVCs that are bound before the next poll. */
  private final Map<String, Arrival> lastPoll = new HashMap<>();

  private long unknownReports;
  private long conflicts;

  TrackedClaims(
      String driver,
      ClaimHealthWriter writer,
      Timeline time,
      ControllerLog log,
      Consumer<TrackedClaim> onChange) {
    this.driver = driver;
    this.writer = writer;
    this.time = time;
    this.log = log;
    this.onChange = onChange;
  }

  void observeAll(Collection<Claim> claims, Collection<PersistentVolume> allVolumes) {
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

  void observe(Claim claim) {
    checkArgument(
        !claim.uid().isEmpty(),
        "PVC \"%s\" has no metadata.uid; pass it as the API server sent it %s",
        claim.name(),
        claim.problems());
    TrackedClaim tracked = byUid.computeIfAbsent(claim.uid(), TrackedClaim::new);
    tracked.observe(writer.annotates() ? claim : withoutOtherAnnotations(claim));
    String predecessor = uidByName.put(tracked.toString(), tracked.uid());
    if (predecessor != null && !predecessor.equals(claim.uid())) {
      forgetClaim(predecessor);
    }
    rebind(tracked, true);
  }

  /** They can be large, and matter only for the space that they leave for ours. */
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
            Map.of());
  }

  void forgetClaim(String uid) {
    TrackedClaim claim = byUid.get(uid);
    if (claim != null) {
      uidByName.remove(claim.toString(), uid);
      rebind(claim, false);
    }
  }

  void observe(PersistentVolume volume) {
    checkArgument(
        !volume.name().isEmpty(),
        "a PV has no metadata.name; pass it as the API server sent it %s",
        volume.problems());
    PersistentVolume before = volumes.put(volume.name(), volume);
    if (reserves(volume)) {
      reserved.add(volume.claimUid());
      byUid.computeIfAbsent(volume.claimUid(), TrackedClaim::new);
    }
    release(before);
    rebindClaimOf(volume);
  }

  void forgetVolume(String name) {
    release(volumes.remove(name));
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
    return volume.isBound() && volume.driver().equals(driver);
  }

  private void rebindClaimOf(PersistentVolume volume) {
    TrackedClaim claim = byUid.get(volume.claimUid());
    if (claim != null) {
      rebind(claim, claim.isObserved());
    }
  }

  private void rebind(TrackedClaim claim, boolean isObserved) {
    PersistentVolume volume = volumes.get(claim.observed().volumeName());
    if (isObserved && volume != null && writer.mismatch(claim.observed(), volume).isEmpty()) {
      bind(claim, volume.volumeHandle());
      return;
    }
    byHandle.remove(claim.handle(), claim);
    if (isObserved) {
      claim.unbind(
          volume == null || volume.driver().equals(driver) ? Binding.BROKEN : Binding.FOREIGN);
    } else if (reserved.contains(claim.uid())) {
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
    byHandle.remove(claim.handle(), claim);
    byHandle.put(handle, claim);
    claim.confirm(false);
    claim.bind(handle);
    log.debug(() -> "PVC " + claim + " is bound to volume " + handle);
    refresh(claim);
    Arrival arrival = lastPoll.get(handle);
    if (arrival != null) {
      apply(claim, arrival.report, arrival.time);
    }
  }

  /** Follows a change of the PVC, its binding, its report, or what the writer knows about it. */
  void refresh(TrackedClaim claim) {
    Claim newest = writer.newest(claim.observed(), time.now());
    if (claim.update(newest, writer.stored(newest), lastPoll.containsKey(claim.handle()))) {
      conflicts++;
      log.warn(
          "conflict: another writer removed or replaced the health of PVC "
              + claim
              + "; restoring it with backoff. Look for a second monitor, or an operator that rewrites the PVC");
    }
    if (!claim.isObserved()) {
      writer.forget(claim.uid());
    }
    onChange.accept(claim);
  }

  void report(Map<String, VolumeHealthReport> reports, Instant now) {
    lastPoll.keySet().retainAll(reports.keySet());
    reports.forEach((handle, report) -> report(handle, report, now));
  }

  void report(String handle, VolumeHealthReport report, Instant now) {
    lastPoll.put(
        handle,
        new Arrival(
            Preconditions.checkNotNull(
                report, "the report for volume %s is null; omit the volume instead", handle),
            now));
    byHandle.get(handle).forEach(claim -> apply(claim, report, now));
  }

  void reportFailure(String handle) {
    for (TrackedClaim claim : byHandle.get(handle)) {
      claim.confirm(false);
      refresh(claim);
    }
  }

  void reportMissing(String handle, boolean asCondition, Instant now) {
    lastPoll.remove(handle);
    for (TrackedClaim claim : byHandle.get(handle)) {
      if (!claim.isMissing()) {
        log.warn(
            "the driver no longer finds the volume of PVC "
                + claim
                + "; check whether it was deleted on the storage backend");
        claim.reportMissing(asCondition, now);
        refresh(claim);
      }
    }
  }

  private void apply(TrackedClaim claim, VolumeHealthReport report, Instant now) {
    if (claim.hasReport(report)) {
      return;
    }
    if (!report.problems().isEmpty()) {
      // The problem of an unknown status says "not written", but explicit health stores it.
      log.warn(
          report.isUnknown() && report.conditions().isEmpty()
              ? "the report about PVC "
                  + claim
                  + " has only unrecognized statuses: "
                  + report.unknownConditions()
              : "the report about PVC " + claim + " is not valid: " + report.problems());
    }
    if (report.isUnknown() && !claim.isUnknown()) {
      unknownReports++;
    }
    if (claim.report(report, now) != HealthChange.NONE) {
      log.info(
          "PVC "
              + claim
              + " has "
              + (claim.health().isHealthy() ? "recovered" : claim.health().conditions()));
    }
    refresh(claim);
  }

  /** Notes which volumes the last poll checked, and returns the PVCs for which that is news. */
  List<TrackedClaim> confirm(Predicate<String> isConfirmed) {
    var changed = new ArrayList<TrackedClaim>();
    for (TrackedClaim claim : all()) {
      // Absence from a list confirms only that a healthy volume still is.
      if (claim.isMonitored()
          && claim.confirm(
              isConfirmed.test(claim.handle())
                  && (lastPoll.containsKey(claim.handle()) || !claim.isUnhealthy()))) {
        changed.add(claim);
      }
    }
    return changed;
  }

  Collection<TrackedClaim> all() {
    return byUid.values();
  }

  Stream<TrackedClaim> monitored() {
    return byUid.values().stream().filter(TrackedClaim::isMonitored);
  }

  long unknownReports() {
    return unknownReports;
  }

  long conflicts() {
    return conflicts;
  }
}
