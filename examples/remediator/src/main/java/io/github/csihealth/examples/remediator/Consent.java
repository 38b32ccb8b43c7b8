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
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The statuses for which a PVC has opted in to replacement, and after how long.
 *
 * @param allowsOnlyCopy whether the volume may be replaced although there is no other replica
 */
record Consent(Set<VolumeHealthStatusType> statuses, Duration minAge, boolean allowsOnlyCopy) {

  /**
   * A duration such as {@code 1h30m} or {@code 2.5s}, in either case. Hours, minutes and seconds
   * are each optional, so the lookahead {@code (?=.)} rejects an empty text.
   */
  private static final Pattern DURATION =
      Pattern.compile("(?i)(?=.)(\\d{1,9}h)?(\\d{1,9}m)?(\\d{1,9}(\\.\\d{1,9})?s)?");

  /** An error message quotes at most this many characters of an invalid value. */
  private static final int MAX_QUOTED_LENGTH = 100;

  /**
   * Reads the annotations of a PVC; empty if it has not opted in.
   *
   * @throws IllegalArgumentException if an annotation is invalid
   */
  static Optional<Consent> of(Map<String, String> annotations) {
    String replaceAfter = annotations.get(Remediator.REPLACE_AFTER);
    if (replaceAfter == null) {
      return Optional.empty();
    }
    VolumeHealthStatusType extraStatus =
        parseStatus(annotations.getOrDefault(Remediator.REPLACE_ON, INACCESSIBLE.value()));
    Duration minAge = parseDuration(Remediator.REPLACE_AFTER, replaceAfter);
    boolean allowsOnlyCopy =
        parseOnlyCopy(annotations.getOrDefault(Remediator.REPLACE_ONLY_COPY, "false"));
    return Optional.of(
        new Consent(Sets.immutableEnumSet(INACCESSIBLE, extraStatus), minAge, allowsOnlyCopy));
  }

  private static boolean parseOnlyCopy(String text) {
    return switch (text) {
      case "true" -> true;
      case "false" -> false;
      default -> throw invalid(Remediator.REPLACE_ONLY_COPY, "true or false", text);
    };
  }

  private static VolumeHealthStatusType parseStatus(String text) {
    return Stream.of(DEGRADED, INACCESSIBLE, DATA_LOSS)
        .filter(known -> known.value().equals(text))
        .findFirst()
        .orElseThrow(
            () -> invalid(Remediator.REPLACE_ON, "Degraded, Inaccessible or DataLoss", text));
  }

  /**
   * Parses a duration such as {@code 5m}.
   *
   * @param setting the name of the annotation or flag, for the error message
   */
  static Duration parseDuration(String setting, String text) {
    if (!DURATION.matcher(text).matches()) {
      throw invalid(setting, "a duration such as 5m or 1h30m", text);
    }
    return Duration.parse("PT" + text);
  }

  private static IllegalArgumentException invalid(String setting, String expected, String text) {
    return new IllegalArgumentException(
        "%s must be %s, not \"%s\""
            .formatted(setting, expected, Ascii.truncate(text, MAX_QUOTED_LENGTH, "...")));
  }
}
