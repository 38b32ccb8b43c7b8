package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Streams;
import io.github.csihealth.examples.monitor.kubernetes.UpstreamSidecar;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.Cause.Unverified;
import io.github.csihealth.examples.monitor.status.inventory.ClaimEntry;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.model.Pod;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Determines which monitors verify the PVCs of each driver, and why the other PVCs are unverified.
 */
final class Coverage {

  private record Mount(Pod pod, Pod.Volume volume) {}

  /** A PVC or a mount that no monitor verifies. */
  private record Open<T>(T subject, Unverified why) {}

  private static final Unverified NOT_MOUNTED = Cause.NOT_MOUNTED.alone();

  private final Snapshot snapshot;
  private final Scope scope;
  private final Selection selection;
  private final NodeAgents agents;
  private final List<String> upstreamPods;
  private final Set<ClaimEntry> awaited;
  private final Set<ClaimEntry> ofTerminatingPods;
  private final ListMultimap<ClaimEntry, Mount> mounts = ArrayListMultimap.create();
  private final List<Open<ClaimEntry>> openClaims = new ArrayList<>();
  private final List<DriverCoverage> drivers;

  Coverage(Snapshot snapshot, Scope scope, Selection selection) {
    this.snapshot = snapshot;
    this.scope = scope;
    this.selection = selection;
    agents = selection.agents;
    upstreamPods =
        snapshot
            .objects()
            .pods
            .all()
            .filter(PodEntry::runsUpstreamSidecar)
            .map(PodEntry::pod)
            .filter(pod -> !holdsLease(pod))
            .map(pod -> pod.namespace() + "/" + pod.name())
            .toList();
    awaited = claimsOfPods(entry -> entry.waitingSince().isPresent());
    ofTerminatingPods = claimsOfPods(entry -> entry.gracePeriodEnd().isPresent());
    mountsOf(snapshot.objects().pods.all())
        .forEach(
            mount ->
                snapshot
                    .objects()
                    .claimsOf(mount.pod, mount.volume)
                    .forEach(claim -> mounts.put(claim, mount)));
    drivers = findDrivers();
  }

  private Set<ClaimEntry> claimsOfPods(Predicate<PodEntry> test) {
    return selection
        .unfinishedPods()
        .filter(test)
        .flatMap(entry -> snapshot.objects().claimsOf(entry.pod()))
        .collect(Collectors.toSet());
  }

  /** Whether the pod holds an upstream sidecar's Lease, whose name then identifies its driver. */
  private boolean holdsLease(Pod pod) {
    return snapshot
        .objects()
        .leases
        .all()
        .filter(lease -> lease.name().startsWith(UpstreamSidecar.LEASE_PREFIX))
        .anyMatch(
            lease ->
                lease.namespace().equals(pod.namespace()) && lease.holder().equals(pod.name()));
  }

  private static Stream<Mount> mountsOf(Stream<PodEntry> pods) {
    return pods.filter(PodEntry::hasMounts)
        .map(PodEntry::pod)
        .flatMap(pod -> pod.volumes().stream().map(volume -> new Mount(pod, volume)));
  }

  /** The drivers of the Bound PVCs, by name. */
  List<DriverCoverage> byDriver() {
    return drivers;
  }

  /** The gaps of all drivers, one for each cause. */
  List<Gap> ofClaims() {
    var all = new ArrayList<Gap>();
    for (Cause cause : Cause.values()) {
      List<DriverCoverage> affected =
          drivers.stream()
              .filter(driver -> driver.gaps().stream().anyMatch(gap -> gap.cause() == cause))
              .toList();
      String names = Gap.firstOf(Lists.transform(affected, DriverCoverage::driver));
      int total = affected.stream().mapToInt(DriverCoverage::pvcs).sum();
      all.addAll(
          gaps(
              openClaims.stream().filter(each -> each.why.cause() == cause).toList(),
              Gap.Subject::of,
              count -> names + ": " + unknownOf(count, total)));
    }
    return all;
  }

  private static String unknownOf(int count, int total) {
    return "The health of %s of %s PVCs is unknown or may be outdated".formatted(count, total);
  }

  private List<DriverCoverage> findDrivers() {
    Map<String, List<ClaimEntry>> claims =
        selection.claims.stream()
            .filter(entry -> entry.claim().isBound())
            .collect(Collectors.groupingBy(this::driverOf, TreeMap::new, Collectors.toList()));
    return List.copyOf(Maps.transformEntries(claims, this::of).values());
  }

  /**
   * Returns the gaps of inline volumes. Only a node agent can check these, and only its failure to
   * do so is a gap.
   */
  List<Gap> ofInlineVolumes() {
    List<Open<Pod>> open =
        mountsOf(selection.unfinishedPods())
            .filter(mount -> mount.volume.claimName().isEmpty())
            .flatMap(mount -> whyUnchecked(mount).stream().map(why -> new Open<>(mount.pod, why)))
            .filter(each -> each.why.cause().isAgentFailure())
            .distinct()
            .toList();
    return gaps(
        open,
        pod -> new Gap.Subject(Kind.POD, pod.namespace(), pod.name()),
        count -> "The health of the inline volumes of " + count + " pods is unknown");
  }

  private String driverOf(ClaimEntry entry) {
    return snapshot
        .objects()
        .volumeOf(entry.claim())
        .map(volume -> volume.driver().isEmpty() ? DriverCoverage.NOT_CSI : volume.driver())
        .orElse(entry.provisioner().isEmpty() ? DriverCoverage.UNKNOWN : entry.provisioner());
  }

