package io.github.csihealth.testkit.contract;

import com.google.common.base.Suppliers;
import com.google.common.collect.Iterators;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.testkit.contract.WriterRules.Finding;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerInputs;
import io.github.csihealth.testkit.internal.reconciler.Reconciliation;
import io.github.csihealth.testkit.internal.writer.Outcome;
import io.github.csihealth.testkit.internal.writer.Situation;
import io.github.csihealth.testkit.internal.writer.Target;
import io.github.csihealth.testkit.internal.writer.WriterUnderTest;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;

/**
 * Calls a patch function with all inputs, until it violates a rule. One run serves all tests, and
 * it ends at the first violation, so that one bug fails one test.
 */
final class WriterTrial<C extends HealthCondition<C>> {
  private static final int HISTORIES = 30;

  /** One of the judging methods of {@link WriterRules}. */
  private interface Judge<C extends HealthCondition<C>> {
    Optional<Finding> judge(Situation situation, Reconciliation<C> call);
  }

  private final Target<C> target;
  private final ReconcilerInputs<C> inputs;
  private final ContractOptions options;
  private final Situation plain;
  private final WriterRules<C> rules;

  WriterTrial(WriterUnderTest<C> writer, ReconcilerInputs<C> inputs, ContractOptions options) {
    this.inputs = inputs;
    this.options = options;
    target = writer.target();
    plain = Situation.plain(target.features());
    rules = new WriterRules<>(writer, plain, options);
  }

  Stream<DynamicTest> tests() {
    var run = Suppliers.memoize(this::run);
    return rules.enabled().stream()
        .map(rule ->
            DynamicTest.dynamicTest(
                rule.name(), () -> run.get().ifPresent(finding -> failOrSkip(finding, rule))));
  }

  /** Fails the test of the broken rule, and skips the tests of all other rules. */
  private static void failOrSkip(Finding finding, ContractRule tested) {
    Assumptions.assumeTrue(finding.rule() == tested, "Fix or disable " + finding.rule() + " first");
    throw FunctionContracts.failure(tested, finding.detail(), finding.cause());
  }

  /** Returns the first violation. The simplest calls and objects are tried first. */
  private Optional<Finding> run() {
    return checkEachTrait(rules::judge)
        .or(() -> checkEachTrait(rules::judgeRaces))
        .or(this::checkEachPairOfTraits)
        .or(this::checkEachEdit)
        .or(this::checkHistories);
  }

  /** Tries the basic calls on the plain object, and on each object that differs in one trait. */
  private Optional<Finding> checkEachTrait(Judge<C> judge) {
    for (Situation situation : plain.withEachTrait()) {
      for (Reconciliation<C> call : inputs.basics()) {
        Optional<Finding> finding = judgeAndShrink(situation, call, judge);
        if (finding.isPresent()) {
          return finding;
        }
      }
    }
    return Optional.empty();
  }

  /** Reports a first fault for each object that differs from the plain object in two traits. */
  private Optional<Finding> checkEachPairOfTraits() {
    for (Situation pair : plain.withEachPairOfTraits()) {
      Optional<Finding> finding = judgeAndShrink(pair, inputs.firstFault(), rules::judge);
      if (finding.isPresent()) {
        return finding;
      }
    }
    return Optional.empty();
  }

  /**
   * Tries each stored status with each report that is one edit away. The objects with two unusual
   * traits take turns, so each call gets only one object.
   */
  private Optional<Finding> checkEachEdit() {
    Iterator<Situation> turns = Iterators.cycle(plain.withEachPairOfTraits());
    for (Reconciliation<C> call : inputs.eachEditOnce()) {
      if (target.canStore(call.stored())) {
        Optional<Finding> finding = judgeAndShrink(turns.next(), call, rules::judge);
        if (finding.isPresent()) {
          return finding;
        }
      }
    }
    return Optional.empty();
  }

  private Optional<Finding> checkHistories() {
    int histories = options.historiesOr(HISTORIES);
    for (int i = 0; i < histories; i++) {
      Optional<Finding> finding = checkHistory(options.seed + i);
      if (finding.isPresent()) {
        return finding;
      }
    }
    return Optional.empty();
  }

  private Optional<Finding> checkHistory(long seed) {
    var random = new SplittableRandom(seed);
    Situation situation = plain.withRandomTraits(random);
    // Plays the whole history first, only to collect its calls, and judges them afterwards.
    var calls = new ArrayList<Reconciliation<C>>();
    inputs.playHistory(
        random,
        call -> {
          calls.add(call);
          return rules.tryWrite(situation, call).map(Outcome::health).orElse(call.stored());
        });
    for (Reconciliation<C> call : calls) {
      Optional<Finding> finding = judgeAndShrink(situation, call, rules::judgeWithAndWithoutRaces);
      if (finding.isPresent()) {
        return Optional.of(finding.get().withDetail(FunctionContracts.describeHistory(seed)));
      }
    }
    return Optional.empty();
  }

  /**
   * Judges a call. After a violation, it removes the traits that the violation does not depend on,
   * and names the remaining traits in the finding.
   */
  private Optional<Finding> judgeAndShrink(
      Situation situation, Reconciliation<C> call, Judge<C> judge) {
    Optional<Finding> found = judge.judge(situation, call);
    if (found.isEmpty()) {
      return found;
    }
    Optional<ContractRule> rule = found.map(Finding::rule);
    Situation smallest =
        situation.shrink(simpler -> judge.judge(simpler, call).map(Finding::rule).equals(rule));
    Finding finding = judge.judge(smallest, call).orElse(found.get());
    if (smallest.unusualTraits().isEmpty()) {
      return Optional.of(finding);
    }
    return Optional.of(
        finding.withDetail(
            "\nHandle this case too: " + String.join("; ", smallest.unusualTraits()) + "."));
  }
}
