package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_RPCS_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.ONE_ABSENCE_IS_NO_RECOVERY;
import static io.github.csihealth.testkit.contract.Habits.AfterError.BACKS_OFF;
import static io.github.csihealth.testkit.contract.Habits.AfterError.RETRIES_AT_ONCE;
import static io.github.csihealth.testkit.contract.Habits.AfterError.WAITS_FOR_NEXT_POLL;
import static io.github.csihealth.testkit.contract.Habits.Baseline.OWN_MEMORY;
import static io.github.csihealth.testkit.contract.Habits.Baseline.STORED_STATUS;
import static io.github.csihealth.testkit.contract.Habits.ClockReads.IN_EACH_POLL;
import static io.github.csihealth.testkit.contract.Habits.ClockReads.NEVER;
import static io.github.csihealth.testkit.contract.Habits.ClockReads.ONLY_TO_WRITE;
import static io.github.csihealth.testkit.contract.Habits.Source.GET;
import static io.github.csihealth.testkit.contract.Habits.Source.LIST;
import static io.github.csihealth.testkit.contract.Habits.Source.VENDOR_API;
import static java.util.concurrent.TimeUnit.HOURS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.TestOutcomes;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The default contract accepts a correct controller, whatever its habits. */
@Tag("slow")
@Timeout(value = 1, unit = HOURS) // Most tests run the whole contract.
class CorrectControllersTest {

  private final ContractOptions options = new ContractOptions();
  @AutoClose private final ContractFixture contract = new ContractFixture(options);

  /** Each value of each habit is in one of these rows. */
  static List<Habits> eachHabit() {
    return List.of(
        new Habits(IN_EACH_POLL, LIST, RETRIES_AT_ONCE, OWN_MEMORY),
        new Habits(ONLY_TO_WRITE, VENDOR_API, BACKS_OFF, STORED_STATUS),
        new Habits(NEVER, GET, WAITS_FOR_NEXT_POLL, STORED_STATUS));
  }

  /** Together with {@link #eachHabit}, these rows have each pair of values of two habits. */
  static List<Habits> remainingPairs() {
    return List.of(
        new Habits(IN_EACH_POLL, GET, BACKS_OFF, OWN_MEMORY),
        new Habits(IN_EACH_POLL, VENDOR_API, WAITS_FOR_NEXT_POLL, STORED_STATUS),
        new Habits(ONLY_TO_WRITE, LIST, WAITS_FOR_NEXT_POLL, OWN_MEMORY),
        new Habits(ONLY_TO_WRITE, GET, RETRIES_AT_ONCE, STORED_STATUS),
        new Habits(NEVER, LIST, BACKS_OFF, STORED_STATUS),
        new Habits(NEVER, VENDOR_API, RETRIES_AT_ONCE, OWN_MEMORY));
  }

  @ParameterizedTest
  @MethodSource("eachHabit")
  void eachHabitPasses(Habits habits) throws Exception {
    assertPassesAllApplicableRules(contractFor(habits), habits);
  }

  @Tag("nightly")
  @ParameterizedTest
  @MethodSource("remainingPairs")
  void eachPairOfHabitsPasses(Habits habits) throws Exception {
    assertPassesAllApplicableRules(contractFor(habits), habits);
  }

  static Stream<Arguments> eachHabitWithEachNumberOfStatuses() {
    return eachHabit().stream()
        .flatMap(habits -> Stream.of(1, 2, 3).map(statuses -> Arguments.of(habits, statuses)));
  }

