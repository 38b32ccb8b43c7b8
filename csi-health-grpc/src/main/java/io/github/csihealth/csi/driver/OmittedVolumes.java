package io.github.csihealth.csi.driver;

import com.google.common.collect.Ordering;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.csi.internal.causes.Causes;
import io.grpc.Context;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Looks up some of the created volumes that a scan omits, because only a lookup proves a deletion.
 * The volumes take turns from scan to scan, and the results go to {@link LatestLookups}.
 *
 * <p>Instances are thread-safe.
 */
final class OmittedVolumes {
  private static final int MAX_LOOKUPS = 50;
  private static final int MAX_CONCURRENT_LOOKUPS = 4;

  /** The turn of a volume that has had none. */
  private static final long NEVER = 0;

  private final SourceCalls<?> volumes;
  private final LatestLookups lookups;
  private final SourceThreads threads;

  /** The number of each volume's last turn. */
  @GuardedBy("this")
  private final Map<String, Long> turns = new HashMap<>();

  @GuardedBy("this")
  private long lastTurn = NEVER;

  /**
   * Creates the lookups for one list source.
   *
   * @param volumes the calls of the source for one volume, which record their results in {@code
   *     lookups}
   */
  OmittedVolumes(SourceCalls<?> volumes, LatestLookups lookups, SourceThreads threads) {
    this.volumes = volumes;
    this.lookups = lookups;
    this.threads = threads;
  }

  /**
   * Starts the lookups for a scan. The future never fails, and completes when they have ended or
   * the time is up. A lookup that is still running then serves the next list.
   *
   * @param list the request that has started the scan, whose secrets the lookups get
   * @param context the gRPC context of that request
   */
  CompletableFuture<Scan> lookUp(Scan scan, HealthRequest list, Context context, Duration time) {
    lookups.recordScan(scan);
    var round = new Round(choose(scan), list.secrets(), context);
    if (!round.waiting.isEmpty()) {
      threads.failAfter(round.ended, time);
    }
    for (int i = 0; i < MAX_CONCURRENT_LOOKUPS; i++) {
      round.startNext();
    }
    return round.ended.handle((result, timeout) -> scan);
  }

  /**
   * Returns the volumes whose turn it is. Suspects alternate with the others, so that neither can
   * keep the other kind waiting.
   */
  private synchronized Queue<String> choose(Scan scan) {
    turns.keySet().retainAll(scan.created());
    var suspects = new ArrayList<String>();
    var others = new ArrayList<String>();
    for (String volumeId : scan.created()) {
      if (lookups.needsLookup(volumeId, scan)) {
        (lookups.isSuspect(volumeId) ? suspects : others).add(volumeId);
      }
    }
    var byTurn = Ordering.from(Comparator.comparingLong(this::turnOf));
    List<String> nextOthers = byTurn.leastOf(others, MAX_LOOKUPS);
    List<String> nextSuspects = byTurn.leastOf(suspects, MAX_LOOKUPS);
    var chosen = new ArrayList<String>();
    for (int i = 0; i < MAX_LOOKUPS; i++) {
      if (i < nextOthers.size()) {
        chosen.add(nextOthers.get(i));
      }
      if (i < nextSuspects.size()) {
        chosen.add(nextSuspects.get(i));
      }
    }
    return new ConcurrentLinkedQueue<>(chosen.subList(0, Math.min(MAX_LOOKUPS, chosen.size())));
  }

  private synchronized long turnOf(String volumeId) {
    return turns.getOrDefault(volumeId, NEVER);
  }

  private synchronized void recordTurn(String volumeId) {
    lastTurn++;
    turns.put(volumeId, lastTurn);
  }

  /** The lookups for one scan. Each that ends starts the next, so no thread waits for them. */
  private final class Round {
    private final Queue<String> waiting;
    private final Map<String, String> secrets;
    private final Context context;
    private final AtomicInteger activeChains = new AtomicInteger(MAX_CONCURRENT_LOOKUPS);
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    Round(Queue<String> waiting, Map<String, String> secrets, Context context) {
      this.waiting = waiting;
      this.secrets = secrets;
      this.context = context;
    }

    void startNext() {
      String volumeId = ended.isDone() ? null : waiting.poll();
      if (volumeId != null) {
        context.run(() -> start(volumeId));
      } else if (activeChains.decrementAndGet() == 0) {
        ended.complete(true);
      }
    }

    private void start(String volumeId) {
      recordTurn(volumeId);
      lookups.recordStart(volumeId);
      var _ =
          volumes
              .call(HealthRequest.ofVolumeId(volumeId, secrets))
              .whenComplete((result, error) -> {
                if (error == null) {
                  lookups.recordSuccess(volumeId);
                } else {
                  fail(volumeId, Causes.statusOf(error).getCode());
                }
                startNext();
              });
    }

    private void fail(String volumeId, Status.Code code) {
      lookups.recordFailure(volumeId);
      // More lookups would add to an overload, or could lock an account.
      if (code == Status.Code.RESOURCE_EXHAUSTED || code == Status.Code.UNAUTHENTICATED) {
        waiting.clear();
      }
    }
  }
}
