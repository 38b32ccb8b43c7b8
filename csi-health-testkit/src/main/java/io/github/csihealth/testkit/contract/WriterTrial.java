package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.contract.ContractRule.CLOCK_SKEW_IS_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.OTHER_FIELDS_ARE_KEPT;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERIES_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.UNCHANGED_HEALTH_IS_NOT_WRITTEN;
import static io.github.csihealth.testkit.contract.ContractRule.WRITES_HAVE_A_PRECONDITION;
import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;

import com.google.common.base.Suppliers;
import com.google.common.collect.Iterators;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerInputs;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerRules;
import io.github.csihealth.testkit.internal.reconciler.Reconciliation;
import io.github.csihealth.testkit.internal.writer.CsiNodeTarget;
import io.github.csihealth.testkit.internal.writer.Outcome;
import io.github.csihealth.testkit.internal.writer.Situation;
import io.github.csihealth.testkit.internal.writer.Target;
import io.github.csihealth.testkit.internal.writer.Trait;
import io.github.csihealth.testkit.internal.writer.WriterUnderTest;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;

/**
 * Calls a patch function with all inputs, until it violates a rule. One run serves all tests, and
 * it ends at the first violation, so that one bug fails one test.
 */
final class WriterTrial<C extends HealthCondition<C>> {
  private static final int HISTORIES = 30;

  private static final Trait RECREATION =
      new Trait(
          "recreated the object", object -> objectAt(object, "/metadata").put("uid", "recreated"));

  private final WriterUnderTest<C> writer;
  private final Target<C> target;
  private final ReconcilerInputs<C> inputs;
  private final ContractOptions options;
  private final List<ContractRule> rules;
  private final Situation plain;
  private final boolean storesHealthy;

  private record Finding(ContractRule rule, String detail, @Nullable Throwable cause) {
    Finding withDetail(String more) {
      return new Finding(rule, detail + more, cause);
    }
  }

  WriterTrial(WriterUnderTest<C> writer, ReconcilerInputs<C> inputs, ContractOptions options) {
    this.writer = writer;
    this.inputs = inputs;
    this.options = options;
    target = writer.target();
    rules = rulesFor(target).stream().filter(options.rules::contains).toList();
    plain = Situation.plain(target.features());
    storesHealthy = ReconcilerRules.storesHealthy(target.kind(), asReconciler(writer, plain));
  }

  private static List<ContractRule> rulesFor(Target<?> target) {
    var rules = new ArrayList<>(ReconcilerRules.ALL);
    rules.addAll(List.of(OTHER_FIELDS_ARE_KEPT, WRITES_HAVE_A_PRECONDITION));
    if (target.version() == V1_37) {
      rules.remove(RECOVERIES_MOVE_THE_TIME); // A recovery removes the entry with its time.
    }
    if (target instanceof CsiNodeTarget) {
      rules.remove(CLOCK_SKEW_IS_TOLERATED); // A new condition has no stored time to keep.
    }
    return rules;
  }

  Stream<DynamicTest> tests() {
    var run = Suppliers.memoize(this::run);
    return rules.stream()
        .map(
            rule ->
                DynamicTest.dynamicTest(
                    rule.name(), () -> run.get().ifPresent(finding -> report(finding, rule))));
  }

  private static void report(Finding finding, ContractRule tested) {
    Assumptions.assumeTrue(finding.rule() == tested, "Fix or disable " + finding.rule() + " first");
    throw ReconcilerTrial.failure(tested, finding.detail(), finding.cause());
  }

  /** The simplest calls and objects come first. */
  private Optional<Finding> run() {
    return checkEachTrait(this::judge)
        .or(() -> checkEachTrait(this::judgeRaces))
        .or(this::checkEachEdit)
        .or(this::checkHistories);
  }

  private Optional<Finding> checkEachTrait(
      BiFunction<Situation, Reconciliation<C>, Optional<Finding>> judge) {
    for (Situation situation : plain.withEachTrait()) {
      for (Reconciliation<C> call : inputs.basics()) {
        Optional<Finding> finding = check(situation, call, judge);
        if (finding.isPresent()) {
          return finding;
        }
      }
    }
    return Optional.empty();
  }

