package io.github.csihealth.operator.internal.replace;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.internal.replace.OldVolume.Stage;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The PVs with the record of an unfinished replacement, as a watch has shown them. */
public final class ObservedRecords {
  /** How long a deleted PV is remembered, so that its loss is reported. */
  private static final Duration DELETED_VOLUME_TTL = Duration.ofHours(1);

  /**
   * The last version of a PV, and its history.
   *
   * @param firstSeen when the watch first showed the PV with a record
   * @param retainRestoredAt when the watch last showed that {@code Retain} was back, after a
   *     version without it; empty if that never happened
   */
  public record Entry(OldVolume volume, Instant firstSeen, Optional<Instant> retainRestoredAt) {}

  private final Map<String, Entry> entriesByVolume = new TreeMap<>();
  private final Map<String, Instant> deletionsByVolume = new TreeMap<>();

  /** Notes a new version of a PV. A PV without a record is forgotten. */
  public void observe(JsonNode json, Instant now) {
    var volume = new OldVolume(json);
    deletionsByVolume.remove(volume.name());
    Entry last = entriesByVolume.remove(volume.name());
    if (volume.stage() == Stage.NONE) {
      return;
    }
    var copy = new OldVolume(json.deepCopy());
    if (last == null) {
      entriesByVolume.put(volume.name(), new Entry(copy, now, Optional.empty()));
    } else {
      boolean isRetainRestored = !last.volume.isRetained() && copy.isRetained();
      Optional<Instant> restoredAt = isRetainRestored ? Optional.of(now) : last.retainRestoredAt;
      entriesByVolume.put(volume.name(), new Entry(copy, last.firstSeen, restoredAt));
    }
  }

  /** Notes that a PV was deleted. Its entry stays for {@link #DELETED_VOLUME_TTL}. */
  public void volumeDeleted(String name, Instant now) {
    forgetOldDeletions(now);
    if (entriesByVolume.containsKey(name)) {
      deletionsByVolume.put(name, now);
    }
  }

  /** Whether a replacement has deleted the PVC of this PV, or is about to. */
  public boolean isBeingReplaced(String name) {
    Entry entry = entriesByVolume.get(name);
    return entry != null && entry.volume.awaitsNewClaim();
  }

  /**
   * Returns what is known about the replacements of a PVC, including recently deleted PVs. First
   * forgets the PVs whose deletion is no longer recent.
   */
  public List<Entry> entriesOf(String namespace, String claimName, Instant now) {
    forgetOldDeletions(now);
    return entriesByVolume.values().stream()
        .filter(entry -> entry.volume.refersTo(namespace, claimName))
        .toList();
  }

  private void forgetOldDeletions(Instant now) {
    var deletions = deletionsByVolume.entrySet().iterator();
    while (deletions.hasNext()) {
      Map.Entry<String, Instant> deletion = deletions.next();
      if (now.minus(DELETED_VOLUME_TTL).isAfter(deletion.getValue())) {
        entriesByVolume.remove(deletion.getKey());
        deletions.remove();
      }
    }
  }
}
