package io.github.csihealth.reconcile.internal.claims;

import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Strings;
import com.google.common.collect.Comparators;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.internal.claims.HeartbeatLease.FilterHalf;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.ResourceVersions;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Retry;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link Heartbeat} Lease up to date. It needs only the verbs of leader election: get,
 * create and update.
 */
public final class HeartbeatPublisher implements RequestQueue.Task {
  private static final Duration RENEWAL = HeartbeatLease.DURATION.dividedBy(3);

  /** The time between two writes if the heartbeat can cover more PVCs. */
  private static final Duration EXTENSION = Duration.ofSeconds(5);

  /** The time between two writes if the heartbeat must stop covering a PVC. */
  private static final Duration WITHDRAWAL = Duration.ofSeconds(1);

  /** A poll that has ended, with wall-clock times and the IDs of the PVCs that it did not check. */
  private record Poll(Instant start, Instant end, Set<String> uncheckedIds) {}

  private final String namespace;
  private final String driver;
  private final String name;
  private final Duration maxPollAge;
  private final RequestQueue queue;
  private final Timeline time;
  private final Retry retry;

  private final Map<String, Set<FilterHalf>> halvesByUid = new HashMap<>();
  private final int[] claimsPerBit = new int[HeartbeatLease.FILTER_BITS];
  private final BitSet uncoveredFilter = new BitSet();
  private String upToVersion = "";
  private boolean mayHaveGoneBack;
  private Instant pollExpires = Instant.MIN;

  /**
   * The resourceVersion of the Lease: null if the Lease must be read, empty if it does not exist.
   */
  private @Nullable String resourceVersion;

  /** The contact times that were last read from the Lease, or sent to it. */
  private BackendContact contact = new BackendContact(Instant.EPOCH, Instant.EPOCH);

  /** The wall-clock time at which a poll last found a working volume; null until one has. */
  private @Nullable Instant lastContact;

  /** The unchecked volumes that were last read from the Lease, or sent to it. */
  private UncheckedVolumes unchecked = UncheckedVolumes.NONE;

  /** The last poll; null until one has ended. */
  private @Nullable Poll lastPoll;

  private Instant sentAt = Instant.MIN;
  private Duration interval = RENEWAL;

  public HeartbeatPublisher(
      String namespace, String driver, String shard, Duration pollInterval, RequestQueue queue) {
    this.namespace = namespace;
    this.driver = driver;
    this.queue = queue;
    time = queue.time;
    name = HeartbeatLease.name(driver, shard);
    retry = new Retry(time, name);
    maxPollAge = pollInterval.multipliedBy(2).plusMinutes(1);
    sendWithin(RENEWAL);
  }

  /**
   * Returns the earliest possible start of a poll that ends now, for callers that pass no start.
   */
  public Instant earliestPollStart() {
    return lastPoll == null ? time.wall().minus(maxPollAge) : lastPoll.end;
  }

  /**
   * Makes the next poll recompute the newest covered resourceVersion. A cluster that is restored
   * from a backup has older versions of PVCs, or lacks the newest.
   */
  void invalidateCoveredVersion() {
    mayHaveGoneBack = true;
  }

  void recordPoll(
      Collection<TrackedClaim> claims, Collection<TrackedClaim> changed, Instant start) {
    Set<String> uncheckedIds =
        claims.stream()
            .filter(
                claim ->
                    !claim.isConfirmedUsable() && claim.wasMonitoredAt(start) && !claim.isFresh())
            .map(claim -> UncheckedVolumes.id(claim.uid()))
            .collect(toSet());
    lastPoll = new Poll(start, time.wall(), uncheckedIds);
    if (time.hasReached(pollExpires)) {
      sendWithin(WITHDRAWAL);
    }
    pollExpires = time.after(maxPollAge);
    if (mayHaveGoneBack) {
      mayHaveGoneBack = false;
      upToVersion = "";
      claims.forEach(this::raiseVersion);
    }
    changed.forEach(this::update);
    if (claims.stream().anyMatch(TrackedClaim::isConfirmedUsable)
        || claims.stream().noneMatch(TrackedClaim::isMonitored)) {
      lastContact = time.wall();
    }
  }

  public Optional<RequestQueue.InFlight> withdrawal() {
    pollExpires = Instant.MIN;
    return Strings.isNullOrEmpty(resourceVersion)
        ? Optional.empty()
        : nextRequest().map(last -> new RequestQueue.InFlight(this, last, Instant.MAX));
  }

