package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.statistics.Statistics;

/**
 * Conditions for tests, and assertions on what became of them. The generated ones have labels, by
 * which they can be recognized after any repair.
 */
final class Faults {

  /** The most conditions that Kubernetes stores in one status. */
  private static final int MAX_CONDITIONS = 16;

  private Faults() {}

  static VolumeHealthCondition degraded(String reason, String message) {
    return new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, reason, message);
  }

  /** As many conditions as fit, with the reasons "R10" to "R25", which sort like their numbers. */
  static List<VolumeHealthCondition> sixteenDegraded() {
    return IntStream.range(10, 26).mapToObj(i -> degraded("R" + i, "")).toList();
  }

  /** Lists of valid, invalid and unrecognized conditions, of which many exceed the limit. */
  static Arbitrary<List<VolumeHealthCondition>> ofVolume() {
    Arbitrary<VolumeHealthCondition> conditions =
        Combinators.combine(Arbitraries.of(VolumeHealthStatusType.class), reasons(), messages())
            .as((status, reason, message) ->
                new VolumeHealthCondition(status, reason, message, /* statusText= */ "Novel"));
    return lists(conditions);
  }

  /** The counterpart of {@link #ofVolume} for storage. */
  static Arbitrary<List<StorageHealthCondition>> ofStorage() {
    Arbitrary<StorageHealthCondition> conditions =
        Combinators.combine(
                Arbitraries.of(StorageHealthStatusType.class),
                reasons(),
                messages(),
                Arbitraries.of(AccessMode.class).injectNull(0.7),
                Arbitraries.of(VolumeMode.class).injectNull(0.7))
            .as((status, reason, message, accessMode, volumeMode) ->
                new StorageHealthCondition(
                    status,
                    reason,
                    message,
                    accessMode,
                    volumeMode,
                    null,
                    /* statusText= */ "Novel"));
    return lists(conditions);
  }

  /** After a label, these are valid, invalid, and over the limit of 256 bytes. */
  private static Arbitrary<String> reasons() {
    return Arbitraries.of("", " is invalid", "g".repeat(300));
  }

  /** The last one is over the limit of 1024 bytes. */
  private static Arbitrary<String> messages() {
    return Arbitraries.of("", " \"a\"\n\u20ac", "m".repeat(1100));
  }

  private static <C extends HealthCondition<C>> Arbitrary<List<C>> lists(Arbitrary<C> conditions) {
    return Arbitraries.oneOf(
            conditions.list().ofMinSize(1).ofMaxSize(8),
            conditions
                .list()
                .ofMinSize(MAX_CONDITIONS + 1)
                .ofMaxSize(50)
                .withSizeDistribution(RandomDistribution.uniform()))
        .map(Faults::labeled)
        .withoutEdgeCases();
  }

  /** Starts the reason and the message of each condition with a label of its own, as "Fault7x". */
  private static <C extends HealthCondition<C>> List<C> labeled(List<C> conditions) {
    var labeled = new ArrayList<C>();
    for (C condition : conditions) {
      String label = "Fault" + labeled.size() + "x";
      labeled.add(condition.with(label + condition.reason(), label + condition.message()));
    }
    return labeled;
  }

  /** Returns the label that {@link #labeled} gave the condition. */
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

  /** Asserts that faults are lost only if 16 others stay, of which none is milder. */
  static <C extends HealthCondition<C>> void assertWorstStay(List<C> faults, List<C> out) {
    List<C> lost = lost(faults, out);
    for (C fault : lost) {
      assertThat(out)
          .as("what stays instead of %s", label(fault))
          .hasSize(MAX_CONDITIONS)
          .allMatch(kept -> rank(kept) <= rank(fault));
    }
    // The property proves nothing unless some of its tries lose a fault.
    Statistics.label("loss").collect(!lost.isEmpty());
    Statistics.label("loss")
        .coverage(tries -> tries.check(true).percentage(percent -> percent >= 5));
  }
}
