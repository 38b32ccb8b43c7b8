package io.github.csihealth.testkit.assertions;

import com.google.common.base.Preconditions;
import com.google.common.collect.Iterables;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.StorageHealthCondition;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.assertj.core.api.AbstractObjectAssert;
import org.jspecify.annotations.Nullable;

/**
 * Assertions on the health of one volume or storage backend. Create them with {@link
 * HealthAssertions}.
 *
 * @param <A> the type of the object under test
 * @param <S> the type of a condition's status
 * @param <C> the type of the conditions
 */
public final class HealthAssert<A, S, C extends HealthCondition<C>>
    extends AbstractObjectAssert<HealthAssert<A, S, C>, A> {

  private final Function<A, Observed<C>> reader;
  private final Function<C, S> statusOf;

  /**
   * The conditions that the last {@link #hasCondition} and the assertions after it have matched.
   */
  private List<C> selected = List.of();

  HealthAssert(A actual, Function<A, Observed<C>> reader, Function<C, S> statusOf) {
    super(actual, HealthAssert.class);
    this.reader = reader;
    this.statusOf = statusOf;
    info.useRepresentation(new HealthRepresentation(info.representation()));
  }

  /**
   * Verifies that nothing is adverse, unknown or unreadable. An object with no stored health
   * passes, because that is how Kubernetes v1.37 stores a healthy volume. To distinguish it from
   * explicitly healthy, use {@link #hasState}.
   */
  public HealthAssert<A, S, C> isHealthy() {
    return check(health().isHealthy(), "to be healthy");
  }

  /** Verifies that there is a recognized adverse condition. */
  public HealthAssert<A, S, C> isUnhealthy() {
    return hasState(HealthState.UNHEALTHY);
  }

  /**
   * Verifies that the health is unrecognized or unreadable, with no adverse condition. Unlike
   * {@code HealthReport.isUnknown()}, it is not satisfied by a partly unknown report.
   */
  public HealthAssert<A, S, C> isUnknown() {
    boolean isWhollyUnknown = health().state() == HealthState.UNKNOWN;
    boolean isPartlyUnknown =
        actual instanceof HealthReport<?> report
            && report.outcome() == HealthReport.Outcome.PARTLY_UNKNOWN;
    String advice =
        isPartlyUnknown
            ? "\nThe report is only partly unknown. To accept that, use assertThat(report.isUnknown()).isTrue()"
            : "";
    return check(isWhollyUnknown, "to be UNKNOWN", advice);
  }

  /**
   * Verifies that the health has the given state. An object with unreadable parts and no conditions
   * counts as unknown.
   */
  public HealthAssert<A, S, C> hasState(HealthState expected) {
    return check(health().state() == expected, "to be " + expected);
  }

  /** Verifies that nothing is unreadable, and that a report or response needs no repair. */
  public HealthAssert<A, S, C> hasNoProblems() {
    return check(health().problems().isEmpty(), "to have no problems");
  }

  /**
   * Verifies that a condition with this status and reason is present, and selects it for {@link
   * #withMessage} and {@link #since}. If several storage conditions differ only in their modes, one
   * of them must satisfy all of the chained assertions.
   */
  public HealthAssert<A, S, C> hasCondition(S status, String reason) {
    selected = find(status, reason);
    return check(!selected.isEmpty(), "to have condition " + status + "/" + reason);
  }

  /**
   * Verifies that no condition has this status and reason. It also fails if anything is unknown or
   * unreadable, because the absence is then uncertain.
   */
  public HealthAssert<A, S, C> doesNotHaveCondition(S status, String reason) {
    return check(
        health().isCertain() && find(status, reason).isEmpty(),
        "to be known and not to have condition " + status + "/" + reason);
  }

  /**
   * Verifies that the conditions are exactly the given ones, including their messages and modes,
   * but ignoring order and transition times. With an empty list, this is {@link #isHealthy}.
   */
  public HealthAssert<A, S, C> hasExactlyConditions(List<C> expected) {
    if (expected.isEmpty()) {
      return isHealthy();
    }
    var unexpected = new ArrayList<>(health().conditions());
    var missing = new ArrayList<C>();
    for (C wanted : expected) {
      int index = Iterables.indexOf(unexpected, found -> equalsIgnoringTime(found, wanted));
      if (index < 0) {
        missing.add(wanted);
      } else {
        unexpected.remove(index);
      }
    }
    return check(
        missing.isEmpty() && unexpected.isEmpty(),
        "to have exactly the given conditions"
            + ConditionText.lines("missing: ", missing)
            + ConditionText.lines("unexpected: ", unexpected));
  }

  /**
   * Verifies the message of the condition that {@link #hasCondition} has selected.
   *
   * @throws IllegalStateException if {@code hasCondition} was not called first
   */
  public HealthAssert<A, S, C> withMessage(String expected) {
    Preconditions.checkState(!selected.isEmpty(), "call hasCondition before withMessage");
    return narrowSelection(c -> c.message().equals(expected), "with message \"" + expected + "\"");
  }

  /**
   * Verifies the {@code lastTransitionTime}, truncated to seconds. If {@link #hasCondition} has
   * selected a storage condition, this checks the time of that condition, and otherwise that of the
   * status. Reports and CSI responses have no transition time, so it fails for them.
   */
  public HealthAssert<A, S, C> since(Instant expected) {
    Instant time = expected.truncatedTo(ChronoUnit.SECONDS);
    if (selected.isEmpty()) {
      return checkTimeOfStatus(time);
    }
    return narrowSelection(c -> time.equals(transitionTimeOf(c)), "since " + time);
  }

  private HealthAssert<A, S, C> checkTimeOfStatus(Instant expected) {
    boolean hasOwnTimes =
        health().conditions().stream().anyMatch(StorageHealthCondition.class::isInstance);
    String advice =
        hasOwnTimes
            ? "\nEach storage condition has its own time. Call hasCondition(status, reason).since(time)"
            : "";
    return check(
        expected.equals(health().time()), "to have lastTransitionTime " + expected, advice);
  }

  /** Returns a storage condition's own time. A volume condition has the time of its status. */
  private @Nullable Instant transitionTimeOf(C condition) {
    if (condition instanceof StorageHealthCondition storage) {
      return storage.lastTransitionTime();
    }
    return health().time();
  }

  private boolean equalsIgnoringTime(C found, C wanted) {
    boolean hasSameStatusReasonAndModes = found.compareTo(wanted) == 0;
    return hasSameStatusReasonAndModes && found.message().equals(wanted.message());
  }

  /** Keeps only the selected conditions that match, and fails if none is left. */
  private HealthAssert<A, S, C> narrowSelection(Predicate<C> matches, String detail) {
    C first = selected.get(0);
    selected = selected.stream().filter(matches).toList();
    return check(
        !selected.isEmpty(),
        "to have condition %s/%s %s".formatted(statusOf.apply(first), first.reason(), detail));
  }

  private List<C> find(S status, String reason) {
    return health().conditions().stream()
        .filter(c -> statusOf.apply(c).equals(status) && c.reason().equals(reason))
        .toList();
  }

  private Observed<C> health() {
    isNotNull();
    return reader.apply(actual);
  }

  private HealthAssert<A, S, C> check(boolean holds, String expectation) {
    return check(holds, expectation, "");
  }

  private HealthAssert<A, S, C> check(boolean holds, String expectation, String advice) {
    if (!holds) {
      String subject =
          actual instanceof Claim claim
              ? "PVC " + claim.namespace() + "/" + claim.name()
              : actual.getClass().getSimpleName();
      throw failure("Expecting %s %s%nbut it is %s%s", subject, expectation, health(), advice);
    }
    return this;
  }
}
