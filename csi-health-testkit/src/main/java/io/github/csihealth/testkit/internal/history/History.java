package io.github.csihealth.testkit.internal.history;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.internal.history.Step.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * A sequence of steps that can be generated and shrunk. It does without jqwik, so that the
 * contracts need only JUnit.
 */
public record History(List<Step> steps) {
  private static final int MIN_RANDOM_STEPS = 4;
  private static final int MAX_RANDOM_STEPS = 9;

  /** The ways in which a random report differs from the previous report for the same PVC. */
  private enum Edit {
    REPEAT,
    REVERSE,
    CHANGE_MESSAGES,
    REMOVE_FIRST,
    CLEAR,
    REPLACE_ALL,
    ADD
  }

  /** The edits to draw from. Adding a condition is twice as likely as each other edit. */
  private static final List<Edit> WEIGHTED_EDITS =
      List.of(
          Edit.REPEAT,
          Edit.REVERSE,
          Edit.CHANGE_MESSAGES,
          Edit.REMOVE_FIRST,
          Edit.CLEAR,
          Edit.REPLACE_ALL,
          Edit.ADD,
          Edit.ADD);

  /** Generates the history of a seed. At least half of the steps are plain reports, on average. */
  public static History random(
      long seed,
      List<Kind> kinds,
      List<String> pvcs,
      List<VolumeHealthCondition> conditions,
      int maxConditions) {
    var random = new SplittableRandom(seed);
    var last = new HashMap<String, List<VolumeHealthCondition>>();
    var steps = new ArrayList<Step>();
    for (int left = random.nextInt(MIN_RANDOM_STEPS, MAX_RANDOM_STEPS + 1); left > 0; left--) {
      String pvc = pick(pvcs, random);
      var report =
          drawSimilarReport(last.getOrDefault(pvc, List.of()), conditions, maxConditions, random);
      last.put(pvc, report);
      steps.add(new Step(random.nextBoolean() ? Kind.REPORT : pick(kinds, random), pvc, report));
    }
    return new History(steps);
  }

  /**
   * Returns a report that is equal or close to the previous report, because most bugs show only
   * then.
   */
  private static List<VolumeHealthCondition> drawSimilarReport(
      List<VolumeHealthCondition> last,
      List<VolumeHealthCondition> conditions,
      int maxConditions,
      SplittableRandom random) {
    VolumeHealthCondition other = pick(conditions, random);
    if (last.isEmpty()) {
      return List.of(other);
    }
    return switch (pick(WEIGHTED_EDITS, random)) {
      case REPEAT -> last;
      case REVERSE -> last.reversed();
      case CHANGE_MESSAGES -> withMessage(last, randomMessage(random));
      case REMOVE_FIRST -> last.subList(1, last.size());
      case CLEAR -> List.of();
      case REPLACE_ALL -> List.of(other);
      // The new condition replaces any with the same status and reason, which compareTo compares.
      case ADD ->
          Stream.concat(Stream.of(other), last.stream().filter(kept -> kept.compareTo(other) != 0))
              .limit(maxConditions)
              .toList();
    };
  }

  /** Returns one of "m2" to "m8", which all differ from the usual message "m1". */
  private static String randomMessage(SplittableRandom random) {
    return "m" + random.nextInt(2, 9);
  }

  public static List<VolumeHealthCondition> withMessage(
      List<VolumeHealthCondition> conditions, String message) {
    return conditions.stream()
        .map(condition -> condition.with(condition.reason(), message))
        .toList();
  }

  private static <T> T pick(List<T> choices, SplittableRandom random) {
    return choices.get(random.nextInt(choices.size()));
  }

  /**
   * Returns the variants of this history that shrinking tries, in order: its prefixes, the history
   * without one step, and the history with one step that is a plain report or lacks a condition.
   */
  public List<History> smaller() {
    var candidates = new ArrayList<History>();
    // The longest prefix is left to the next loop, which removes the last step too.
    for (int i = 1; i < steps.size() - 1; i++) {
      candidates.add(first(i));
    }
    for (int i = 0; i < steps.size(); i++) {
      candidates.add(new History(without(steps, i)));
    }
    for (int i = 0; i < steps.size(); i++) {
      Step step = steps.get(i);
      if (step.kind() != Kind.REPORT) {
        candidates.add(with(i, new Step(Kind.REPORT, step.pvc(), step.report())));
      }
      for (int j = 0; j < step.report().size(); j++) {
        candidates.add(with(i, new Step(step.kind(), step.pvc(), without(step.report(), j))));
      }
    }
    return candidates;
  }

  public History first(int count) {
    return new History(List.copyOf(steps.subList(0, count)));
  }

  /** Returns this history with {@link SimplerSteps} in place of its last step. */
  public History withSimplerEnd() {
    return new History(splice(steps, steps.size() - 1, SimplerSteps.of(steps.getLast())));
  }

  private History with(int index, Step step) {
    return new History(splice(steps, index, List.of(step)));
  }

  private static <T> List<T> without(List<T> list, int index) {
    return splice(list, index, List.of());
  }

  /** Returns a copy in which the element at the index is replaced by any number of elements. */
  private static <T> List<T> splice(List<T> list, int index, List<T> replacement) {
    return ImmutableList.copyOf(
        Iterables.concat(
            list.subList(0, index), replacement, list.subList(index + 1, list.size())));
  }
}
