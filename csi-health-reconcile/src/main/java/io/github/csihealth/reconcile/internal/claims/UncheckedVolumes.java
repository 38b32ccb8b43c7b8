package io.github.csihealth.reconcile.internal.claims;

import static java.util.stream.Collectors.joining;

import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableMap;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The monitored volumes that polls have failed to check, and since when. In an outage the calls for
 * most volumes may fail, and then their PVCs show nothing. Each leader resumes this list from the
 * heartbeat Lease.
 *
 * @param gapsById the latest gap of each volume, by the {@link #id} of its PVC
 */
public record UncheckedVolumes(Map<String, Gap> gapsById) {
  static final UncheckedVolumes NONE = new UncheckedVolumes(Map.of());

  private static final int MAX_ENTRIES = 32;
  private static final Duration RETENTION = Duration.ofHours(1);

  /** One stored gap: the PVC's ID, and the start and end in seconds since the epoch. */
  private static final Pattern ENTRY = Pattern.compile("([0-9a-f]{8}):(\\d{1,12})-(\\d{1,12})?");

  /**
   * A period without a successful check of a volume.
   *
   * @param end {@link Instant#MAX} while the gap lasts
   */
  public record Gap(Instant start, Instant end) {
    public boolean isOpen() {
      return end.equals(Instant.MAX);
    }
  }

  static String id(String uid) {
    return HexFormat.of().toHexDigits((int) HeartbeatLease.hash(uid));
  }

  /** Parses the output of {@link #toText()}; empty if the text is damaged. */
  static Optional<UncheckedVolumes> parse(String text) {
    var gaps = new HashMap<String, Gap>();
    for (String word : Splitter.on(' ').omitEmptyStrings().limit(MAX_ENTRIES).split(text)) {
      Matcher entry = ENTRY.matcher(word);
      if (!entry.matches()) {
        return Optional.empty();
      }
      Instant end = entry.group(3) == null ? Instant.MAX : time(entry.group(3));
      gaps.put(entry.group(1), new Gap(time(entry.group(2)), end));
    }
    return Optional.of(new UncheckedVolumes(Map.copyOf(gaps)));
  }

  private static Instant time(String seconds) {
    return Instant.ofEpochSecond(Long.parseLong(seconds));
  }

  /**
   * Returns the list after a poll that ended at {@code now}, and did not check the volumes with
   * these IDs.
   */
  UncheckedVolumes afterPoll(Set<String> unchecked, Instant now) {
    var gaps = new HashMap<>(gapsById);
    gaps.replaceAll(
        (id, gap) -> gap.isOpen() && !unchecked.contains(id) ? new Gap(gap.start, now) : gap);
    for (String id : unchecked) {
      gaps.merge(id, new Gap(now, Instant.MAX), (old, next) -> old.isOpen() ? old : next);
    }
    // The oldest open gaps stay, because a dropped one would come back with a later start.
    Comparator<Gap> order = Comparator.comparing(Gap::end).reversed().thenComparing(Gap::start);
    return new UncheckedVolumes(
        ImmutableMap.copyOf(
            gaps.entrySet().stream()
                .filter(entry -> entry.getValue().end.isAfter(now.minus(RETENTION)))
                .sorted(
                    Map.Entry.<String, Gap>comparingByValue(order).thenComparing(Map.Entry::getKey))
                .limit(MAX_ENTRIES)
                .toList()));
  }

  /** The latest gap of the PVC with this UID, if it is listed. */
  public Optional<Gap> of(String uid) {
    return gapsById.isEmpty() ? Optional.empty() : Optional.ofNullable(gapsById.get(id(uid)));
  }

  /** Whether every open gap is listed. */
  public boolean isComplete() {
    return gapsById.values().stream().filter(Gap::isOpen).count() < MAX_ENTRIES;
  }

  String toText() {
    return gapsById.entrySet().stream()
        .map(entry -> entry.getKey() + ":" + toText(entry.getValue()))
        .collect(joining(" "));
  }

  private static String toText(Gap gap) {
    return gap.start.getEpochSecond() + "-" + (gap.isOpen() ? "" : gap.end.getEpochSecond());
  }
}
