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

  /**
   * A reason that needs no quotes: it has no whitespace, and does not end with a colon. Any other
   * reason could be misread as a shorter reason that is followed by a mode or a message.
   */
  private static final Pattern PLAIN_REASON = Pattern.compile("\\S*(?<!:)");

  private ConditionText() {}

  /** Formats each condition on a new, indented line that begins with the label. */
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

  /**
   * Formats the modes and the transition time. An {@code Unknown} mode gets a label, because it
   * could be either the access mode or the volume mode.
   */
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
