package io.github.csihealth.reconcile.internal.claims;

import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Retry;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the heartbeat Lease up to date with the {@link HeartbeatCoverage} and the last poll. It
 * reads the Lease at the start and after each failure, and otherwise creates or updates it. So it
 * needs only the verbs of leader election: get, create and update.
 */
public final class HeartbeatPublisher implements RequestQueue.Task {
  /** The time between two writes if nothing changes. */
  private static final Duration RENEWAL_DELAY = HeartbeatLease.DURATION.dividedBy(3);

  /** The time between two writes if the heartbeat can cover more PVCs. */
  private static final Duration EXTENSION_DELAY = Duration.ofSeconds(5);

  /**
   * The time between two writes if the heartbeat must stop covering a PVC, if polls have resumed,
   * or if a request has failed.
   */
  private static final Duration URGENT_DELAY = Duration.ofSeconds(1);

  /** What is known about the Lease, which determines the next request. */
  private enum LeaseState {
    /** The Lease must be read. */
    UNREAD,

    /** The Lease must be created. */
    ABSENT,

    /** The Lease can be updated. */
    PRESENT
  }

  /** A poll that has ended, with wall-clock times and the IDs of the PVCs that it did not check. */
  private record Poll(Instant start, Instant end, Set<String> uncheckedIds) {}

  private final String namespace;
  private final String driver;
  private final String name;
  private final Duration maxPollAge;
  private final RequestQueue queue;
  private final Timeline time;
  private final Retry retry;
  private final HeartbeatCoverage coverage = new HeartbeatCoverage();
  private boolean isCoveredVersionInvalid;

  /** The last poll; null until one has ended. */
  private @Nullable Poll lastPoll;

  /** From this time on the heartbeat covers no PVC, unless another poll ends. */
  private Instant pollExpires = Instant.MIN;

  /** The wall-clock time at which a poll last found a working volume; null until one has. */
  private @Nullable Instant lastContact;

  private LeaseState leaseState = LeaseState.UNREAD;

  /** The resourceVersion that was last read or written; empty if the Lease does not exist. */
  private String leaseVersion = "";

  /** The contact times that were last read from the Lease, or sent to it. */
  private BackendContact leaseContact = BackendContact.UNKNOWN;

  /** The unchecked volumes that were last read from the Lease, or sent to it. */
  private UncheckedVolumes leaseUnchecked = UncheckedVolumes.NONE;

  private Instant lastWriteAt = Instant.MIN;

  /** The time from the last write to the next. */
  private Duration writeDelay = RENEWAL_DELAY;

  public HeartbeatPublisher(
      String namespace,
      String driver,
      @Nullable String shard,
      Duration pollInterval,
      RequestQueue queue) {
    this.namespace = namespace;
    this.driver = driver;
    this.queue = queue;
    time = queue.time();
    name = HeartbeatLease.name(driver, shard);
    retry = new Retry(time, name);
    // Allows for one missed poll, and for a minute that the next one takes.
    maxPollAge = pollInterval.multipliedBy(2).plusMinutes(1);
    sendWithin(RENEWAL_DELAY);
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
    isCoveredVersionInvalid = true;
  }

  /**
   * Records a poll that has just ended.
   *
   * @param changed the PVCs that this poll confirmed and the previous one did not, or the reverse
   */
  void recordPoll(
      Collection<TrackedClaim> claims, Collection<TrackedClaim> changed, Instant start) {
    Set<String> uncheckedIds =
        claims.stream()
            .filter(claim -> isUnchecked(claim, start))
            .map(claim -> UncheckedVolumes.id(claim.uid()))
            .collect(toSet());
    lastPoll = new Poll(start, time.wall(), uncheckedIds);
    if (time.hasReached(pollExpires)) {
      sendWithin(URGENT_DELAY);
    }
    pollExpires = time.after(maxPollAge);
    if (isCoveredVersionInvalid) {
      isCoveredVersionInvalid = false;
      coverage.recomputeVersion(claims);
    }
    changed.forEach(this::update);
    if (hasReachedBackend(claims)) {
      lastContact = time.wall();
    }
  }

  /**
   * Whether the volume may have a fault that its PVC does not show. Either the poll did not check
   * the volume, or it found the volume unusable and the PVC does not show that yet. A PVC that was
   * bound during the poll does not count, because the poll could not know its volume.
   */
  private static boolean isUnchecked(TrackedClaim claim, Instant pollStart) {
    return !claim.wasFoundUsable() && claim.wasMonitoredAt(pollStart) && !claim.isFresh();
  }

