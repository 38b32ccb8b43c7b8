package io.github.csihealth.testkit.arbitraries;

import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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
    Arbitrary<List<C>> mixed =
        Combinators.combine(conditions.storedUnknownLists(), conditions.lists())
            .as(
                (unknown, known) ->
                    Stream.concat(unknown.stream(), known.stream())
                        .limit(ConditionArbitraries.MAX_SIZE)
                        .toList());
    return Arbitraries.frequencyOf(
        Tuple.of(15, conditions.lists()),
        Tuple.of(1, conditions.storedUnknownLists()),
        Tuple.of(2, mixed));
  }

  /** A status cannot hold duplicates. */
  static <C extends HealthCondition<C>> Arbitrary<List<C>> rejected(
      ConditionArbitraries<C> conditions) {
    return Arbitraries.frequencyOf(
        Tuple.of(3, conditions.withInvalidCondition()), Tuple.of(1, conditions.tooMany()));
  }

  static Arbitrary<VolumeHealthStatus> volume(
      Arbitrary<List<VolumeHealthCondition>> lists, KubernetesVersion version) {
    return Combinators.combine(
            lists,
            times(),
            explicitHealth(version),
            Arbitraries.frequency(Tuple.of(1, false), Tuple.of(2, true)))
        .as(
            (list, time, isHealthy, isStored) ->
                list.isEmpty() && !isStored
                    ? VolumeHealthStatus.ABSENT
                    : new VolumeHealthStatus(list, time.orElse(null), isHealthy))
        .withoutEdgeCases();
  }

  static Arbitrary<StorageHealthStatus> storage(
      Arbitrary<List<StorageHealthCondition>> lists, KubernetesVersion version) {
    return Combinators.combine(
            lists, times().list().ofMinSize(1).ofMaxSize(3), explicitHealth(version))
        .as(
            (list, times, isHealthy) ->
                new StorageHealthStatus(
                    IntStream.range(0, list.size())
                        .mapToObj(i -> list.get(i).since(times.get(i % times.size()).orElse(null)))
                        .toList(),
                    isHealthy,
                    times.get(0).orElse(null)))
        .withoutEdgeCases();
  }

  private static Arbitrary<Boolean> explicitHealth(KubernetesVersion version) {
    return version == KubernetesVersion.V1_37
        ? Arbitraries.just(false)
        : Arbitraries.of(false, true);
  }

  /**
   * Each time is optional in the API. A missing one is last, so that it does not look essential.
   */
  private static Arbitrary<Optional<Instant>> times() {
    Arbitrary<Optional<Instant>> present =
        Arbitraries.integers().between(0, 86_400).map(age -> Optional.of(START.minusSeconds(age)));
    return Arbitraries.frequencyOf(
        Tuple.of(3, present), Tuple.of(1, Arbitraries.just(Optional.empty())));
  }
}
