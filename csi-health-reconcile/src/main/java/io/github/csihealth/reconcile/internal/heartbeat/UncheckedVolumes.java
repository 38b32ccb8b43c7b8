package io.github.csihealth.reconcile.internal.heartbeat;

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
  public static final UncheckedVolumes NONE = new UncheckedVolumes(Map.of());

  /** Limits the size of the Lease. */
  private static final int MAX_ENTRIES = 32;

  /** How long a gap stays listed after it has ended. */
  private static final Duration RETENTION = Duration.ofHours(1);

  /**
   * One stored gap, such as {@code 0badcafe:1700000000-1700000060}. Times are in seconds since the
   * epoch, and an open gap has no end.
   */
  private static final Pattern ENTRY =
      Pattern.compile("(?<id>[0-9a-f]{8}):(?<start>\\d{1,12})-(?<end>\\d{1,12})?");

  /** The end of a gap that still lasts. It is after any real one. */
  private static final Instant OPEN_END = Instant.MAX;

  /**
   * The order in which gaps are kept if there are too many: open gaps first, then those that ended
   * last. Among open gaps the oldest stay, because a dropped one would come back with a later
   * start.
   */
  private static final Comparator<Gap> KEEP_ORDER =
      Comparator.comparing(Gap::end).reversed().thenComparing(Gap::start);

  /**
   * A period without a successful check of a volume.
   *
   * @param end {@link Instant#MAX} while the gap lasts
   */
  public record Gap(Instant start, Instant end) {
    public boolean isOpen() {
      return end.equals(OPEN_END);
    }
  }

  /** Returns the short ID under which a PVC is listed: 8 hex digits of the hash of its UID. */
  public static String id(String uid) {
    return HexFormat.of().toHexDigits((int) HeartbeatLease.hash(uid));
  }

  /** Parses the output of {@link #toText()}; empty if the text is damaged. */
  static Optional<UncheckedVolumes> parse(String text) {
    var gaps = new HashMap<String, Gap>();
    // Surplus entries stay part of the last word, which then counts as damaged.
    for (String word : Splitter.on(' ').omitEmptyStrings().limit(MAX_ENTRIES).split(text)) {
      Matcher entry = ENTRY.matcher(word);
      if (!entry.matches()) {
        return Optional.empty();
      }
      Instant end = entry.group("end") == null ? OPEN_END : time(entry.group("end"));
      gaps.put(entry.group("id"), new Gap(time(entry.group("start")), end));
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
  public UncheckedVolumes afterPoll(Set<String> unchecked, Instant now) {
    var gaps = new HashMap<>(gapsById);
    // Close the gaps of the volumes that were checked again.
    gaps.replaceAll(
        (id, gap) -> gap.isOpen() && !unchecked.contains(id) ? new Gap(gap.start, now) : gap);
    for (String id : unchecked) {
      Gap latest = gaps.get(id);
      if (latest == null || !latest.isOpen()) {
        gaps.put(id, new Gap(now, OPEN_END));
      }
    }
    return new UncheckedVolumes(
        ImmutableMap.copyOf(
            gaps.entrySet().stream()
                .filter(entry -> entry.getValue().end.isAfter(now.minus(RETENTION)))
                .sorted(
                    Map.Entry.<String, Gap>comparingByValue(KEEP_ORDER)
                        .thenComparing(Map.Entry::getKey))
                .limit(MAX_ENTRIES)
                .toList()));
  }

  /** The latest gap of the PVC with this UID, if it is listed. */
  public Optional<Gap> gapOf(String uid) {
    return gapsById.isEmpty() ? Optional.empty() : Optional.ofNullable(gapsById.get(id(uid)));
  }

  /** Whether every open gap is listed. If open gaps fill the list, others may have been dropped. */
  public boolean listsAllOpenGaps() {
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
