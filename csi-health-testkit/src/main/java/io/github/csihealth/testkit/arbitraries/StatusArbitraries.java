package io.github.csihealth.testkit.arbitraries;

import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;

/** Generates stored health: conditions with transition times. */
final class StatusArbitraries {

  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  private StatusArbitraries() {}

  static <C extends HealthCondition<C>> Arbitrary<List<C>> accepted(
      ConditionArbitraries<C> conditions, KubernetesVersion version) {
    if (version == KubernetesVersion.V1_37) {
      return conditions.lists();
    }
    C unknown = conditions.unknown().apply("");
    return Arbitraries.frequencyOf(
        Tuple.of(14, conditions.lists()),
        Tuple.of(1, Arbitraries.just(List.of(unknown))),
        Tuple.of(1, conditions.valid().map(known -> List.of(known, unknown))));
  }

  /** A status cannot hold duplicates. */
  static <C extends HealthCondition<C>> Arbitrary<List<C>> rejected(
      ConditionArbitraries<C> conditions) {
    return Arbitraries.frequencyOf(
        Tuple.of(3, conditions.withInvalidCondition()), Tuple.of(1, conditions.tooMany()));
  }

  static Arbitrary<VolumeHealthStatus> volume(
      Arbitrary<List<VolumeHealthCondition>> lists, KubernetesVersion version) {
    return Combinators.combine(lists, times(), Arbitraries.of(false, true))
        .as(
            (list, time, hasRecovered) ->
                list.isEmpty() && !hasRecovered
                    ? VolumeHealthStatus.ABSENT
                    : new VolumeHealthStatus(list, time, version != KubernetesVersion.V1_37))
        .withoutEdgeCases();
  }

  /** The kubelet stores times and explicit health from v1.38 on. */
  static Arbitrary<StorageHealthStatus> storage(
      Arbitrary<List<StorageHealthCondition>> lists, KubernetesVersion version) {
    return Combinators.combine(lists, times(), Arbitraries.of(false, true))
        .as(
            (list, time, hasTimes) ->
                hasTimes
                    ? new StorageHealthStatus(
                        IntStream.range(0, list.size())
                            .mapToObj(i -> list.get(i).since(time.minusSeconds(i)))
                            .toList(),
                        version != KubernetesVersion.V1_37,
                        time)
                    : new StorageHealthStatus(list))
        .withoutEdgeCases();
  }

  private static Arbitrary<Instant> times() {
    return Arbitraries.integers().between(0, 86_400).map(START::minusSeconds);
  }
}