  /** Each pair of traits gets a first fault, and the pairs take turns with all other calls. */
  private Optional<Finding> checkEachEdit() {
    List<Situation> pairs = plain.withEachPairOfTraits();
    for (Situation pair : pairs) {
      Optional<Finding> finding = check(pair, inputs.firstFault(), this::judge);
      if (finding.isPresent()) {
        return finding;
      }
    }
    Iterator<Situation> turns = Iterators.cycle(pairs);
    for (Reconciliation<C> call : inputs.eachEditOnce()) {
      if (target.canStore(call.stored())) {
        Optional<Finding> finding = check(turns.next(), call, this::judge);
        if (finding.isPresent()) {
          return finding;
        }
      }
    }
    return Optional.empty();
  }

  private Optional<Finding> checkHistories() {
    int histories = Objects.requireNonNullElse(options.histories, HISTORIES);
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
    var calls = new ArrayList<Reconciliation<C>>();
    inputs.playHistory(
        random,
        call -> {
          calls.add(call);
          return attempt(situation, call).map(Outcome::health).orElse(call.stored());
        });
    for (Reconciliation<C> call : calls) {
      Optional<Finding> finding = check(situation, call, this::judgeWithAndWithoutRaces);
      if (finding.isPresent()) {
        return Optional.of(finding.get().withDetail(ReconcilerTrial.describeHistory(seed)));
      }
    }
    return Optional.empty();
  }

  private Optional<Finding> judgeWithAndWithoutRaces(Situation situation, Reconciliation<C> call) {
    return judge(situation, call).or(() -> judgeRaces(situation, call));
  }

  /** Judges a situation, and names the traits that a violation depends on. */
  private Optional<Finding> check(
      Situation situation,
      Reconciliation<C> call,
      BiFunction<Situation, Reconciliation<C>, Optional<Finding>> judge) {
    Optional<Finding> found = judge.apply(situation, call);
    if (found.isEmpty()) {
      return found;
    }
    Optional<ContractRule> rule = found.map(Finding::rule);
    Situation smallest =
        situation.shrink(simpler -> judge.apply(simpler, call).map(Finding::rule).equals(rule));
    Finding finding = judge.apply(smallest, call).orElse(found.get());
    if (smallest.unusualTraits().isEmpty()) {
      return Optional.of(finding);
    }
    return Optional.of(
        finding.withDetail(
            "\nHandle this case too: " + String.join("; ", smallest.unusualTraits()) + "."));
  }

  /** Returns the first enabled rule that a call breaks while no other writer interferes. */
  private Optional<Finding> judge(Situation situation, Reconciliation<C> call) {
    try {
      Outcome<C> outcome = writer.write(situation, call, Optional.empty());
      for (var broken : unmetExpectations(situation, call, outcome).entrySet()) {
        if (rules.contains(broken.getKey())) {
          return Optional.of(finding(broken.getKey(), broken.getValue().get(), call, outcome));
        }
      }
      return Optional.empty();
    } catch (RuntimeException | AssertionError e) {
      return ifEnabled(
          new Finding(ReconcilerRules.mainRuleOf(call), "patch threw " + e + call.describe(), e));
    }
  }

  private Map<ContractRule, Supplier<String>> unmetExpectations(
      Situation situation, Reconciliation<C> call, Outcome<C> outcome) {
    if (outcome.rejection().isPresent()) {
      return Map.of(
          ReconcilerRules.mainRuleOf(call),
          () -> "the API server rejected the patch with " + outcome.rejection().orElseThrow());
    }
    var broken =
        new LinkedHashMap<>(
            new ReconcilerRules<>(
                    asReconciler(writer, situation), storesHealthy, call, outcome.health())
                .unmetExpectations());
    if (!outcome.otherChanges().isEmpty()) {
      broken.put(
          OTHER_FIELDS_ARE_KEPT,
          () ->
              "the patch must change only the health of \"%s\", but it also %s. A merge patch replaces a list as a whole, so repeat the other entries, and omit all other fields"
                  .formatted(target.name(), String.join(", ", outcome.otherChanges())));
    }
    // A writer may tidy up an entry without conditions, as long as that changes the object.
    boolean isTidyingUp = call.stored().isHealthy() && outcome.hasChangedObject();
    if (outcome.patch().isPresent() && outcome.health().equals(call.stored()) && !isTidyingUp) {
      broken.putIfAbsent(
          UNCHANGED_HEALTH_IS_NOT_WRITTEN,
          () -> "the patch does not change the health, so return Optional.empty() instead");
    }
    return broken;
  }

