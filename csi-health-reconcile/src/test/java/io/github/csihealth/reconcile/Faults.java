package io.github.csihealth.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.statistics.Statistics;

/** Faults that can be told apart, and assertions on what became of them. */
final class Faults {

  /** How many conditions fit into a report. */
  private static final int LIMIT = 16;

  private Faults() {}

  /** The faults that two checks find. Each list fits into a report; both together may not. */
  record Two<C>(List<C> first, List<C> second) {
    List<C> all() {
      return ImmutableList.copyOf(Iterables.concat(first, second));
    }
  }

  static Arbitrary<Two<VolumeHealthCondition>> ofVolume() {
    Arbitrary<VolumeHealthCondition> conditions =
        Arbitraries.of(VolumeHealthStatusType.class)
            .map(status -> new VolumeHealthCondition(status, "", ""));
    return twoLists(conditions);
  }

  static Arbitrary<Two<StorageHealthCondition>> ofStorage() {
    Arbitrary<StorageHealthCondition> conditions =
        Combinators.combine(
                Arbitraries.of(StorageHealthStatusType.class),
                Arbitraries.of(AccessMode.class).injectNull(0.5),
                Arbitraries.of(VolumeMode.class).injectNull(0.5))
            .as((status, accessMode, volumeMode) ->
                new StorageHealthCondition(status, "", "", accessMode, volumeMode, null));
    return twoLists(conditions);
  }

  private static <C extends HealthCondition<C>> Arbitrary<Two<C>> twoLists(
      Arbitrary<C> conditions) {
    return conditions
        .filter(HealthCondition::isKnown)
        .list()
        .ofMinSize(2)
        .ofMaxSize(2 * LIMIT)
        .withSizeDistribution(RandomDistribution.uniform())
        .map(Faults::labeled)
        .map(all ->
            new Two<>(all.subList(0, all.size() / 2), all.subList(all.size() / 2, all.size())))
        .withoutEdgeCases();
  }

  /** Starts the reason and the message of each condition with a label of its own. */
  private static <C extends HealthCondition<C>> List<C> labeled(List<C> conditions) {
    var labeled = new ArrayList<C>();
    for (C condition : conditions) {
      String label = "Fault" + labeled.size() + "x";
      labeled.add(condition.with(label + condition.reason(), label + condition.message()));
    }
    return labeled;
  }

  /** Returns the label that the message begins with, such as "Fault3x". */
  static String label(HealthCondition<?> condition) {
    return condition.message().substring(0, condition.message().indexOf('x') + 1);
  }

  /** Returns 0 for the most severe status. */
  private static int rank(HealthCondition<?> condition) {
    if (condition instanceof VolumeHealthCondition volume) {
      return volume.status().ordinal();
    }
    return ((StorageHealthCondition) condition).status().ordinal();
  }

  /** Returns the conditions that went in, and did not come out with their status and modes. */
  static <C extends HealthCondition<C>> List<C> lost(List<C> in, List<C> out) {
    var keys = new TreeSet<C>();
    out.forEach(condition -> keys.add(condition.with(label(condition), "")));
    return in.stream()
        .filter(condition -> !keys.contains(condition.with(label(condition), "")))
        .toList();
  }

  /**
   * Asserts that a fault is missing from {@code out} only if that list is full, and each condition
   * in it is at least as severe as the missing fault.
   */
  static <C extends HealthCondition<C>> void assertWorstStay(List<C> faults, List<C> out) {
    List<C> lost = lost(faults, out);
    for (C fault : lost) {
      assertThat(out)
          .as("what stays instead of %s", label(fault))
          .hasSize(LIMIT)
          .allMatch(kept -> rank(kept) <= rank(fault));
    }
    // The property fails unless at least five of its tries reach the limit.
    Statistics.label("loss").collect(!lost.isEmpty());
    Statistics.label("loss")
        .coverage(tries -> tries.check(true).percentage(percent -> percent >= 5));
  }
}