  @Tag("nightly")
  @ParameterizedTest
  @MethodSource("eachHabitWithEachNumberOfStatuses")
  void eachNumberOfStatusesPasses(Habits habits, int statuses) throws Exception {
    assertPassesAllApplicableRules(new LimitedContract(habits, statuses), habits);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void flaggingAnUnlistedVolumePasses(int statuses) throws Exception {
    var habits = new Habits(IN_EACH_POLL, VENDOR_API, WAITS_FOR_NEXT_POLL, STORED_STATUS);
    var limited = new LimitedContract(habits, statuses);
    limited.configure(options);
    contract.open(limited::start);

    contract.assertPasses(ONE_ABSENCE_IS_NO_RECOVERY);
  }

  @Test
  void theTablesCoverEachHabitAndEachPair() {
    var all = new HashSet<Habits>();
    for (var clock : Habits.ClockReads.values()) {
      for (var source : Habits.Source.values()) {
        for (var afterError : Habits.AfterError.values()) {
          for (var baseline : Habits.Baseline.values()) {
            all.add(new Habits(clock, source, afterError, baseline));
          }
        }
      }
    }

    assertThat(combinations(eachHabit(), /* size= */ 1))
        .isEqualTo(combinations(all, /* size= */ 1));
    assertThat(combinations(Iterables.concat(eachHabit(), remainingPairs()), /* size= */ 2))
        .isEqualTo(combinations(all, /* size= */ 2));
  }

  /**
   * In a paging gap, a few lists in a row skip unhealthy volumes. {@link GapPlayer} gives a gap up
   * after 20 polls.
   */
  @ParameterizedTest
  @ValueSource(
      ints = {
        6, // At least three lists in 20 polls.
        7, // Two or three lists.
        13, // One or two lists.
        20 // Only one list.
      })
  void listingOnlyInSomePollsPasses(int pollsPerList) throws Exception {
    var habits = new Habits(IN_EACH_POLL, LIST, WAITS_FOR_NEXT_POLL, STORED_STATUS);
    contract.open(env ->
        ControllerUnderTest.stepped(
            new CorrectController(env, habits).listingOnceIn(pollsPerList)::poll));

    contract.assertPasses(FAILED_RPCS_CLEAR_NOTHING, ONE_ABSENCE_IS_NO_RECOVERY);
  }

  /** Returns each set of {@code size} habits that some row has together. */
  private static Set<Set<Object>> combinations(Iterable<Habits> rows, int size) {
    var combinations = new HashSet<Set<Object>>();
    for (Habits row : rows) {
      Set<Object> habits = Set.of(row.clock(), row.source(), row.afterError(), row.baseline());
      combinations.addAll(Sets.combinations(habits, size));
    }
    return combinations;
  }

  private static ControllerContract contractFor(Habits habits) {
    return new ControllerContract() {
      @Override
      protected ControllerUnderTest start(ContractEnvironment env) {
        return ControllerUnderTest.stepped(new CorrectController(env, habits)::poll);
      }
    };
  }

  /**
   * The contract for a storage system whose three conditions have this many statuses. Its
   * controller flags unlisted volumes: it stores a fault for each that a vendor API omits.
   */
  private static final class LimitedContract extends ControllerContract {
    private final Habits habits;
    private final int statuses;

    LimitedContract(Habits habits, int statuses) {
      this.habits = habits;
      this.statuses = statuses;
    }

    @Override
    protected ControllerUnderTest start(ContractEnvironment env) {
      return ControllerUnderTest.stepped(
          new CorrectController(env, habits).flaggingUnlistedVolumes()::poll);
    }

    @Override
    protected void configure(ContractOptions options) {
      int maxPerReport = 2;
      options.conditions(maxPerReport, condition(0), condition(1), condition(2));
    }

    private VolumeHealthCondition condition(int index) {
      var status = List.of(INACCESSIBLE, DEGRADED, DATA_LOSS).get(index % statuses);
      return new VolumeHealthCondition(status, "Fault" + index, "");
    }
  }

  private static void assertPassesAllApplicableRules(ControllerContract whole, Habits habits)
      throws Exception {
    TestOutcomes outcomes = ContractFixture.runTests(whole, anyTestName -> true);

    assertThat(outcomes.failures()).isEmpty();
    assertThat(outcomes.skips()).containsOnlyKeys(inapplicableRules(habits));
  }

  /** The controller neither watches nor pages the API server. Other skips depend on its habits. */
  private static Set<String> inapplicableRules(Habits habits) {
    Set<String> rules = Sets.newHashSet("WATCHES_ARE_RESUMED", "ALL_API_PAGES_ARE_READ");
    if (habits.clock() == NEVER) {
      rules.add("REPORTS_ARE_NOT_DELAYED");
    }
    if (habits.source() == VENDOR_API) {
      rules.addAll(
          List.of(
              "ALL_PAGES_ARE_READ",
              "REPEATED_ENTRIES_ARE_TOLERATED",
              "HUNG_RPCS_TIME_OUT",
              "DRIVERS_WITHOUT_LIST_ARE_POLLED"));
    }
    return rules;
  }
}
