package io.github.csihealth.operator.internal.replace;

import io.github.csihealth.operator.internal.replace.ObservedRecords.Entry;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What the watches have shown about the unfinished replacements of one PVC. It may be outdated, so
 * it only says which PVs to read, when their records appeared, and since when they have had {@code
 * Retain}.
 *
 * @param entries the PVs that were seen with a record about the PVC
 * @param volumeOfDeletedClaim the PV of the PVC, if the PVC is Terminating. The watch of PVs may
 *     not have shown its record yet
 * @param settleTime the view's settle time, which limits the {@link RetainHold}
 */
public record ViewOfClaim(
    List<Entry> entries, Optional<String> volumeOfDeletedClaim, Duration settleTime) {

  /** The names of the PVs that may have a record about the PVC. */
  Set<String> volumeNames() {
    var names = new LinkedHashSet<String>();
    entries.forEach(entry -> names.add(entry.volume().name()));
    volumeOfDeletedClaim.ifPresent(names::add);
    return names;
  }

  /** The PVs with a record, as they were last seen. */
  List<OldVolume> volumes() {
    return entries.stream().map(Entry::volume).toList();
  }

  Optional<Entry> entryOf(OldVolume volume) {
    return entries.stream()
        .filter(entry -> entry.volume().name().equals(volume.name()))
        .findFirst();
  }
}
