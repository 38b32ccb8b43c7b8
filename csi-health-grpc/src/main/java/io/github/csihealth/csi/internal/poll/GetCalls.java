package io.github.csihealth.csi.internal.poll;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the per-volume calls of one poll, such as {@code ControllerGetVolumeHealth}. {@link
 * PollOrder} sorts the volumes into groups and decides their order. This class limits the
 * concurrency and the rate of the calls.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>The <i>budget</i> of a {@link VolumeGroup} limits its failed calls. Once a run of failures
 *       has used it up, the group's remaining volumes are skipped in this poll.
 *   <li>A <i>first call</i> is a call for a volume that no poll has called yet.
 *   <li>The <i>spread</i> is the time over which the calls of the poll are evenly distributed.
 *   <li>A <i>retry</i> is a call for a volume whose previous call, in an earlier poll, had failed.
 *       A <i>throttled retry</i> is a retry that the driver throttles.
 *   <li>A volume that is <i>backing off</i> gets no call in this poll, because its last calls
 *       failed.
 * </ul>
 *
 * <p>The polling thread starts all calls and handles all responses. gRPC's threads only add calls
 * to {@link #ended}. Each call ends or is cancelled within the poll, so no response arrives late.
 *
 * @param <V> what a call is about: a volume handle, or on a node, a volume at one of the paths
 *     where it is published. Several of the latter can have the same volume ID
 */
public final class GetCalls<V> {

  private record Call<V>(
      VolumeGroup<V> group,
      V volume,
      boolean isRetry,
      Map<String, String> secrets,
      ListenableFuture<Optional<VolumeHealth>> response) {}

  private final VolumeRpc<V> rpc;
  private final Options options;
  private final PollOrder<V> order;
  private final Problems problems;
  private final BiConsumer<V, VolumeHealthReport> onReport;
  private final Consumer<V> onFailure;
  private final GetResults<V> results = new GetResults<>();

  /** The calls that have started and are not yet handled, by volume ID. */
  private final Map<String, Call<V>> running = new LinkedHashMap<>();

  /** The calls that have ended, and wait to be handled. */
  private final BlockingQueue<Call<V>> ended;

  /**
   * The IDs of the volumes whose call got no response. The driver may still be working on those
   * calls.
   */
  private final Set<String> unanswered = new HashSet<>();

  /**
   * The earliest time at which the next call may start. Pauses are added to this time, not to the
   * current one, so a poll that has fallen behind catches up.
   */
  private Deadline nextStart;

  /** How much each throttled retry delays the next call. */
  private Duration pauseAfterThrottling = Duration.ZERO;

  public GetCalls(
      VolumeRpc<V> rpc,
      Options options,
      PollOrder<V> order,
      Problems problems,
      BiConsumer<V, VolumeHealthReport> onReport,
      Consumer<V> onFailure) {
    this.rpc = rpc;
    this.options = options;
    this.order = order;
    this.problems = problems;
    this.onReport = onReport;
    this.onFailure = onFailure;
    ended = options.time().newQueue();
    nextStart = options.time().now();
  }

  /**
   * Calls the driver for these volumes, and blocks until all calls have ended. Each volume that is
   * skipped is added to the poll's problems. Call this method only once.
   *
   * @param spread the time over which the calls are spread
   * @param firstCallsIgnoreBudget whether a group {@linkplain #mayExceedBudget may exceed its
   *     budget} to make its first calls. A driver that runs on each node may own only ten volumes
   *     among thousands, and without a list, only these calls can find them
   */
  public GetResults<V> callAll(
      Collection<V> volumes, Duration spread, boolean firstCallsIgnoreBudget) {
    List<VolumeGroup<V>> groups = order.beginPoll(volumes);
    // The pauses after all throttled retries that a poll allows add up to one more spread, so a
    // throttled poll takes about twice as long.
    pauseAfterThrottling = spread.dividedBy(VolumeGroup.MAX_THROTTLED_RETRIES);
    int plannedCalls = volumes.size() - order.backingOff().size();
    Duration pauseBetweenCalls = spread.dividedBy(Math.max(1, plannedCalls));
    try {
      runCalls(groups, pauseBetweenCalls, firstCallsIgnoreBudget);
      skipRemaining(groups);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      reportInterrupted(groups);
    } finally {
      running.values().forEach(call -> call.response.cancel(/* mayInterruptIfRunning= */ true));
    }
    reportSkipped(order.backingOff(), "its last calls failed");
    return results;
  }

  /** Starts calls and handles their responses, until no call is running and none may start. */
  private void runCalls(
      List<VolumeGroup<V>> groups, Duration pauseBetweenCalls, boolean firstCallsIgnoreBudget)
      throws InterruptedException {
    while (true) {
      VolumeGroup<V> group = firstCallableGroup(groups, firstCallsIgnoreBudget);
      if (group == null) {
        if (running.isEmpty()) {
          return;
        }
        // No call may start now, but that can change when a running call ends.
        handleEnded(ended.take());
        continue;
      }
      // Wait until the next call is due. A call that ends sooner may change which group is next.
      Call<V> endedSooner = ended.poll(nextStart.timeRemaining(NANOSECONDS), NANOSECONDS);
      if (endedSooner != null) {
        handleEnded(endedSooner);
      } else {
        delayNextStart(pauseBetweenCalls);
        startCall(group);
      }
    }
  }

  private void delayNextStart(Duration pause) {
    nextStart = nextStart.offset(pause.toNanos(), NANOSECONDS);
  }

  /** Returns the first group that may start a call now, or null if none may. */
  private @Nullable VolumeGroup<V> firstCallableGroup(
      List<VolumeGroup<V>> groups, boolean firstCallsIgnoreBudget) {
    if (running.size() >= options.maxCalls()) {
      return null;
    }
    for (VolumeGroup<V> group : groups) {
      if (!group.hasWaiting(this::isFree)) {
        continue;
      }
      if (group.hasBudget() || (firstCallsIgnoreBudget && mayExceedBudget(group))) {
        return group;
      }
    }
    return null;
  }

  /**
   * Returns whether a group without budget may start another call. It may while a first call heads
   * its queue, provided that the poll can afford the extra calls.
   *
   * <p>Limit: the permission is for the group, so the extra call is not always a first call. On a
   * node, the head of the queue may be blocked by a call for another path of the same volume, and
   * the group then calls its next {@linkplain #isFree free} volume.
   */
  private boolean mayExceedBudget(VolumeGroup<V> group) {
    if (!results.hasReports()) {
      return false; // Only a successful call rules out a total outage.
    }
    if (results.hasTimedOutOrThrottled()) {
      return false; // The extra calls would take too long, or use up a quota.
    }
    return order.wasNeverCalled(group.firstWaiting());
  }

  /**
   * Returns whether the driver has no call in progress for this volume's ID. CSI allows only one
   * concurrent call per volume, even if it is published at several paths.
   */
  private boolean isFree(V volume) {
    return !running.containsKey(id(volume)) && !unanswered.contains(id(volume));
  }

  /** Starts the call for the group's first free volume, unless looking up its secrets fails. */
  private void startCall(VolumeGroup<V> group) {
    V volume = group.takeFirstWaiting(this::isFree);
    Map<String, String> secrets;
    try {
      secrets = Map.copyOf(rpc.secrets().apply(volume));
    } catch (RuntimeException e) {
      problems.add("the secrets", e, id(volume));
      onFailure.accept(volume);
      return;
    }
    problems.addSecretsToRedact(secrets);
    group.recordStart(); // Charges the call to the group's budget.
    boolean isRetry = order.hasLastCallFailed(volume);
    var response = rpc.sender().send(volume, secrets, options.deadline());
    var call = new Call<>(group, volume, isRetry, secrets, response);
    running.put(id(volume), call);
    response.addListener(() -> ended.add(call), MoreExecutors.directExecutor());
  }

  private void handleEnded(Call<V> call) {
    String id = id(call.volume);
    running.remove(id);
    Optional<VolumeHealth> health;
    try {
      health = Futures.getDone(call.response);
    } catch (ExecutionException e) {
      Status status = Causes.statusOf(e);
      problems.add(rpc.name(), status, id);
      handleFailure(call, Failure.of(status));
      return;
    }
    if (health.isEmpty()) {
      problems.add(rpc.name(), "the response contains no health", id);
      handleFailure(call, Failure.OTHER);
    } else if (!health.orElseThrow().getVolumeId().equals(id)) {
      problems.add(rpc.name(), "the response names no volume or another one", id);
      handleFailure(call, Failure.OTHER);
    } else {
      handleSuccess(call, health.orElseThrow());
    }
  }

  private void handleSuccess(Call<V> call, VolumeHealth health) {
    call.group.recordResponse(); // Restores the group's budget.
    order.recordSuccess(call.volume);
    // The driver's text may quote the secrets that the call sent.
    VolumeHealth redacted = new RedactedHealth(call.secrets).redact(health);
    VolumeHealthReport report = HealthMapping.toReport(redacted);
    results.recordReport(call.volume, report);
    onReport.accept(call.volume, report);
  }

  private void handleFailure(Call<V> call, Failure failure) {
    onFailure.accept(call.volume);
    order.recordFailure(call.volume, failure);
    results.recordFailure(call.volume, failure, call.isRetry);
    limitRemainingCalls(call, failure);
  }

  /** Protects the driver for the rest of this poll, after a call has failed in this way. */
  private void limitRemainingCalls(Call<V> call, Failure failure) {
    call.group.recordFailure(failure, options.maxCalls());
    // Block the volume's ID, because the driver may still be working on a call that timed out. The
    // same goes for UNAVAILABLE, which gRPC also reports if the connection breaks during the call.
    if (failure == Failure.TIMED_OUT || failure == Failure.UNAVAILABLE) {
      unanswered.add(id(call.volume));
    }
    // Slow down only for a throttled retry. A volume's first throttled call does not prove a quota
    // for the whole driver, because only one of several storage arrays may be throttling.
    if (failure == Failure.THROTTLED && call.isRetry) {
      call.group.recordThrottledRetry();
      delayNextStart(pauseAfterThrottling); // The driver's rate limiter refills meanwhile.
    }
  }

  /** Records why the volumes that are still waiting get no call in this poll. */
  private void skipRemaining(List<VolumeGroup<V>> groups) {
    // If every call returned UNIMPLEMENTED, the calls for the skipped volumes would too.
    boolean isRpcUnimplemented = results.areAllUnimplemented();
    for (VolumeGroup<V> group : groups) {
      Collection<V> remaining = group.waitingVolumes();
      if (group.hasBudget()) {
        // The budget did not stop these volumes, so they are not free: on a node, a call for the
        // same volume at another path went unanswered.
        reportSkipped(remaining, "the driver does not respond");
      } else {
        reportSkipped(remaining, "too many calls have failed");
        if (isRpcUnimplemented) {
          results.assumeUnimplemented(remaining);
        }
      }
    }
  }

  private void reportInterrupted(List<VolumeGroup<V>> groups) {
    var unfinished = new ArrayList<V>();
    running.values().forEach(call -> unfinished.add(call.volume));
    groups.forEach(group -> unfinished.addAll(group.waitingVolumes()));
    reportSkipped(unfinished, "the poll was interrupted");
  }

  private void reportSkipped(Collection<V> volumes, String why) {
    volumes.forEach(volume -> problems.add("no report", why, id(volume)));
  }

  private String id(V volume) {
    return rpc.volumeId().apply(volume);
  }
}
