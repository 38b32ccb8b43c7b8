package io.github.csihealth.reconcile;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthStatus;
import java.util.List;

/**
 * The kind of change between the conditions of two statuses, for Events, metrics and rate limits.
 * Transition times and an explicit {@code Healthy} are not conditions, and are ignored. To see
 * which conditions changed, use {@link io.github.csihealth.model.Health#diff}.
 */
@CheckReturnValue
@SuppressWarnings("exports") // Users need not have the annotation.
public enum HealthChange {
  /** The conditions and their messages are unchanged. */
  NONE,

  /** No condition was added or removed, but at least one has a new message. */
  MESSAGES,

  /** Conditions were added or removed, and at least one is present afterwards. */
  CONDITIONS,

  /** There were conditions, even if only unknown ones, and all of them were removed. */
  RECOVERED;

  /** Returns the kind of change from a volume's stored status to its next one. */
  public static HealthChange between(VolumeHealthStatus stored, VolumeHealthStatus next) {
    requireNonNull(stored, "stored");
    requireNonNull(next, "next");
    return between(stored.conditions(), next.conditions());
  }

  /** Returns the kind of change from a storage backend's stored status to its next one. */
  public static HealthChange between(StorageHealthStatus stored, StorageHealthStatus next) {
    requireNonNull(stored, "stored");
    requireNonNull(next, "next");
    return between(stored.conditions(), next.conditions());
  }

  /** Compares two lists of conditions, each of which must be sorted and free of duplicates. */
  static <C extends HealthCondition<C>> HealthChange between(List<C> stored, List<C> next) {
    if (stored.size() != next.size()) {
      return next.isEmpty() ? RECOVERED : CONDITIONS;
    }
    HealthChange change = NONE;
    for (int i = 0; i < stored.size(); i++) {
      if (stored.get(i).compareTo(next.get(i)) != 0) {
        return CONDITIONS;
      }
      if (!stored.get(i).message().equals(next.get(i).message())) {
        change = MESSAGES;
      }
    }
    return change;
  }
}
