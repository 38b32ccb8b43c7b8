package io.github.csihealth.testkit.arbitraries;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.RecoveryTracker;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The generated list cycles pass correct rules for recovery, and fail those with a bug. */
class ListCyclesTest {

  enum Bug {
    NONE,
    ONE_OMISSION_CLEARS,
    A_PAGE_COUNTS_AS_A_LIST,
    A_FAILED_LIST_KEEPS_THE_COUNT,
    A_FAILED_LIST_COUNTS,
    A_DUPLICATE_OVERWRITES,
    AN_ENTRY_KEEPS_THE_COUNT,
    NOTHING_RECOVERS
  }

  /** A rule as a user would write it. */
  private record PlainRule(Bug bug, Multiset<String> omissions) {
    PlainRule(Bug bug) {
      this(bug, HashMultiset.create());
    }

    Map<String, VolumeHealthReport> poll(ListCycle cycle) {
      if (cycle.fails() && bug != Bug.A_FAILED_LIST_COUNTS) {
        if (bug != Bug.A_FAILED_LIST_KEEPS_THE_COUNT) {
          omissions.clear();
        }
        return Map.of();
      }
      var reports = new HashMap<String, VolumeHealthReport>();
      for (ListCycle.Page page : cycle.pages()) {
        page.entries()
            .forEach((volume, entry) ->
                reports.merge(
                    volume, entry, (a, b) -> bug == Bug.A_DUPLICATE_OVERWRITES ? b : a.plus(b)));
        if (bug == Bug.A_PAGE_COUNTS_AS_A_LIST && !page.nextToken().isEmpty()) {
          omissions.addAll(cycle.actual().keySet());
        }
      }
      omissions.addAll(cycle.actual().keySet());
      if (bug == Bug.AN_ENTRY_KEEPS_THE_COUNT) {
        reports.keySet().forEach(omissions::remove);
      } else {
        omissions.removeAll(reports.keySet());
      }
      int needed = bug == Bug.ONE_OMISSION_CLEARS ? 1 : 2;
      for (String volume : omissions.elementSet()) {
        if (omissions.count(volume) >= needed && bug != Bug.NOTHING_RECOVERS) {
          reports.putIfAbsent(volume, VolumeHealthReport.HEALTHY);
        }
      }
      return reports;
    }
  }

  /** Whether each known report is true, and the last cycle's reports are the whole truth. */
  private static boolean holds(
      List<ListCycle> cycles, Function<ListCycle, Map<String, VolumeHealthReport>> rule) {
    Map<String, VolumeHealthReport> reports = Map.of();
    for (ListCycle cycle : cycles) {
      reports = rule.apply(cycle);
      for (var entry : reports.entrySet()) {
        VolumeHealthReport report = entry.getValue();
        if (!report.isUnknown() && !report.equals(cycle.actual().get(entry.getKey()))) {
          return false;
        }
      }
    }
    return reports.equals(cycles.getLast().actual());
  }

  @Provide
  Arbitrary<List<ListCycle>> cycles() {
    return HealthArbitraries.listCycles();
  }

  @Property(tries = 1000)
  boolean aPlainRulePasses(@ForAll("cycles") List<ListCycle> cycles) {
    return holds(cycles, new PlainRule(Bug.NONE)::poll);
  }

  @Property(tries = 1000)
  boolean theTrackerPasses(@ForAll("cycles") List<ListCycle> cycles, @ForAll boolean hasCall) {
    var tracker = RecoveryTracker.of();
    return holds(
        cycles,
        cycle -> {
          var poll = tracker.startPoll(cycle.actual().keySet());
          for (ListCycle.Page page : cycle.pages()) {
            poll.listed(page.entries());
            poll.pageEnded(page.nextToken());
          }
          if (cycle.fails()) {
            poll.listFailed();
          }
          if (hasCall && !cycle.fails() && cycle.pages().size() > 1) {
            poll.volumesToCall(List.of())
                .forEach(volume -> poll.callSucceeded(volume, cycle.actual().get(volume)));
          }
          return poll.finish();
        });
  }

  /** The number of cycles includes the two with which each series ends. */
  @ParameterizedTest
  @CsvSource({
    "ONE_OMISSION_CLEARS, 3",
    "A_PAGE_COUNTS_AS_A_LIST, 3",
    "A_FAILED_LIST_KEEPS_THE_COUNT, 5",
    "A_FAILED_LIST_COUNTS, 4",
    "A_DUPLICATE_OVERWRITES, 3",
    "AN_ENTRY_KEEPS_THE_COUNT, 5",
    "NOTHING_RECOVERS, 3"
  })
  void eachBugIsFoundWithin100TriesAndShrunk(Bug bug, int maxCycles) {
    for (long seed = 1; seed <= 5; seed++) {
      List<ListCycle> shrunk =
          Counterexamples.find(
              cycles(), /* tries= */ 100, seed, each -> holds(each, new PlainRule(bug)::poll));
      assertThat(shrunk).as("seed %s", seed).hasSizeLessThanOrEqualTo(maxCycles);
    }
  }
}
