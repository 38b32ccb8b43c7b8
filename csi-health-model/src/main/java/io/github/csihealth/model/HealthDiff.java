package io.github.csihealth.model;

import static io.github.csihealth.model.StorageHealthCondition.textWithTimes;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.google.common.collect.ImmutableList;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.util.List;
import java.util.Optional;

/**
 * The difference between the conditions of an earlier and a later {@link Health}, as {@link
 * Health#diff} returns it. Conditions are matched by {@linkplain HealthCondition key}, so one with
 * a new status or reason is both removed and added. Each list is sorted, most severe first.
 *
 * <pre>{@code
 * var slow = new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "Slow", "");
 * var lost = new VolumeHealthCondition(VolumeHealthStatusType.DATA_LOSS, "DiskLost", "");
 * HealthDiff<VolumeHealthCondition> diff =
 *     VolumeHealthReport.of(slow).diff(VolumeHealthReport.of(lost));
 * System.out.println(diff.added()); // [DataLoss/DiskLost]
 * System.out.println(diff.removed()); // [Degraded/Slow]
 * }</pre>
 *
 * @param <C> the type of the conditions
 * @param added the conditions that only the later health has
 * @param removed the conditions that only the earlier health has; none if the later health is an
 *     {@linkplain HealthReport#isUnknown unknown report}
 * @param changed the conditions that both have with different messages, each with the later message
 */
@JsonIgnoreProperties(value = "empty", allowGetters = true) // A mapper writes isEmpty() too.
public record HealthDiff<C extends HealthCondition<C>>(
    @EmptyIfMissing List<C> added,
    @EmptyIfMissing List<C> removed,
    @EmptyIfMissing List<C> changed) {

  public HealthDiff {
    requireNonNull(added, "added");
    requireNonNull(removed, "removed");
    requireNonNull(changed, "changed");
    added = ImmutableList.copyOf(added);
    removed = ImmutableList.copyOf(removed);
    changed = ImmutableList.copyOf(changed);
  }

  /** Compares two lists of {@link SortedConditions}. */
  static <C extends HealthCondition<C>> HealthDiff<C> between(List<C> before, List<C> after) {
    List<C> added = after.stream().filter(condition -> !hasKey(before, condition)).toList();
    List<C> removed = before.stream().filter(condition -> !hasKey(after, condition)).toList();
    List<C> changed = after.stream().filter(condition -> hasNewMessage(condition, before)).toList();
    return new HealthDiff<>(added, removed, changed);
  }

  private static <C extends HealthCondition<C>> boolean hasKey(List<C> conditions, C key) {
    return SortedConditions.find(conditions, key).isPresent();
  }

  private static <C extends HealthCondition<C>> boolean hasNewMessage(C condition, List<C> before) {
    Optional<C> earlier = SortedConditions.find(before, condition);
    return earlier.isPresent() && !earlier.get().message().equals(condition.message());
  }

  /** Returns whether no condition was added, removed or changed. */
  public boolean isEmpty() {
    return added.isEmpty() && removed.isEmpty() && changed.isEmpty();
  }

  /** Returns a text for debugging, with the transition times of storage conditions. */
  @Override
  public String toString() {
    return "HealthDiff[added=%s, removed=%s, changed=%s]"
        .formatted(textWithTimes(added), textWithTimes(removed), textWithTimes(changed));
  }
}
