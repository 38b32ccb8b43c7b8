package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.contract.ContractRule.CLOCK_SKEW_IS_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.OTHER_FIELDS_ARE_KEPT;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERIES_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.UNCHANGED_HEALTH_IS_NOT_WRITTEN;
import static io.github.csihealth.testkit.contract.ContractRule.WRITES_HAVE_A_PRECONDITION;

import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerRules;
import io.github.csihealth.testkit.internal.reconciler.Reconciliation;
import io.github.csihealth.testkit.internal.writer.CsiNodeTarget;
import io.github.csihealth.testkit.internal.writer.Outcome;
import io.github.csihealth.testkit.internal.writer.Situation;
import io.github.csihealth.testkit.internal.writer.Target;
import io.github.csihealth.testkit.internal.writer.Trait;
import io.github.csihealth.testkit.internal.writer.WriterUnderTest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Judges single calls of a patch function: alone, and in a race with another writer. Each judging
 * method returns the first enabled rule that the call breaks.
 */
final class WriterRules<C extends HealthCondition<C>> {
  private static final Trait RECREATION =
      new Trait(
          "recreated the object", object -> object.withObject("/metadata").put("uid", "recreated"));

  /**
   * A broken rule.
   *
   * @param cause what the function threw, if anything
   */
  record Finding(ContractRule rule, String detail, @Nullable Throwable cause) {
    Finding withDetail(String more) {
      return new Finding(rule, detail + more, cause);
    }
  }

  private final WriterUnderTest<C> writer;
  private final Target<C> target;
  private final List<ContractRule> rules;
  private final boolean storesHealthy;

  /** Calls the function once in the plain situation, to find out whether it stores Healthy. */
  WriterRules(WriterUnderTest<C> writer, Situation plain, ContractOptions options) {
    this.writer = writer;
    target = writer.target();
    rules = options.enabledAmong(rulesFor(target));
    storesHealthy = ReconcilerRules.probeStoresHealthy(target.kind(), asReconciler(writer, plain));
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

  /** Returns the enabled rules that apply to the target. */
  List<ContractRule> enabled() {
    return rules;
  }

  Optional<Finding> judgeWithAndWithoutRaces(Situation situation, Reconciliation<C> call) {
    return judge(situation, call).or(() -> judgeRaces(situation, call));
  }

  /** Returns the first enabled rule that a call breaks while no other writer interferes. */
  Optional<Finding> judge(Situation situation, Reconciliation<C> call) {
    try {
      Outcome<C> outcome = writer.write(situation, call);
      for (var broken : findUnmetExpectations(situation, call, outcome).entrySet()) {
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

  private Map<ContractRule, Supplier<String>> findUnmetExpectations(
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
                .findUnmetExpectations());
    if (!outcome.otherChanges().isEmpty()) {
      broken.put(
          OTHER_FIELDS_ARE_KEPT,
          () ->
              "the patch must change only the health of \"%s\", but it also %s. A merge patch replaces a list as a whole, so repeat the other entries, and omit all other fields"
                  .formatted(target.name(), String.join(", ", outcome.otherChanges())));
    }
    // A writer may tidy up an entry without conditions, as long as that changes the object.
    boolean isTidyingUp = call.stored().isHealthy() && outcome.hasChangedObject();
    boolean patchesSameHealth =
        outcome.patch().isPresent() && outcome.health().equals(call.stored());
    if (patchesSameHealth && !isTidyingUp) {
      broken.putIfAbsent(
          UNCHANGED_HEALTH_IS_NOT_WRITTEN,
          () -> "the patch does not change the health, so return Optional.empty() instead");
    }
    return Collections.unmodifiableMap(broken);
  }

  /** Lets each concurrent write get in between the function's read and its patch. */
  Optional<Finding> judgeRaces(Situation situation, Reconciliation<C> call) {
    Optional<Outcome<C>> undisturbed =
        tryWrite(situation, call).filter(outcome -> outcome.patch().isPresent());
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
    Outcome<C> outcome = writer.writeDespite(situation, call, write);
    if (outcome.rejection().isPresent()) {
      String expectation =
          "another writer %s, and the API server also rejected the patch for the current object with %s"
              .formatted(write.description(), outcome.rejection().get());
      return ifEnabled(finding(OTHER_FIELDS_ARE_KEPT, expectation, call, outcome));
    }
    var mistakes = new ArrayList<>(outcome.otherChanges());
    boolean storesExpectedHealth =
        outcome.health().diff(expected).isEmpty() && outcome.health().state() == expected.state();
    if (!storesExpectedHealth) {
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
      accepted it\
      """
          .formatted(mistakes);
    }
    return "The API server rejected your first patch, and the patch of the second call, with the current object, %s. Build each patch only from the object that you are given"
        .formatted(mistakes);
  }

  private Optional<Finding> judgeRecreation(Situation situation, Reconciliation<C> call) {
    if (!rules.contains(WRITES_HAVE_A_PRECONDITION)) {
      return Optional.empty();
    }
    Outcome<C> outcome = writer.writeDespite(situation, call, RECREATION);
    if (outcome.isRetry()) {
      // The API server has rejected the patch for the old object, as it should.
      return Optional.empty();
    }
    String expectation =
        "the patch landed on a recreated object. Put the object's metadata.uid or metadata.resourceVersion in the patch";
    return Optional.of(finding(WRITES_HAVE_A_PRECONDITION, expectation, call, outcome));
  }

  /**
   * Stores a report without judging the result. Returns nothing if the function throws or its patch
   * is rejected; {@link #judge} reports those cases.
   */
  Optional<Outcome<C>> tryWrite(Situation situation, Reconciliation<C> call) {
    try {
      return Optional.of(writer.write(situation, call))
          .filter(outcome -> outcome.rejection().isEmpty());
    } catch (RuntimeException | AssertionError e) {
      return Optional.empty();
    }
  }

  private static <C extends HealthCondition<C>> Function<Reconciliation<C>, Health<C>> asReconciler(
      WriterUnderTest<C> writer, Situation situation) {
    return call -> writer.write(situation, call).health();
  }

  private Optional<Finding> ifEnabled(Finding finding) {
    return rules.contains(finding.rule()) ? Optional.of(finding) : Optional.empty();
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
    return new Finding(rule, detail, /* cause= */ null);
  }
}
