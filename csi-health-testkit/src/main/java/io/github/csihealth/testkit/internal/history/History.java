package io.github.csihealth.testkit.internal.history;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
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
  public static History random(
      long seed,
      List<Kind> kinds,
      List<String> pvcs,
      List<VolumeHealthCondition> conditions,
      int maxConditions) {
    var random = new SplittableRandom(seed);
    var last = new HashMap<String, List<VolumeHealthCondition>>();
    var steps = new ArrayList<Step>();
    for (int left = random.nextInt(4, 10); left > 0; left--) {
      String pvc = pick(pvcs, random);
      var report = near(last.getOrDefault(pvc, List.of()), conditions, maxConditions, random);
      last.put(pvc, report);
      steps.add(new Step(random.nextBoolean() ? Kind.REPORT : pick(kinds, random), pvc, report));
    }
    return new History(steps);
  }

  /** Most bugs show only if a report is equal or close to the one before. */
  private static List<VolumeHealthCondition> near(
      List<VolumeHealthCondition> last,
      List<VolumeHealthCondition> conditions,
      int maxConditions,
      SplittableRandom random) {
    VolumeHealthCondition other = pick(conditions, random);
    if (last.isEmpty()) {
      return List.of(other);
    }
    return switch (random.nextInt(8)) {
      case 0 -> last;
      case 1 -> Lists.reverse(last);
      case 2 -> withMessage(last, "m" + random.nextInt(2, 9));
      case 3 -> last.subList(1, last.size());
      case 4 -> List.of();
      case 5 -> List.of(other);
      default ->
          Stream.concat(Stream.of(other), last.stream().filter(kept -> kept.compareTo(other) != 0))
              .limit(maxConditions)
              .toList();
    };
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

  /** Returns the variants of this history that shrinking tries, in order. */
  public List<History> smaller() {
    var candidates = new ArrayList<History>();
    for (int i = 1; i < steps.size() - 1; i++) {
      candidates.add(first(i));
    }
    for (int i = 0; i < steps.size(); i++) {
      candidates.add(new History(splice(steps, i, List.of())));
    }
    for (int i = 0; i < steps.size(); i++) {
      Step step = steps.get(i);
      if (step.kind() != Kind.REPORT) {
        candidates.add(with(i, new Step(Kind.REPORT, step.pvc(), step.report())));
      }
      for (int j = 0; j < step.report().size(); j++) {
        candidates.add(
            with(i, new Step(step.kind(), step.pvc(), splice(step.report(), j, List.of()))));
      }
    }
    return candidates;
  }

  public History first(int count) {
    return new History(List.copyOf(steps.subList(0, count)));
  }

  /** This history without the disturbance of its last step. */
  public History withUndisturbedEnd() {
    return new History(splice(steps, steps.size() - 1, Iterables.getLast(steps).withoutFault()));
  }

  private History with(int index, Step step) {
    return new History(splice(steps, index, List.of(step)));
  }

  private static <T> List<T> splice(List<T> list, int index, List<T> replacement) {
    return ImmutableList.copyOf(
        Iterables.concat(
            list.subList(0, index), replacement, list.subList(index + 1, list.size())));
  }
}
