package io.github.csihealth.csi.driver;

import com.google.common.base.Ticker;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Lists;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells a deleted volume from a backend that looks empty, as it does with the credentials of the
 * wrong account. A volume is deleted if two lookups miss it, and another volume is found between
 * them. An outage that begins or ends at any point of that sequence breaks it.
 *
 * <p>This class only keeps the evidence. {@link VolumeLookups} makes the calls.
 *
 * <p>Instances are thread-safe.
 */
final class DeletionProof {
  private static final int MAX_VOLUMES = 100_000;

  /** How many other volumes are sampled, in addition to the one that was found last. */
  private static final int SAMPLE_SIZE = 3;

  /** For how long a backend that looked empty gets no further sample, which would add load. */
  private static final Duration EMPTY_TIME = Duration.ofSeconds(10);

  private final Ticker ticker;
  private final ProblemLog log = new ProblemLog("createdVolumes");

  /** Has a fixed seed, so that equal histories cause equal lookups. */
  private final Random random = new Random(0);

  /** Numbers the starts of lookups and the misses, which a clock could not always put in order. */
  @GuardedBy("this")
  private long lastStep;

  /** The step of the first miss of each volume that has not been found since. */
  @GuardedBy("this")
  private final Map<String, Long> firstMisses =
      CacheBuilder.newBuilder().maximumSize(MAX_VOLUMES).<String, Long>build().asMap();

  /** The latest step at which a lookup began that has found its volume. */
  @GuardedBy("this")
  private long lastFindStep;

  @GuardedBy("this")
  private @Nullable String lastFound;

  @GuardedBy("this")
  private Set<String> foundByLastScan = Set.of();

  /** When the backend last looked empty; null if a volume has been found since. */
  @GuardedBy("this")
  private @Nullable Long emptyNanos;

  DeletionProof(Ticker ticker) {
    this.ticker = ticker;
  }

  /** Returns the step for {@link #recordFound}. Call it before the lookup begins. */
  synchronized long nextStep() {
    return ++lastStep;
  }

  synchronized void recordFound(String volumeId, long startStep) {
    firstMisses.remove(volumeId);
    lastFindStep = Math.max(lastFindStep, startStep);
    lastFound = volumeId;
    endEmptiness();
  }

  synchronized void recordMiss(String volumeId) {
    firstMisses.putIfAbsent(volumeId, nextStep());
  }

  /** Discards the misses of the volumes that a scan has found, or that are no longer created. */
  synchronized void recordScan(Scan scan) {
    Set<String> found = scan.foundVolumes();
    firstMisses.keySet().removeIf(id -> found.contains(id) || !scan.created().contains(id));
    foundByLastScan = found;
    if (!found.isEmpty()) {
      endEmptiness();
    }
  }

  @GuardedBy("this")
  private void endEmptiness() {
    emptyNanos = null;
    log.clear(ProblemLog.NO_VOLUME);
  }

  /** Records that no sampled volume was found. No miss so far then counts as evidence. */
  synchronized void recordEmptyBackend() {
    firstMisses.clear();
    emptyNanos = ticker.read();
    log.report(
        ProblemLog.NO_VOLUME,
        /* key= */ "empty",
        "several created volumes are missing on the backend, and no other is found, so their health is unknown. Check that the driver uses the account and the region in which it has created them");
  }

  /** Discards a miss that no other volume has backed up, because an outage may have caused it. */
  synchronized void discardMiss(String volumeId) {
    firstMisses.remove(volumeId);
  }

  synchronized boolean isMissing(String volumeId) {
    return firstMisses.containsKey(volumeId);
  }

  /** Returns whether a lookup that begins now proves the deletion, if it misses the volume. */
  synchronized boolean isProvable(String volumeId) {
    Long firstMiss = firstMisses.get(volumeId);
    return firstMiss != null && firstMiss < lastFindStep;
  }

  /** Returns whether a missing volume's proof needs a sample of other volumes, and may have one. */
  synchronized boolean needsSample(String volumeId) {
    boolean looksEmpty = emptyNanos != null && ticker.read() - emptyNanos < EMPTY_TIME.toNanos();
    return isMissing(volumeId) && !isProvable(volumeId) && !looksEmpty;
  }

  /**
   * Returns a few volumes that are likely to exist. The one that was found last comes first, but
   * only once, because its lookups may have begun to fail. The others come from different parts of
   * the record, because the volumes of one pool are often neighbors.
   */
  synchronized Set<String> takeSample(Set<String> created) {
    var sample = new LinkedHashSet<String>();
    if (lastFound != null && created.contains(lastFound) && !isMissing(lastFound)) {
      sample.add(lastFound);
    }
    lastFound = null;
    List<String> others = created.stream().filter(id -> !isMissing(id)).toList();
    var scanned = new ArrayList<>(others);
    scanned.retainAll(foundByLastScan);
    List<String> candidates = scanned.isEmpty() ? others : scanned;
    int partSize = Math.max(1, Math.ceilDiv(candidates.size(), SAMPLE_SIZE));
    for (List<String> part : Lists.partition(candidates, partSize)) {
      sample.add(part.get(random.nextInt(part.size())));
    }
    return sample;
  }
}
