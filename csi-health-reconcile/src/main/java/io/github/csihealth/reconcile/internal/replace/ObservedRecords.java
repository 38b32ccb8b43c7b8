package io.github.csihealth.reconcile.internal.replace;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.internal.replace.OldVolume.Stage;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The PVs with the record of an unfinished replacement, as a watch has shown them. */
public final class ObservedRecords {
  /** How long a deleted PV is remembered, so that its loss is reported. */
  private static final Duration MEMORY = Duration.ofHours(1);

  /**
   * The last version of a PV, and its history.
   *
   * @param firstSeen when the watch first showed the PV with a record
   * @param lastUndone when the watch last replaced a version whose {@code Retain} had been undone;
   *     {@link Instant#MIN} if never
   */
  public record Entry(OldVolume volume, Instant firstSeen, Instant lastUndone) {}

  private final Map<String, Entry> entriesByVolume = new TreeMap<>();
  private final Map<String, Instant> deletionsByVolume = new TreeMap<>();

  public void observe(JsonNode json, Instant now) {
    var volume = new OldVolume(json);
    deletionsByVolume.remove(volume.name());
    Entry last = entriesByVolume.remove(volume.name());
    if (volume.stage() == Stage.NONE) {
      return;
    }
    var copy = new OldVolume(json.deepCopy());
    if (last == null) {
      entriesByVolume.put(volume.name(), new Entry(copy, now, Instant.MIN));
    } else {
      Instant lastUndone = last.volume.isKept() ? last.lastUndone : now;
      entriesByVolume.put(volume.name(), new Entry(copy, last.firstSeen, lastUndone));
    }
  }

  public void volumeDeleted(String name, Instant now) {
    forgetOldDeletions(now);
    if (entriesByVolume.containsKey(name)) {
      deletionsByVolume.put(name, now);
    }
  }

  /** Whether a replacement has deleted the PVC of this PV, or is about to. */
  public boolean isBeingReplaced(String name) {
    Entry entry = entriesByVolume.get(name);
    return entry != null && entry.volume.isInProgress();
  }

  /** Returns what is known about the replacements of a PVC, including recently deleted PVs. */
  public List<Entry> of(String namespace, String claimName, Instant now) {
    forgetOldDeletions(now);
    return entriesByVolume.values().stream()
        .filter(entry -> entry.volume.isAbout(namespace, claimName))
        .toList();
  }

  private void forgetOldDeletions(Instant now) {
    for (String name : List.copyOf(deletionsByVolume.keySet())) {
      if (now.minus(MEMORY).isAfter(deletionsByVolume.getOrDefault(name, now))) {
        deletionsByVolume.remove(name);
        entriesByVolume.remove(name);
      }
    }
  }
}