  private boolean raiseVersion(TrackedClaim claim) {
    String version = claim.observed().resourceVersion();
    boolean isNewer = claim.isObserved() && ResourceVersions.isOlder(upToVersion, version);
    if (isNewer) {
      upToVersion = version;
    }
    return isNewer;
  }

  void update(TrackedClaim claim) {
    if (raiseVersion(claim) && claim.isMonitored()) {
      sendWithin(EXTENSION);
    }
    Set<FilterHalf> halves = exceptedAs(claim);
    Set<FilterHalf> before = halvesByUid.getOrDefault(claim.uid(), Set.of());
    if (!halves.equals(before)) {
      halvesByUid.compute(claim.uid(), (uid, old) -> halves.isEmpty() ? null : halves);
      long hash = HeartbeatLease.hash(claim.uid());
      count(hash, halves, 1);
      count(hash, before, -1);
    }
  }

  private void count(long hash, Set<FilterHalf> halves, int change) {
    boolean hasFlipped = false;
    for (FilterHalf half : halves) {
      for (int bit : HeartbeatLease.filterBits(hash, half)) {
        claimsPerBit[bit] += change;
        hasFlipped |= uncoveredFilter.get(bit) != (claimsPerBit[bit] > 0);
        uncoveredFilter.set(bit, claimsPerBit[bit] > 0);
      }
    }
    if (hasFlipped) {
      sendWithin(change > 0 ? WITHDRAWAL : EXTENSION);
    }
  }

  /** Returns the halves of the Bloom filter that must hold the PVC. */
  private static Set<FilterHalf> exceptedAs(TrackedClaim claim) {
    return switch (claim.binding()) {
      case MONITORED, BROKEN -> {
        if (claim.isFresh()) {
          yield claim.isUnknown() ? Set.of(FilterHalf.HEALTHY) : Set.of();
        }
        yield claim.observed().isBound() ? Set.of(FilterHalf.of(claim.observed())) : Set.of();
      }
      case UNOBSERVED -> EnumSet.allOf(FilterHalf.class);
      case FOREIGN, GONE -> Set.of();
    };
  }

  private void sendWithin(Duration limit) {
    interval = Comparators.min(interval, limit);
    queue.schedule(this, Priority.ROUTINE, Comparators.max(sentAt.plus(interval), retry.due()));
  }

  @Override
  public Optional<Request> nextRequest() {
    String leases = "/apis/coordination.k8s.io/v1/namespaces/" + namespace + "/leases";
    if (resourceVersion == null) {
      return Optional.of(new Request("GET", leases + "/" + name, "", this::completed));
    }
    sentAt = time.now();
    interval = RENEWAL;
    if (lastContact != null) {
      contact = contact.withContactAt(lastContact, maxPollAge);
    }
    Instant pollStart = Instant.EPOCH;
    if (lastPoll != null) {
      pollStart = lastPoll.start;
      unchecked = unchecked.afterPoll(lastPoll.uncheckedIds, lastPoll.end);
    }
    String lease =
        new HeartbeatLease(
                namespace,
                name,
                driver,
                time.wall(),
                time.hasReached(pollExpires) ? "" : upToVersion,
                uncoveredFilter,
                contact,
                Optional.of(new LastPoll(pollStart, unchecked)))
            .toJson(resourceVersion);
    return Optional.of(
        resourceVersion.isEmpty()
            ? new Request("POST", leases, lease, this::completed)
            : new Request("PUT", leases + "/" + name, lease, this::completed));
  }

  private void completed(Response response) {
    boolean wasRead = resourceVersion == null;
    JsonNode lease = response.object();
    String version = ObjectFields.resourceVersion(lease);
    // Any 404 will do: if the Lease exists after all, its creation fails, and it is read again.
    if (!version.isEmpty() || (wasRead && response.status() == 404)) {
      resourceVersion = version;
      if (wasRead) {
        contact = BackendContact.read(lease, time.wall());
        unchecked = LastPoll.read(lease).map(LastPoll::unchecked).orElse(unchecked);
      } else {
        retry.reset();
      }
      sendWithin(RENEWAL);
      return;
    }
    queue.log.warnThrottled(
        "heartbeat",
        "cannot publish the heartbeat Lease %s/%s, so readers cannot tell that health is fresh: %s"
            .formatted(namespace, name, response.problem("get, create and update on leases")));
    resourceVersion = null;
    retry.backOff(response.retryAfter());
    sendWithin(WITHDRAWAL);
  }
}
