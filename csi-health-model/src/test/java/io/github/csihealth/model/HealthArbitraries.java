package io.github.csihealth.model;

import java.time.Instant;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/** Valid conditions and statuses. There are few keys, so that two values often share one. */
final class HealthArbitraries {

  private HealthArbitraries() {}

  static Arbitrary<VolumeHealthCondition> volumeConditions() {
    return Combinators.combine(Arbitraries.of(VolumeHealthStatusType.class), reasons(), messages())
        .as(VolumeHealthCondition::new);
  }

  static Arbitrary<VolumeHealthStatus> volumeStatuses() {
    return Combinators.combine(
            volumeConditions().list().ofMaxSize(6), times(), Arbitraries.of(true, false))
        .as(VolumeHealthStatus::new)
        .withoutEdgeCases();
  }

  static Arbitrary<StorageHealthStatus> storageStatuses() {
    return Combinators.combine(
            storageConditions().list().ofMaxSize(6), Arbitraries.of(true, false), times())
        .as(StorageHealthStatus::new)
        .withoutEdgeCases();
  }

  private static Arbitrary<StorageHealthCondition> storageConditions() {
    return Combinators.combine(
            Arbitraries.of(StorageHealthStatusType.class),
            reasons(),
            messages(),
            Arbitraries.of(AccessMode.class).injectNull(0.5),
            Arbitraries.of(VolumeMode.class).injectNull(0.5),
            times())
        .as(StorageHealthCondition::new);
  }

  private static Arbitrary<String> reasons() {
    return Arbitraries.of("PathLost", "Slow");
  }

  private static Arbitrary<String> messages() {
    return Arbitraries.of("", "1 of 2 paths", "\"a\"\n\u20ac");
  }

  /** Null, or whole seconds from 1970 to an arbitrary end in 2096. */
  private static Arbitrary<Instant> times() {
    return Arbitraries.longs()
        .between(0, 4_000_000_000L)
        .map(Instant::ofEpochSecond)
        .injectNull(0.3);
  }
}
