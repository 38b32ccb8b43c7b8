package io.github.csihealth.testkit.assertions;

import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeMode;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Formats conditions for failure messages. */
final class ConditionText {

  /** A reason that cannot be mistaken for a shorter one with a mode or a message after it. */
  private static final Pattern PLAIN_REASON = Pattern.compile("\\S*(?<!:)");

  private ConditionText() {}

  static String lines(String label, List<? extends HealthCondition<?>> conditions) {
    return conditions.stream()
        .map(condition -> "\n  " + label + of(condition))
        .collect(Collectors.joining());
  }

  /** Returns a text that, unlike {@code toString}, has each field that {@code equals} compares. */
  static String of(HealthCondition<?> condition) {
    String reason = condition.reason();
    if (!PLAIN_REASON.matcher(reason).matches()) {
      reason = '"' + reason + '"';
    }
    String message = condition.message().isEmpty() ? "" : ": " + condition.message();
    if (condition instanceof StorageHealthCondition storage) {
      return storage.statusText() + "/" + reason + modesAndTime(storage) + message;
    }
    return ((VolumeHealthCondition) condition).statusText() + "/" + reason + message;
  }

  /** Both kinds of modes have the value {@code Unknown}, so that value gets a label. */
  private static String modesAndTime(StorageHealthCondition condition) {
    var text = new StringBuilder();
    AccessMode accessMode = condition.accessMode();
    if (accessMode != null) {
      text.append(accessMode == AccessMode.UNKNOWN ? " accessMode=" : " ")
          .append(accessMode.value());
    }
    VolumeMode volumeMode = condition.volumeMode();
    if (volumeMode != null) {
      text.append(volumeMode == VolumeMode.UNKNOWN ? " volumeMode=" : " ")
          .append(volumeMode.value());
    }
    if (condition.lastTransitionTime() != null) {
      text.append(" since ").append(condition.lastTransitionTime());
    }
    return text.toString();
  }
}
