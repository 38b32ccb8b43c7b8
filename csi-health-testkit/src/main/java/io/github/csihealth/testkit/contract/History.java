package io.github.csihealth.testkit.contract;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.contract.Step.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * A sequence of steps that can be generated and shrunk. It does without jqwik, so that the
 * contracts need only JUnit.
 */
record History(List<Step> steps) {
  static final String SEED_PROPERTY = "csihealth.seed";

  private static final Duration TIME_TO_SHRINK = Duration.ofSeconds(45);

  interface Player {
    /** Throws a {@link Violation} if a rule is broken. */
    void play(History history) throws Exception;
  }

  static History random(long seed, List<Kind> kinds, List<String> pvcs, ContractOptions options) {
    var random = new SplittableRandom(seed);
    var last = new HashMap<String, List<VolumeHealthCondition>>();
    var steps = new ArrayList<Step>();
    for (int left = random.nextInt(4, 10); left > 0; left--) {
      String pvc = pick(pvcs, random);
      var report = near(last.getOrDefault(pvc, List.of()), options, random);
      last.put(pvc, report);
      steps.add(new Step(random.nextBoolean() ? Kind.REPORT : pick(kinds, random), pvc, report));
    }
    return new History(steps);
  }

  /** Most bugs show only if a report is equal or close to the one before. */
  private static List<VolumeHealthCondition> near(
      List<VolumeHealthCondition> last, ContractOptions options, SplittableRandom random) {
    VolumeHealthCondition other = pick(options.conditions, random);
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
              .limit(options.maxConditions)
              .toList();
    };
  }

  static List<VolumeHealthCondition> withMessage(
      List<VolumeHealthCondition> conditions, String message) {
    return conditions.stream()
        .map(condition -> condition.with(condition.reason(), message))
        .toList();
  }

  private static <T> T pick(List<T> choices, SplittableRandom random) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** The failure of the smallest variant of this history that breaks the same rule. */
  AssertionError shrink(Violation violation, long seed, Player player) throws Exception {
    var elapsed = Stopwatch.createStarted();
    String origin = "Shrunk history (replay with -D" + SEED_PROPERTY + "=" + seed + ")";
    AssertionError failure = failure(violation, origin);
    Iterator<History> candidates = smaller().iterator();
    while (candidates.hasNext()
        && Duration.ofNanos(elapsed.elapsed(NANOSECONDS)).compareTo(TIME_TO_SHRINK) < 0) {
      History candidate = candidates.next();
      try {
        player.play(candidate);
      } catch (Violation again) {
        if (again.rule == violation.rule) {
          failure = candidate.failure(again, origin);
          candidates = candidate.smaller().iterator();
        }
      }
    }
    return failure;
  }

  private List<History> smaller() {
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

  History first(int count) {
    return new History(List.copyOf(steps.subList(0, count)));
  }

  /** This history without the disturbance of its last step. */
  History withUndisturbedEnd() {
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

  AssertionError failure(Violation violation, String origin) {
    var text = new StringBuilder(violation.getMessage() + "\n" + origin + ":");
    for (int i = 0; i < steps.size(); i++) {
      text.append("\n  ").append(i + 1).append(". ").append(steps.get(i));
    }
    return new AssertionError(text.toString(), violation.getCause());
  }
}