  /** Lets each concurrent write get in between the function's read and its patch. */
  private Optional<Finding> judgeRaces(Situation situation, Reconciliation<C> call) {
    Optional<Outcome<C>> undisturbed =
        attempt(situation, call).filter(outcome -> outcome.patch().isPresent());
    if (undisturbed.isEmpty()) {
      return Optional.empty();
    }
    try {
      for (Trait write : target.concurrentWrites()) {
        Optional<Finding> finding = judgeRace(situation, call, write, undisturbed.get().health());
        if (finding.isPresent()) {
          return finding;
        }
      }
      return judgeRecreation(situation, call);
    } catch (RuntimeException | AssertionError e) {
      return ifEnabled(
          new Finding(
              OTHER_FIELDS_ARE_KEPT,
              "after a concurrent write, patch threw " + e + call.describe(),
              e));
    }
  }

  private Optional<Finding> judgeRace(
      Situation situation, Reconciliation<C> call, Trait write, Health<C> expected) {
    Outcome<C> outcome = writer.write(situation, call, Optional.of(write));
    if (outcome.rejection().isPresent()) {
      String expectation =
          "another writer %s, and the API server also rejected the patch for the current object with %s"
              .formatted(write.description(), outcome.rejection().get());
      return ifEnabled(finding(OTHER_FIELDS_ARE_KEPT, expectation, call, outcome));
    }
    var mistakes = new ArrayList<>(outcome.otherChanges());
    if (!outcome.health().diff(expected).isEmpty()
        || outcome.health().state() != expected.state()) {
      mistakes.add("did not store " + target.kind().describe(expected));
    }
    if (mistakes.isEmpty()) {
      return Optional.empty();
    }
    String expectation =
        "another writer %s after your function had read the object. %s"
            .formatted(write.description(), explainRace(outcome, String.join(", ", mistakes)));
    return ifEnabled(finding(OTHER_FIELDS_ARE_KEPT, expectation, call, outcome));
  }

  /** Says which call of the function went wrong after a concurrent write, and what to do. */
  private static String explainRace(Outcome<?> outcome, String mistakes) {
    if (!outcome.isRetry()) {
      return "Your patch then %s. Put the object's metadata.resourceVersion in the patch, so that the API server rejects it if the object has changed"
          .formatted(mistakes);
    }
    if (outcome.patch().isEmpty()) {
      return """
          The API server rejected your first patch, and the second call, with the current \
          object, returned no patch, so it %s. Compare the report with the health in the object \
          that you are given, and do not remember a patch as written before the API server has \
          accepted it"""
          .formatted(mistakes);
    }
    return "The API server rejected your first patch, and the patch of the second call, with the current object, %s. Build each patch only from the object that you are given"
        .formatted(mistakes);
  }

  private Optional<Finding> judgeRecreation(Situation situation, Reconciliation<C> call) {
    if (!rules.contains(WRITES_HAVE_A_PRECONDITION)) {
      return Optional.empty();
    }
    Outcome<C> outcome = writer.write(situation, call, Optional.of(RECREATION));
    if (outcome.isRetry()) {
      return Optional.empty();
    }
    String expectation =
        "the patch landed on a recreated object. Put the object's metadata.uid or metadata.resourceVersion in the patch";
    return Optional.of(finding(WRITES_HAVE_A_PRECONDITION, expectation, call, outcome));
  }

  /**
   * Returns nothing if the function throws or its patch is rejected, which {@link #judge} reports.
   */
  private Optional<Outcome<C>> attempt(Situation situation, Reconciliation<C> call) {
    try {
      return Optional.of(writer.write(situation, call, Optional.empty()))
          .filter(outcome -> outcome.rejection().isEmpty());
    } catch (RuntimeException | AssertionError e) {
      return Optional.empty();
    }
  }

  private static <C extends HealthCondition<C>> Function<Reconciliation<C>, Health<C>> asReconciler(
      WriterUnderTest<C> writer, Situation situation) {
    return call -> writer.write(situation, call, Optional.empty()).health();
  }

  private Optional<Finding> ifEnabled(Finding finding) {
    return Optional.of(finding).filter(found -> rules.contains(found.rule()));
  }

  private Finding finding(
      ContractRule rule, String expectation, Reconciliation<C> call, Outcome<C> outcome) {
    String detail =
        "%s.%s\n  entry:  %s%s%s\n  result: %s"
            .formatted(
                expectation,
                outcome.advice(),
                target.name(),
                call.describe(),
                outcome.describePatch(),
                target.kind().describe(outcome.health()));
    return new Finding(rule, detail, null);
  }
}