  /** Whether the last poll found a working volume. Having none to poll is no outage either. */
  private static boolean hasReachedBackend(Collection<TrackedClaim> claims) {
    return claims.stream().anyMatch(TrackedClaim::wasFoundUsable)
        || claims.stream().noneMatch(TrackedClaim::isMonitored);
  }

  /** Records a change of a PVC, and brings the next write forward if the coverage has changed. */
  void update(TrackedClaim claim) {
    HeartbeatCoverage.Change change = coverage.update(claim);
    if (change == HeartbeatCoverage.Change.SHRANK) {
      sendWithin(URGENT_DELAY);
    } else if (change == HeartbeatCoverage.Change.GREW) {
      sendWithin(EXTENSION_DELAY);
    }
  }

  /**
   * Stops covering any PVC, and returns the request that publishes that; empty if there is no Lease
   * to update. The request bypasses the queue, so it has no deadline and its response is ignored.
   */
  public Optional<RequestQueue.InFlight> withdraw() {
    pollExpires = Instant.MIN;
    if (leaseState != LeaseState.PRESENT) {
      return Optional.empty();
    }
    return nextRequest()
        .map(update -> new RequestQueue.InFlight(this, update, /* deadline= */ Timeline.NEVER));
  }

  /** Schedules the next request for at most this long after the last write, or for the retry. */
  private void sendWithin(Duration limit) {
    writeDelay = Comparators.min(writeDelay, limit);
    Instant due = Comparators.max(lastWriteAt.plus(writeDelay), retry.due());
    queue.schedule(this, Priority.ROUTINE, due);
  }

  @Override
  public Optional<Request> nextRequest() {
    String leases = "/apis/coordination.k8s.io/v1/namespaces/" + namespace + "/leases";
    if (leaseState == LeaseState.UNREAD) {
      return Optional.of(
          new Request("GET", leases + "/" + name, /* body= */ "", this::onReadResponse));
    }
    lastWriteAt = time.now();
    writeDelay = RENEWAL_DELAY;
    mergeLastPoll();
    String body = currentLease().toJson(leaseVersion);
    if (leaseState == LeaseState.ABSENT) {
      return Optional.of(new Request("POST", leases, body, this::onWriteResponse));
    }
    return Optional.of(new Request("PUT", leases + "/" + name, body, this::onWriteResponse));
  }

  /** Adds the last poll to the history in the Lease, which an earlier leader may have begun. */
  private void mergeLastPoll() {
    if (lastContact != null) {
      leaseContact = leaseContact.withContactAt(lastContact, maxPollAge);
    }
    if (lastPoll != null) {
      leaseUnchecked = leaseUnchecked.afterPoll(lastPoll.uncheckedIds, lastPoll.end);
    }
  }

  private HeartbeatLease currentLease() {
    String upToVersion =
        time.hasReached(pollExpires) ? HeartbeatLease.NO_VERSION : coverage.upToVersion();
    Instant pollStart = lastPoll == null ? LastPoll.NO_POLL_YET : lastPoll.start;
    return new HeartbeatLease(
        namespace,
        name,
        driver,
        time.wall(),
        upToVersion,
        coverage.exceptions(),
        leaseContact,
        Optional.of(new LastPoll(pollStart, leaseUnchecked)));
  }

  private void onReadResponse(Response response) {
    JsonNode lease = response.object();
    String version = ObjectFields.resourceVersion(lease);
    boolean exists = !version.isEmpty();
    // A 404 from a gateway does no harm: if the Lease exists, creating it fails, and it is reread.
    if (!exists && response.status() != 404) {
      onFailure(response);
      return;
    }
    leaseState = exists ? LeaseState.PRESENT : LeaseState.ABSENT;
    leaseVersion = version;
    // A Lease without a last contact starts its record now. With an unknown time instead, the first
    // successful poll would look like the end of an outage.
    leaseContact = BackendContact.read(lease, /* otherwise= */ time.wall());
    leaseUnchecked = LastPoll.read(lease).map(LastPoll::unchecked).orElse(leaseUnchecked);
    sendWithin(RENEWAL_DELAY);
  }

  private void onWriteResponse(Response response) {
    String version = ObjectFields.resourceVersion(response.object());
    if (version.isEmpty()) {
      onFailure(response);
      return;
    }
    leaseState = LeaseState.PRESENT;
    leaseVersion = version;
    retry.reset();
    sendWithin(RENEWAL_DELAY);
  }

  private void onFailure(Response response) {
    queue
        .log()
        .warnThrottled(
            "heartbeat",
            "cannot publish the heartbeat Lease %s/%s, so readers cannot tell that health is fresh: %s"
                .formatted(namespace, name, response.problem("get, create and update on leases")));
    leaseState = LeaseState.UNREAD;
    retry.backOff(response.retryAfter());
    sendWithin(URGENT_DELAY);
  }
}
