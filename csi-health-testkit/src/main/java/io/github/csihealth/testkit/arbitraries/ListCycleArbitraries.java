package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.arbitraries.ListCycle.Page;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tuple;

/**
 * Generates list cycles from plans. Any series of plans gives a series that a driver may produce,
 * so shrinking can remove or simplify each plan. The first choice of each generator is the
 * simplest.
 */
final class ListCycleArbitraries {

  private static final int VOLUMES = 3;
  private static final int MAX_PLANS = 10;

  /** The number of pages that arrive of a list that does not fail. */
  private static final int ALL_PAGES = Integer.MAX_VALUE;

  private static final VolumeHealthCondition SLOW =
      new VolumeHealthCondition(DEGRADED, "Slow", /* message= */ "");
  private static final VolumeHealthCondition OFFLINE =
      new VolumeHealthCondition(INACCESSIBLE, "Offline", /* message= */ "");

  /** How a list shows a volume. */
  private enum Listing {
    /** With one entry, or with none if it is healthy. */
    USUAL,
    SKIPPED,
    /** With the same entry on two pages, even if it is healthy. */
    REPEATED,
    /** With each of its conditions on another page. */
    SPLIT
  }

  private record Volume(VolumeHealthReport health, Listing listing) {
    List<VolumeHealthReport> entries(boolean maySkip) {
      if (listing == Listing.REPEATED) {
        return List.of(health, health);
      }
      if (listing == Listing.SPLIT) {
        return health.faults().stream().map(VolumeHealthReport::of).toList();
      }
      boolean isOmitted = health.isHealthy() || (listing == Listing.SKIPPED && maySkip);
      return isOmitted ? List.of() : List.of(health);
    }
  }

  private record Plan(List<Volume> volumes, int pageSize, int pagesThatArrive) {
    /** Returns a plan with the same health, whose list is complete and has one entry per fault. */
    Plan undisturbed() {
      var usual = volumes.stream().map(volume -> new Volume(volume.health(), Listing.USUAL));
      return new Plan(usual.toList(), VOLUMES, ALL_PAGES);
    }
  }

  private ListCycleArbitraries() {}

  static Arbitrary<List<ListCycle>> series() {
    Arbitrary<VolumeHealthReport> health =
        Arbitraries.frequency(
            Tuple.of(3, HEALTHY),
            Tuple.of(2, VolumeHealthReport.of(SLOW)),
            Tuple.of(1, VolumeHealthReport.of(OFFLINE)),
            Tuple.of(2, VolumeHealthReport.of(SLOW, OFFLINE)));
    Arbitrary<Listing> listings =
        Arbitraries.frequency(
            Tuple.of(3, Listing.USUAL),
            Tuple.of(3, Listing.SKIPPED),
            Tuple.of(1, Listing.REPEATED),
            Tuple.of(1, Listing.SPLIT));
    Arbitrary<Integer> pagesThatArrive =
        Arbitraries.frequency(
            Tuple.of(9, ALL_PAGES), Tuple.of(1, 0), Tuple.of(1, 1), Tuple.of(1, 2));
    return Combinators.combine(
            Combinators.combine(health, listings).as(Volume::new).list().ofSize(VOLUMES),
            Arbitraries.of(VOLUMES, 2, 1),
            pagesThatArrive)
        .as(Plan::new)
        .list()
        .ofMinSize(1)
        .ofMaxSize(MAX_PLANS)
        .withSizeDistribution(RandomDistribution.uniform())
        .map(ListCycleArbitraries::cycles)
        .withoutEdgeCases();
  }

  private static List<ListCycle> cycles(List<Plan> plans) {
    var all = new ArrayList<>(plans);
    all.add(plans.getLast().undisturbed());
    all.add(plans.getLast().undisturbed());
    var cycles = new ArrayList<ListCycle>();
    for (Plan plan : all) {
      cycles.add(cycle(plan, cycles.isEmpty() ? Set.of() : omittedBy(cycles.getLast())));
    }
    return List.copyOf(cycles);
  }

  /** Returns the volumes that a complete list omits, or none for a failed list. */
  private static Set<String> omittedBy(ListCycle cycle) {
    if (cycle.fails()) {
      return Set.of();
    }
    var omitted = new LinkedHashMap<>(cycle.actual()).keySet();
    cycle.pages().forEach(page -> omitted.removeAll(page.entries().keySet()));
    return Set.copyOf(omitted);
  }

  /**
   * No rule could keep a fault that two lists in a row skip, so {@code omitted} are not skipped.
   */
  private static ListCycle cycle(Plan plan, Set<String> omitted) {
    var actual = new LinkedHashMap<String, VolumeHealthReport>();
    var pages = new ArrayList<Map<String, VolumeHealthReport>>();
    pages.add(new LinkedHashMap<>());
    for (Volume volume : plan.volumes()) {
      String handle = "vol-" + (actual.size() + 1);
      actual.put(handle, volume.health());
      for (VolumeHealthReport entry : volume.entries(/* maySkip= */ !omitted.contains(handle))) {
        if (pages.getLast().size() == plan.pageSize() || pages.getLast().containsKey(handle)) {
          pages.add(new LinkedHashMap<>());
        }
        pages.getLast().put(handle, entry);
      }
    }
    return new ListCycle(withTokens(pages, plan.pagesThatArrive()), actual);
  }

  private static List<Page> withTokens(List<Map<String, VolumeHealthReport>> all, int arriving) {
    var pages = new ArrayList<Page>();
    for (int number = 1; number <= Math.min(all.size(), arriving); number++) {
      boolean isLast = number == all.size() && arriving == ALL_PAGES;
      pages.add(new Page(all.get(number - 1), isLast ? "" : "page-" + (number + 1)));
    }
    return pages;
  }
}
