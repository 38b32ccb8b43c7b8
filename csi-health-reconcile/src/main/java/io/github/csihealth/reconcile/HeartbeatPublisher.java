package io.github.csihealth.reconcile;

import com.google.common.base.Strings;
import com.google.common.collect.Comparators;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link Heartbeat} Lease up to date. It needs only the verbs of leader election: get,
 * create and update.
 */
final class HeartbeatPublisher implements RequestQueue.Task {
  private static final Duration RENEWAL = Heartbeat.DURATION.dividedBy(3);

  /** The time between two writes if the heartbeat can vouch for more PVCs. */
  private static final Duration EXTENSION = Duration.ofSeconds(5);

  /** The same if it must stop vouching for one. */
  private static final Duration WITHDRAWAL = Duration.ofSeconds(1);

  private final String namespace;
  private final String driver;
  private final String name;
  private final Duration maxPollAge;
  private final RequestQueue queue;
  private final Timeline time;
  private final ControllerLog log;

  private final Map<String, List<Boolean>> halvesByUid = new HashMap<>();
  private final int[] claimsPerBit = new int[Heartbeat.FILTER_BITS];
  private final BitSet exceptions = new BitSet();
  private String upToVersion = "";
  private Instant pollExpires = Instant.MIN;

  /** Of the Lease: null if it has to be read, empty if there is none. */
  private @Nullable String resourceVersion;

  private Instant sentAt = Instant.MIN;
  private Duration interval = RENEWAL;
  private Instant retryAt = Instant.MIN;
  private int failures;

  HeartbeatPublisher(
      String namespace,
      String driver,
      String shard,
      Duration pollInterval,
      RequestQueue queue,
      Timeline time,
      ControllerLog log) {
    this.namespace = namespace;
    this.driver = driver;
    this.queue = queue;
    this.time = time;
    this.log = log;
    name = Heartbeat.leaseName(driver, shard);
    maxPollAge = pollInterval.multipliedBy(2).plusMinutes(1);
    sendWithin(RENEWAL);
  }

  void polled(Collection<TrackedClaim> claims, Collection<TrackedClaim> changed) {
    if (time.hasReached(pollExpires)) {
      sendWithin(WITHDRAWAL);
    }
    pollExpires = time.after(maxPollAge);
    upToVersion = ""; // Versions go back when a cluster is restored from a backup.
    claims.forEach(this::raiseVersion);
    changed.forEach(this::update);
  }

  Optional<ControllerRequest> withdrawal() {
    pollExpires = Instant.MIN;
    return Strings.isNullOrEmpty(resourceVersion) ? Optional.empty() : nextRequest();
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
    List<Boolean> halves = exceptedAs(claim);
    List<Boolean> before = halvesByUid.getOrDefault(claim.uid(), List.of());
    if (!halves.equals(before)) {
      halvesByUid.compute(claim.uid(), (uid, old) -> halves.isEmpty() ? null : halves);
      halves.forEach(
          isHealthy -> Heartbeat.filterBits(claim.uid(), isHealthy).forEach(bit -> count(bit, 1)));
      before.forEach(
          isHealthy -> Heartbeat.filterBits(claim.uid(), isHealthy).forEach(bit -> count(bit, -1)));
    }
  }

  private void count(int bit, int change) {
    claimsPerBit[bit] += change;
    if (exceptions.get(bit) != (claimsPerBit[bit] > 0)) {
      exceptions.flip(bit);
      sendWithin(change > 0 ? WITHDRAWAL : EXTENSION);
    }
  }

  /** The halves of the filter that must hold the PVC: true for that of healthy PVCs. */
  private static List<Boolean> exceptedAs(TrackedClaim claim) {
    return switch (claim.binding()) {
      case MONITORED, BROKEN ->
          claim.isCurrent() || !claim.observed().isBound()
              ? List.of()
              : List.of(claim.observed().health().isHealthy());
      case UNOBSERVED -> List.of(true, false);
      case FOREIGN, GONE -> List.of();
    };
  }

  private void sendWithin(Duration limit) {
    interval = Comparators.min(interval, limit);
    queue.schedule(this, Priority.ROUTINE, Comparators.max(sentAt.plus(interval), retryAt));
  }

  @Override
  public Optional<ControllerRequest> nextRequest() {
    String leases = "/apis/coordination.k8s.io/v1/namespaces/" + namespace + "/leases";
    if (resourceVersion == null) {
      return Optional.of(new ControllerRequest("GET", leases + "/" + name, "", this::completed));
    }
    sentAt = time.now();
    interval = RENEWAL;
    String lease =
        new Heartbeat(
                namespace,
                driver,
                time.wall(),
                time.hasReached(pollExpires) ? "" : upToVersion,
                exceptions)
            .toLease(name, resourceVersion);
    return Optional.of(
        resourceVersion.isEmpty()
            ? new ControllerRequest("POST", leases, lease, this::completed)
            : new ControllerRequest("PUT", leases + "/" + name, lease, this::completed));
  }

  private void completed(ApiAnswer response) {
    boolean wasRead = resourceVersion == null;
    String version =
        response.isSuccess() ? response.json().at("/metadata/resourceVersion").asText() : "";
    if (!version.isEmpty() || (wasRead && response.status() == 404)) {
      resourceVersion = version;
      failures = wasRead ? failures : 0;
      sendWithin(RENEWAL);
      return;
    }
    log.warnThrottled(
        "heartbeat",
        "cannot publish the heartbeat Lease %s/%s, so readers cannot tell that health is fresh: %s"
            .formatted(namespace, name, response.problem("get, create and update on leases")));
    resourceVersion = null;
    retryAt = time.afterJittered(Backoff.after(failures++, response.retryAfter()), name);
    sendWithin(WITHDRAWAL);
  }
}
