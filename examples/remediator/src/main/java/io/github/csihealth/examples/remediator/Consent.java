package io.github.csihealth.examples.remediator;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import com.google.common.base.Ascii;
import com.google.common.collect.Sets;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The statuses for which a PVC has opted in to replacement, and after how long. */
record Consent(Set<VolumeHealthStatusType> statuses, Duration minAge) {

  /**
   * Reads the annotations of a PVC; empty if it has not opted in.
   *
   * @throws IllegalArgumentException if one is invalid
   */
  static Optional<Consent> of(Map<String, String> annotations) {
    return Optional.ofNullable(annotations.get(Remediator.REPLACE_AFTER))
        .map(
            after ->
                new Consent(
                    Sets.immutableEnumSet(
                        INACCESSIBLE,
                        status(
                            annotations.getOrDefault(Remediator.REPLACE_ON, INACCESSIBLE.value()))),
                    duration(Remediator.REPLACE_AFTER, after)));
  }

  private static VolumeHealthStatusType status(String text) {
    return Stream.of(DEGRADED, INACCESSIBLE, DATA_LOSS)
        .filter(known -> known.value().equals(text))
        .findFirst()
        .orElseThrow(
            () -> invalid(Remediator.REPLACE_ON, "Degraded, Inaccessible or DataLoss", text));
  }

  static Duration duration(String setting, String text) {
    if (!text.matches("(?i)(?=.)(\\d{1,9}h)?(\\d{1,9}m)?(\\d{1,9}(\\.\\d{1,9})?s)?")) {
      throw invalid(setting, "a duration such as 5m or 1h30m", text);
    }
    return Duration.parse("PT" + text);
  }

  private static IllegalArgumentException invalid(String setting, String expected, String text) {
    return new IllegalArgumentException(
        "%s must be %s, not \"%s\"".formatted(setting, expected, Ascii.truncate(text, 100, "...")));
  }
}
