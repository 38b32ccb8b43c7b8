package io.github.csihealth.reconcile.internal.claims;

import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import io.github.csihealth.reconcile.internal.heartbeat.BackendContact;
import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatLease;
import io.github.csihealth.reconcile.internal.heartbeat.LastPoll;
import io.github.csihealth.reconcile.internal.heartbeat.UncheckedVolumes;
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
 *
 * <p>Terms: The heartbeat <em>covers</em> a PVC if it tells readers that the PVC's health is up to
 * date. It does so by naming the <em>covered version</em>, the newest resourceVersion that it
 * vouches for, along with a set of exceptions. The Lease also holds two records from which readers
 * detect an outage of the storage backend. The last <em>contact</em> is when a poll last found a
 * working volume. The <em>unchecked</em> volumes are those that may have a fault that their PVC
 * does not show.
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

  /** For how long after a poll has ended the heartbeat may cover PVCs. */
  private final Duration maxPollAge;

  private final RequestQueue queue;
  private final Timeline time;
  private final Retry retry;
  private final HeartbeatCoverage coverage = new HeartbeatCoverage();

  /** Whether the next poll must recompute the covered version. */
  private boolean isCoveredVersionInvalid;

  /**
   * The last poll that has ended; null until one has. The Lease stores it as a {@link LastPoll}.
   */
  private @Nullable Poll endedPoll;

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

  /** When the last write was sent; {@link Instant#MIN} before the first. */
  private Instant lastWriteAt = Instant.MIN;

  /** The time from the last write to the next. Each write resets it, and a change shortens it. */
  private Duration writeDelay = RENEWAL_DELAY;

  public HeartbeatPublisher(
      String namespace, String driver, String shard, Duration pollInterval, RequestQueue queue) {
    this.namespace = namespace;
    this.driver = driver;
    this.queue = queue;
    time = queue.time();
    name = HeartbeatLease.name(driver, shard);
    retry = new Retry(time, name);
    // This tolerates one missed poll, and a next poll that takes a minute.
    maxPollAge = pollInterval.multipliedBy(2).plusMinutes(1);
    scheduleNextRequest();
  }

  /**
   * Makes the next poll recompute the covered version, which otherwise only grows. Call this if a
   * PVC disappears or its resourceVersion goes back, because both happen when the cluster is
   * restored from a backup.
   */
  void invalidateCoveredVersion() {
    isCoveredVersionInvalid = true;
  }

  /**
   * Records a poll that has just ended.
   *
   * @param claims all tracked PVCs
   * @param changed the PVCs that this poll checked and the previous one did not, or the reverse
   */
  void recordPoll(
      Collection<TrackedClaim> claims, Collection<TrackedClaim> changed, Instant start) {
    Set<String> uncheckedIds =
        claims.stream()
            .filter(claim -> isUnchecked(claim, start))
            .map(claim -> UncheckedVolumes.id(claim.uid()))
            .collect(toSet());
    endedPoll = new Poll(start, time.wall(), uncheckedIds);
    boolean havePollsResumed = time.hasReached(pollExpires);
    if (havePollsResumed) {
      bringWriteForward(URGENT_DELAY); // The Lease covers no PVC until it is written again.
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
    if (claim.desired().wasFoundUsable() || !claim.wasMonitoredAt(pollStart)) {
      return false;
    }
    return !claim.isFresh(); // A fresh PVC shows the fault that the poll found.
  }

  /**
   * Whether the last poll counts as contact with the backend: it found a working volume, or there
   * was no volume to poll.
   */
  private static boolean hasReachedBackend(Collection<TrackedClaim> claims) {
    return claims.stream().anyMatch(claim -> claim.desired().wasFoundUsable())
        || claims.stream().noneMatch(TrackedClaim::isMonitored);
  }

  /** Records a change of a PVC, and brings the next write forward if the coverage has changed. */
  void update(TrackedClaim claim) {
    HeartbeatCoverage.Change change = coverage.update(claim);
    if (change == HeartbeatCoverage.Change.SHRANK) {
      bringWriteForward(URGENT_DELAY);
    } else if (change == HeartbeatCoverage.Change.GREW) {
      bringWriteForward(EXTENSION_DELAY);
    }
  }

  /**
   * Stops covering any PVC, and returns the request that tells readers so; empty if the Lease does
   * not exist, or must be read first, as after a failed request. The request bypasses the queue, so
   * it has no deadline and its response is ignored.
   */
  public Optional<RequestQueue.InFlight> withdraw() {
    pollExpires = Instant.MIN;
    if (leaseState != LeaseState.PRESENT) {
      return Optional.empty();
    }
    return nextRequest()
        .map(update -> new RequestQueue.InFlight(this, update, /* deadline= */ Timeline.NEVER));
  }

  /** Shortens the time from the last write to the next, if it is longer than {@code maxDelay}. */
  private void bringWriteForward(Duration maxDelay) {
    writeDelay = Comparators.min(writeDelay, maxDelay);
    scheduleNextRequest();
  }

  /**
   * Schedules the next request for {@link #writeDelay} after the last write, or at once if there
   * was none. After a failure, the request also waits for the backoff.
   */
  private void scheduleNextRequest() {
    Instant due = Comparators.max(lastWriteAt.plus(writeDelay), retry.due());
    queue.schedule(this, Priority.ROUTINE, due);
  }

  /** Returns the request to send now. A write counts as sent from this call on. */
  @Override
  public Optional<Request> nextRequest() {
    String leases = "/apis/coordination.k8s.io/v1/namespaces/" + namespace + "/leases";
    if (leaseState == LeaseState.UNREAD) {
      return Optional.of(
          new Request("GET", leases + "/" + name, /* body= */ "", this::onReadResponse));
    }
    lastWriteAt = time.now();
    writeDelay = RENEWAL_DELAY;
    mergePollIntoLease();
    String body = currentLease().toJson(leaseVersion);
    if (leaseState == LeaseState.ABSENT) {
      return Optional.of(new Request("POST", leases, body, this::onWriteResponse));
    }
    return Optional.of(new Request("PUT", leases + "/" + name, body, this::onWriteResponse));
  }

  /** Adds the last poll to the history in the Lease, which an earlier leader may have begun. */
  private void mergePollIntoLease() {
    if (lastContact != null) {
      leaseContact = leaseContact.withContactAt(lastContact, maxPollAge);
    }
    if (endedPoll != null) {
      leaseUnchecked = leaseUnchecked.afterPoll(endedPoll.uncheckedIds, endedPoll.end);
    }
  }

  private HeartbeatLease currentLease() {
    String upToVersion =
        time.hasReached(pollExpires) ? HeartbeatLease.NO_VERSION : coverage.upToVersion();
    Instant pollStart = endedPoll == null ? LastPoll.NO_POLL_YET : endedPoll.start;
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
    // Any 404 counts as a missing Lease, even one that came from a proxy. If the Lease does exist,
    // creating it fails, and it is read again.
    if (!exists && response.status() != 404) {
      onFailure(response);
      return;
    }
    leaseState = exists ? LeaseState.PRESENT : LeaseState.ABSENT;
    leaseVersion = version;
    // If the Lease has no last contact, use the current time. If the time were left unknown, the
    // first successful poll would look like the end of an outage.
    leaseContact = BackendContact.read(lease, /* otherwise= */ time.wall());
    leaseUnchecked = LastPoll.read(lease).map(LastPoll::unchecked).orElse(leaseUnchecked);
    scheduleNextRequest();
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
    scheduleNextRequest();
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
    bringWriteForward(URGENT_DELAY);
  }
}
