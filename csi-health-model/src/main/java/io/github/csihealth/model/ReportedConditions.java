package io.github.csihealth.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.google.common.hash.Hashing;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Turns what a driver reports into a list that the API server accepts. */
final class ReportedConditions {

  private static final int MAX_CONDITIONS = 16;
  private static final int MAX_REASON_BYTES = 256;
  private static final int MAX_MESSAGE_BYTES = 1024;

  private static final Pattern VALID_REASON =
      Pattern.compile("[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?");
  private static final Pattern INVALID_IN_REASON = Pattern.compile("[^A-Za-z0-9_,:]+([a-z]?)");
  private static final Pattern BEFORE_FIRST_LETTER = Pattern.compile("^[^A-Za-z]+");
  private static final int HASH_DIGITS = 8;

  private static final String UNRECOGNIZED = "unknown status or mode, not written: ";
  private static final String UNDETERMINED = "health could not be determined: ";

  private ReportedConditions() {}

  /** The valid conditions, the worst first. Whatever is changed or left out is a problem. */
  static <C extends HealthCondition<C>> ImmutableList<C> valid(
      List<C> reported, List<String> problems) {
    var valid = new TreeSet<C>();
    for (C condition : sorted(reported)) {
      if (!condition.isKnown()) {
        problems.add(unknownProblem(condition.toString()));
        continue;
      }
      C next = withValidTexts(condition);
      if (!next.reason().equals(condition.reason())) {
        problems.add("invalid reason, written as " + next.reason() + ": " + condition);
      }
      if (!next.message().equals(condition.message())) {
        problems.add(messageRepair(condition.message()) + ": " + next);
      }
      if (!valid.add(next)) {
        problems.add("reported more than once: " + condition);
      }
    }
    return worst(valid, problems);
  }

  /**
   * Describes an unknown condition. The status {@code Unknown} stands for a failed check, and
   * Kubernetes v1.38 stores it. Anything else is a value that this library does not recognize.
   *
   * @param condition the text of the condition, which is all that a stored problem has
   */
  private static String unknownProblem(String condition) {
    boolean isUndetermined =
        condition.startsWith(VolumeHealthStatusType.UNKNOWN.value() + "/")
            || condition.startsWith(StorageHealthStatusType.UNKNOWN.value() + "/");
    return (isUndetermined ? UNDETERMINED : UNRECOGNIZED) + condition;
  }

  /**
   * Reads the problems of a serialized report. Earlier releases called every unknown condition
   * unrecognized. Such a problem gets the current wording, so that the report equals a new one.
   */
  static List<String> readProblems(JsonPart report) {
    var problems = new ArrayList<String>();
    for (String problem : report.strings("problems")) {
      if (problem.startsWith(UNRECOGNIZED)) {
        problems.add(unknownProblem(problem.substring(UNRECOGNIZED.length())));
      } else {
        problems.add(problem);
      }
    }
    return problems;
  }

  /** The unknown ones among the conditions, within the same limits. */
  static <C extends HealthCondition<C>> ImmutableList<C> unknown(Iterable<C> reported) {
    var unknown = new TreeSet<C>();
    sorted(reported).stream()
        .filter(condition -> !condition.isKnown())
        .forEach(condition -> unknown.add(withValidTexts(condition)));
    return ImmutableList.copyOf(Iterables.limit(unknown, MAX_CONDITIONS));
  }

  private static <C extends HealthCondition<C>> C withValidTexts(C condition) {
    return condition.with(validReason(condition.reason()), validMessage(condition.message()));
  }

  /** The conditions of two valid lists together, the worst first. */
  static <C extends HealthCondition<C>> ImmutableList<C> union(
      List<C> one, List<C> other, List<String> problems) {
    return worst(new TreeSet<>(sorted(Iterables.concat(one, other))), problems);
  }

  /** Of equal conditions, the one with the smallest message comes first, whoever reports it. */
  static <C extends HealthCondition<C>> ImmutableList<C> sorted(Iterable<C> conditions) {
    return ImmutableList.sortedCopyOf(
        Comparator.<C>naturalOrder()
            .thenComparing(HealthCondition::message, ReportedConditions::compareBytes),
        conditions);
  }

  private static <C> ImmutableList<C> worst(Set<C> conditions, List<String> problems) {
    if (conditions.size() > MAX_CONDITIONS) {
      problems.add(
          "only the worst %d of %d are written".formatted(MAX_CONDITIONS, conditions.size()));
    }
    return ImmutableList.copyOf(Iterables.limit(conditions, MAX_CONDITIONS));
  }

  /** The reason itself, or a valid one made from it alone: distinct reasons stay distinct. */
  private static String validReason(String reason) {
    if (reason.length() <= MAX_REASON_BYTES && VALID_REASON.matcher(reason).matches()) {
      return reason;
    }
    String camelCase =
        INVALID_IN_REASON
            .matcher(reason)
            .replaceAll(invalid -> invalid.group(1).toUpperCase(Locale.ROOT));
    String stem = BEFORE_FIRST_LETTER.matcher(camelCase).replaceFirst("");
    int end = Math.min(stem.length(), MAX_REASON_BYTES - 1 - HASH_DIGITS);
    String hash = Hashing.sha256().hashString(reason, UTF_8).toString().substring(0, HASH_DIGITS);
    return (stem.isEmpty() ? "Unspecified" : stem.substring(0, end)) + "_" + hash;
  }

  /** As much of the message as fits, cut between code points. */
  private static String validMessage(String message) {
    byte[] bytes = message.getBytes(UTF_8);
    int end = Math.min(bytes.length, MAX_MESSAGE_BYTES);
    while (end < bytes.length && isContinuation(bytes[end])) {
      end--;
    }
    return new String(bytes, 0, end, UTF_8);
  }

  /** Describes why {@link #validMessage} has changed this message. */
  private static String messageRepair(String message) {
    if (message.getBytes(UTF_8).length > MAX_MESSAGE_BYTES) {
      return "message truncated to " + MAX_MESSAGE_BYTES + " bytes of valid UTF-8";
    }
    return "unpaired surrogate in the message, written as \"?\"";
  }

  private static boolean isContinuation(byte b) {
    return (b & 0xC0) == 0x80;
  }

  private static int compareBytes(String a, String b) {
    return Arrays.compareUnsigned(a.getBytes(UTF_8), b.getBytes(UTF_8));
  }
}
