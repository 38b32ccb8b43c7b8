package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.Lists;
import io.github.csihealth.examples.monitor.kubernetes.UpstreamSidecar;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.ClaimEntry;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.inventory.Gap.Subject;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.Place;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Determines which monitors verify the PVCs of each driver, and why the other PVCs are unverified.
 * A PVC is verified if a sidecar's heartbeat confirms its health as fresh or, without a sidecar, if
 * node agents check all its mounts.
 */
final class Coverage {

  private final Snapshot snapshot;
  private final Inventory objects;
  private final Scope scope;
  private final ConditionIndex conditions;
  private final NodeAgents agents;
  private final MountCoverage mounts;

  /** The pods of csi-external-health-monitor-controller whose driver is unknown. */
  private final List<String> unattributedSidecars;

  private final List<DriverCoverage> drivers = new ArrayList<>();
  private final UnverifiedObjects<ClaimEntry> allUnverified = new UnverifiedObjects<>(Subject::of);

  Coverage(
      Snapshot snapshot,
      Scope scope,
      Selection selection,
      ConditionIndex conditions,
      NodeAgents agents) {
    this.snapshot = snapshot;
    this.scope = scope;
    this.conditions = conditions;
    this.agents = agents;
    objects = snapshot.objects();
    mounts = new MountCoverage(objects, selection, agents);
    unattributedSidecars = Sidecars.unattributedPods(objects);
    boundClaimsByDriver(selection).forEach(this::addDriver);
  }

  /** Returns the drivers of the Bound PVCs, sorted by name. */
  List<DriverCoverage> drivers() {
    return List.copyOf(drivers);
  }

  /** Returns the gaps of the PVCs of all drivers, one for each cause. */
  List<Gap> gapsOfClaims() {
    return allUnverified.toGaps(this::headlineAcrossDrivers);
  }

  List<Gap> gapsOfInlineVolumes() {
    return mounts.gapsOfInlineVolumes();
  }

  private Map<String, List<ClaimEntry>> boundClaimsByDriver(Selection selection) {
    return selection.claims().stream()
        .filter(entry -> entry.claim().isBound())
        .collect(Collectors.groupingBy(this::driverOf, TreeMap::new, Collectors.toList()));
  }

  private String driverOf(ClaimEntry entry) {
    Optional<PersistentVolume> volume = objects.volumeOf(entry.claim());
    if (volume.isEmpty()) {
      return entry.provisioner().isEmpty() ? DriverCoverage.UNKNOWN : entry.provisioner();
    }
    String driver = volume.get().driver();
    return driver.isEmpty() ? DriverCoverage.NOT_CSI : driver;
  }

  private void addDriver(String driver, List<ClaimEntry> claims) {
    Sidecars sidecars = Sidecars.of(driver, claims, snapshot, scope);
    Optional<Unverified> causeIfNotFresh = causeIfNotFresh(driver, sidecars);
    var unverified = new UnverifiedObjects<ClaimEntry>(Subject::of);
    var storedIn = new TreeSet<String>();
    int fresh = 0;
    int checkedByAgents = 0;
    for (ClaimEntry entry : claims) {
      boolean isMigrated = objects.hasMigratedVolume(entry.claim());
      boolean isFresh = !isMigrated && isFresh(entry.claim(), sidecars);
      if (isFresh) {
        fresh++;
      }
      Optional<Unverified> whyNoAgent = mounts.whyUnchecked(entry);
      if (whyNoAgent.isEmpty()) {
        checkedByAgents++;
      }
      Optional<Unverified> why =
          isMigrated
              ? whyNoAgent.map(Coverage::forMigratedVolume)
              : whyUnverified(isFresh, sidecars, causeIfNotFresh, whyNoAgent);
      why.ifPresent(reason -> unverified.add(entry, reason));
      storedIn.addAll(placesOf(entry));
    }
    allUnverified.addAll(unverified);
    drivers.add(
        new DriverCoverage(
            driver,
            claims.size(),
            sidecars.state(),
            sidecars.namespaces(),
            sidecars.isUpstream() ? UpstreamSidecar.NAME : "",
            fresh,
            checkedByAgents,
            storedIn,
            unverified.toGaps((cause, count) -> headline(count, claims.size()))));
  }

  private boolean isFresh(Claim claim, Sidecars sidecars) {
    Optional<PersistentVolume> volume = objects.volumeOf(claim);
    return volume.isPresent()
        && sidecars.confirmsFresh(claim, volume.get(), scope, snapshot.time());
  }

