package io.github.csihealth.testkit.conformance;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;

/** The steps that remove the volumes, paths and faults that a {@link Trial} has created. */
final class CleanUp {

  private record Step(String failureKey, Action undo) {}

  private final Deque<Step> steps = new ArrayDeque<>();

  /** Adds a step. Of the steps with the same key, a run reports only the first that fails. */
  void add(String failureKey, Action undo) {
    steps.push(new Step(failureKey, undo));
  }

  /**
   * Runs all steps, the latest first, even if some of them fail.
   *
   * @param onFailure receives the key and the error message of each step that fails
   */
  void runAll(BiConsumer<String, String> onFailure) {
    while (!steps.isEmpty()) {
      Step step = steps.pop();
      try {
        step.undo().run();
      } catch (Exception e) {
        onFailure.accept(step.failureKey(), String.valueOf(e.getMessage()));
      }
    }
  }
}
