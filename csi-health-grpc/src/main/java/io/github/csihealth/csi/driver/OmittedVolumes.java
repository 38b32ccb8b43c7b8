package io.github.csihealth.csi.driver;

import com.google.common.collect.Ordering;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.csi.internal.causes.Causes;
import io.grpc.Context;
import io.grpc.Status;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Looks up some of the created volumes that a scan omits, because only a lookup proves a deletion.
 * The volumes take turns from scan to scan, and the results go to {@link LatestLookups}.
 *
 * <p>Instances are thread-safe.
 */
final class OmittedVolumes {
  /** How many volumes get a turn for each scan, apart from those whose fault is checked again. */
  static final int MAX_LOOKUPS = 50;

  private static final int MAX_CONCURRENT_LOOKUPS = 4;

  /** The turn of a volume that has had none. */
  private static final long NEVER = 0;

  private final VolumeLookups volumes;
  private final LatestLookups lookups;

  /** The number of each volume's last turn. */
  @GuardedBy("this")
  private final Map<String, Long> turns = new HashMap<>();

  /** The volumes whose lookups for the latest scan have not begun. */
  @GuardedBy("this")
  private Queue<String> waitingForLatestScan = new ConcurrentLinkedQueue<>();

  /**
   * Creates the lookups for one list source.
   *
   * @param volumes the calls of the source for one volume, which record their results in {@code
   *     lookups}
   */
  OmittedVolumes(VolumeLookups volumes, LatestLookups lookups) {
    this.volumes = volumes;
    this.lookups = lookups;
  }

  /**
   * Starts the lookups for a scan, in place of those that still wait from the previous scan. A
   * lookup that ends after its list serves the next list.
   *
   * @param list the request that has started the scan, whose secrets the lookups get
   * @param context the gRPC context of that request
   * @param onEnd runs when the lookups have ended, whether or not they have succeeded
   */
  void lookUp(Scan scan, HealthRequest list, Context context, Runnable onEnd) {
    volumes.proof().recordScan(scan);
    lookups.recordScan(scan);
    var batch = new Batch(replaceWaiting(scan), list.secrets(), context, onEnd);
    for (int i = 0; i < MAX_CONCURRENT_LOOKUPS; i++) {
      batch.startNext();
    }
  }

  /**
   * Ends the waits from the previous scan, and returns the volumes whose turn it is. Those that
   * have waited longest alternate with the suspects, so that neither can keep the other kind
   * waiting.
   */
  private synchronized Queue<String> replaceWaiting(Scan scan) {
    turns.keySet().retainAll(scan.created());
    LatestLookups.Candidates candidates = lookups.candidates(scan);
    int limit = MAX_LOOKUPS + Math.min(MAX_LOOKUPS, candidates.faultsToCheckAgain());
    var byTurn = Ordering.from(Comparator.comparingLong(this::turnOf));
    List<String> longestWaiting = byTurn.leastOf(candidates.all(), limit);
    List<String> suspects = byTurn.leastOf(candidates.suspects(), limit);
    var chosen = new LinkedHashSet<String>();
    for (int i = 0; i < longestWaiting.size(); i++) {
      chosen.add(longestWaiting.get(i));
      if (i < suspects.size()) {
        chosen.add(suspects.get(i));
      }
    }
    waitingForLatestScan.clear();
    waitingForLatestScan = new ConcurrentLinkedQueue<>(chosen.stream().limit(limit).toList());
    return waitingForLatestScan;
  }

  private synchronized long turnOf(String volumeId) {
    return turns.getOrDefault(volumeId, NEVER);
  }

  private synchronized void recordTurn(String volumeId) {
    turns.put(volumeId, lookups.countTurn());
  }

  /** The lookups for one scan. Each that ends starts the next, so no thread waits for them. */
  private final class Batch {
    private final Queue<String> waiting;
    private final Map<String, String> secrets;
    private final Context context;
    private final Runnable onEnd;
    private final AtomicInteger activeChains = new AtomicInteger(MAX_CONCURRENT_LOOKUPS);

    Batch(Queue<String> waiting, Map<String, String> secrets, Context context, Runnable onEnd) {
      this.waiting = waiting;
      this.secrets = secrets;
      this.context = context;
      this.onEnd = onEnd;
    }

    void startNext() {
      String volumeId = waiting.poll();
      if (volumeId != null) {
        context.run(() -> start(volumeId));
      } else if (activeChains.decrementAndGet() == 0) {
        onEnd.run();
      }
    }

    private void start(String volumeId) {
      recordTurn(volumeId);
      var _ =
          volumes
              .forList(volumeId, secrets)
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
      switch (code) {
        // More lookups would add to an overload, take more threads, or could lock an account.
        case RESOURCE_EXHAUSTED, DEADLINE_EXCEEDED, UNAUTHENTICATED -> skipTheOthers();
        default -> {}
      }
    }

    /** The skipped turns still count, so that the results which they would replace grow old. */
    private void skipTheOthers() {
      while (waiting.poll() != null) {
        var _ = lookups.countTurn();
      }
    }
  }
}