  /**
   * Returns why a PVC is unverified; empty if it is verified. Sidecars and node agents see
   * different faults, so neither makes up for a failure of the other.
   *
   * @param isFresh whether a sidecar confirms the PVC's health as fresh
   * @param causeIfNotFresh the driver's cause for a PVC that is not fresh; empty to report the
   *     cause of the node agents instead
   * @param whyNoAgent why node agents do not check the PVC; empty if they do
   */
  private static Optional<Unverified> whyUnverified(
      boolean isFresh,
      Sidecars sidecars,
      Optional<Unverified> causeIfNotFresh,
      Optional<Unverified> whyNoAgent) {
    if (isFresh) {
      return whyNoAgent.filter(unchecked -> unchecked.cause().isAgentFailure());
    }
    boolean hasNoSidecar = sidecars.state() == Sidecars.State.NOT_FOUND;
    boolean isCheckedByAgents = whyNoAgent.isEmpty();
    if (hasNoSidecar && isCheckedByAgents) {
      return Optional.empty();
    }
    return causeIfNotFresh.isPresent() ? causeIfNotFresh : whyNoAgent;
  }

  /**
   * Returns why an in-tree PV is unverified, given why no agent checks it. Most causes become
   * {@code IN_TREE}, because no sidecar polls such a PV.
   */
  private static Unverified forMigratedVolume(Unverified whyNoAgent) {
    if (whyNoAgent.cause().isAgentFailure() || whyNoAgent.cause() == Cause.JUST_STARTED) {
      return whyNoAgent;
    }
    return Unverified.because(Cause.IN_TREE);
  }

  /**
   * Returns the cause to report for those PVCs of a driver that are not fresh. Even a running
   * sidecar has such a cause. Returns empty if only node agents monitor the driver.
   */
  private Optional<Unverified> causeIfNotFresh(String driver, Sidecars sidecars) {
    if (driver.equals(DriverCoverage.NOT_CSI)) {
      return because(Cause.NOT_CSI);
    }
    boolean hasVolumes = snapshot.kinds().contains(Kind.VOLUME);
    return switch (sidecars.state()) {
      case RUNNING -> because(hasVolumes ? Cause.NOT_CONFIRMED : Cause.INCOMPLETE_INPUT);
      case NO_HEARTBEAT ->
          because(sidecars.isUpstream() ? Cause.UPSTREAM_SIDECAR : Cause.NO_HEARTBEAT);
      case STOPPED -> because(Cause.SIDECAR_STOPPED);
      case UNKNOWN -> because(Cause.INCOMPLETE_INPUT);
      case NOT_FOUND -> causeWithoutSidecar();
    };
  }

  /** Returns empty if node agents monitor the driver, since each PVC then has its own cause. */
  private Optional<Unverified> causeWithoutSidecar() {
    if (agents.isInstalled()) {
      boolean hasPods = snapshot.kinds().contains(Kind.POD);
      return hasPods ? Optional.empty() : because(Cause.INCOMPLETE_INPUT);
    }
    if (!unattributedSidecars.isEmpty()) {
      String pods = Gap.abbreviate(unattributedSidecars);
      return Optional.of(new Unverified(Cause.UNATTRIBUTED_SIDECAR, /* node= */ "", pods));
    }
    return because(Cause.NO_MONITOR);
  }

  private static Optional<Unverified> because(Cause cause) {
    return Optional.of(Unverified.because(cause));
  }

  /** Returns the places that hold health of a PVC or its mounts. */
  private List<String> placesOf(ClaimEntry entry) {
    var places = new ArrayList<String>();
    entry.claim().healthByPlace().keySet().forEach(place -> places.add(Place.of(place).text()));
    conditions.ofClaim(entry.claim()).forEach(condition -> places.add(condition.place().text()));
    for (MountCoverage.Mount mount : mounts.mountsOf(entry)) {
      for (Condition condition : conditions.ofMount(mount.pod(), mount.volume())) {
        places.add("pod-" + condition.place().text());
      }
    }
    return places;
  }

  private String headlineAcrossDrivers(Cause cause, int count) {
    List<DriverCoverage> affected =
        drivers.stream().filter(driver -> driver.hasGap(cause)).toList();
    String names = Gap.abbreviate(Lists.transform(affected, DriverCoverage::driver));
    int total = affected.stream().mapToInt(DriverCoverage::pvcs).sum();
    return names + ": " + headline(count, total);
  }

  private static String headline(int count, int total) {
    return "The health of %s of %s PVCs is unknown or may be outdated".formatted(count, total);
  }
}