  private DriverCoverage of(String driver, List<ClaimEntry> claims) {
    Sidecars sidecars = Sidecars.of(driver, claims, snapshot, scope);
    Optional<Unverified> ofSidecars = causeOf(driver, sidecars);
    var storedIn = new TreeSet<String>();
    var open = new ArrayList<Open<ClaimEntry>>();
    int fresh = 0;
    int checked = 0;
    for (ClaimEntry entry : claims) {
      boolean isFresh =
          snapshot
              .objects()
              .volumeOf(entry.claim())
              .filter(volume -> sidecars.confirm(entry.claim(), volume, scope, snapshot.time()))
              .isPresent();
      Optional<Unverified> ofAgents = whyUnchecked(entry);
      fresh += isFresh ? 1 : 0;
      checked += ofAgents.isEmpty() ? 1 : 0;
      // Sidecars and agents see different faults, so neither compensates for the other's failure.
      Optional<Unverified> why;
      if (isFresh) {
        why = ofAgents.filter(found -> found.cause().isAgentFailure());
      } else if (sidecars.state() == Sidecars.State.NOT_FOUND && ofAgents.isEmpty()) {
        why = Optional.empty();
      } else {
        why = ofSidecars.or(() -> ofAgents);
      }
      why.ifPresent(found -> open.add(new Open<>(entry, found)));
      placesOf(entry).forEach(storedIn::add);
    }
    openClaims.addAll(open);
    return new DriverCoverage(
        driver,
        claims.size(),
        sidecars.state(),
        sidecars.namespaces(),
        sidecars.isUpstream() ? UpstreamSidecar.NAME : "",
        fresh,
        checked,
        storedIn,
        gaps(open, Gap.Subject::of, count -> unknownOf(count, claims.size())));
  }

  /** Returns why no sidecar verifies a PVC of this driver; empty if the node agents decide. */
  private Optional<Unverified> causeOf(String driver, Sidecars sidecars) {
    if (driver.equals(DriverCoverage.NOT_CSI)) {
      return Optional.of(Cause.NOT_CSI.alone());
    }
    boolean hasVolumes = snapshot.kinds().contains(Kind.VOLUME);
    return switch (sidecars.state()) {
      case RUNNING ->
          Optional.of((hasVolumes ? Cause.NOT_CONFIRMED : Cause.INCOMPLETE_INPUT).alone());
      case NO_HEARTBEAT ->
          Optional.of(
              (sidecars.isUpstream() ? Cause.UPSTREAM_SIDECAR : Cause.NO_HEARTBEAT).alone());
      case STOPPED -> Optional.of(Cause.SIDECAR_STOPPED.alone());
      case UNKNOWN -> Optional.of(Cause.INCOMPLETE_INPUT.alone());
      case NOT_FOUND -> causeWithoutSidecar();
    };
  }

  private Optional<Unverified> causeWithoutSidecar() {
    if (agents.isInstalled()) {
      boolean hasPods = snapshot.kinds().contains(Kind.POD);
      return hasPods ? Optional.empty() : Optional.of(Cause.INCOMPLETE_INPUT.alone());
    }
    if (!upstreamPods.isEmpty()) {
      return Optional.of(Cause.UNATTRIBUTED_SIDECAR.on("", Gap.firstOf(upstreamPods)));
    }
    return Optional.of(Cause.NO_MONITOR.alone());
  }

  /**
   * Returns why node agents do not check a PVC; empty if it is mounted and each mount is checked.
   */
  private Optional<Unverified> whyUnchecked(ClaimEntry entry) {
    if (mounts.containsKey(entry)) {
      return mounts.get(entry).stream()
          .flatMap(mount -> whyUnchecked(mount).stream())
          .min(Comparator.comparing(Unverified::cause));
    }
    if (ofTerminatingPods.contains(entry)) {
      return Optional.of(Cause.TERMINATING.alone());
    }
    return Optional.of(awaited.contains(entry) ? Cause.NOT_MOUNTED_YET.alone() : NOT_MOUNTED);
  }

  private Optional<Unverified> whyUnchecked(Mount mount) {
    return agents.whyUnchecked(mount.pod, mount.volume.name());
  }

  /** Groups unverified PVCs or pods into one gap for each cause. */
  private static <T> List<Gap> gaps(
      List<Open<T>> open, Function<T, Gap.Subject> subjectOf, Function<Integer, String> start) {
    return open.stream()
        .collect(Collectors.groupingBy(each -> each.why.cause(), TreeMap::new, Collectors.toList()))
        .values()
        .stream()
        .map(
            group -> {
              List<Gap.Subject> subjects =
                  Lists.transform(
                      group, each -> subjectOf.apply(each.subject).with(each.why.detail()));
              Cause cause = group.get(0).why.cause();
              String text =
                  "%s: %s. %s"
                      .formatted(
                          start.apply(group.size()),
                          Gap.firstOf(Lists.transform(subjects, Gap.Subject::fullName)),
                          cause.explain(
                              firstOf(group, Unverified::node),
                              firstOf(group, Unverified::detail)));
              return new Gap(cause, text, subjects);
            })
        .toList();
  }

  private static <T> String firstOf(List<Open<T>> group, Function<Unverified, String> part) {
    return Gap.firstOf(group.stream().map(each -> part.apply(each.why)).distinct().toList());
  }

  private Stream<String> placesOf(ClaimEntry entry) {
    return Streams.concat(
        entry.claim().healthByPlace().keySet().stream().map(Condition::nameOf),
        selection.conditionsOf(entry.claim()).stream().map(Condition::place),
        mounts.get(entry).stream()
            .flatMap(
                mount ->
                    selection.conditionsOf(mount.pod).stream()
                        .filter(condition -> condition.part().equals(mount.volume.name())))
            .map(condition -> "pod-" + condition.place()));
  }
}
