package io.github.csihealth.testkit.cluster;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;

/** Makes the random choices for a {@link TestCluster}. {@link ClusterObjects} writes their JSON. */
final class ClusterGenerator {

  /** How a PVC and its PV are bound to each other. */
  enum Binding {
    BOUND,

    /** The PVC has no PV yet. */
    PENDING,

    /** The PVC was deleted and recreated, and the PV still refers to the old PVC. */
    RECREATED,

    /** The PV belongs to another driver. */
    OTHER_DRIVER
  }

  /**
   * The health of a volume or a storage backend.
   *
   * @param stored the conditions that Kubernetes has stored, which are all valid
   * @param reported the CSI message that the driver sends now, which may be invalid
   * @param age how long ago the conditions were stored; negative if the writer's clock is ahead
   * @param <C> the type of the conditions
   * @param <M> the type of the CSI message
   */
  record Health<C, M>(List<C> stored, M reported, Duration age) {}

  /** The stored conditions, and the conditions that the driver reports now. */
  private record Conditions<C>(List<C> stored, List<C> reported) {}

  /** An edge case that a volume can have in addition to its binding and its health. */
  enum Oddity {
    /** A newer API server has stored a status that this version does not know. */
    UNKNOWN_STATUS,

    /** Another pod uses the same PVC. */
    SHARED,

    /** Another namespace has a PVC of the same name. */
    NAMESAKE
  }

  record Volume(
      Binding binding, Health<VolumeHealthCondition, VolumeHealth> health, Set<Oddity> oddities) {}

  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
  private static final int MAX_STORED_CONDITIONS = 3;

  private ClusterGenerator() {}

  static Arbitrary<TestCluster> clusters() {
    return Combinators.combine(
            Arbitraries.of("disk.example.com", "csi.vendor.io"),
            Arbitraries.longs().between(0, Duration.ofDays(1).toMillis()).map(START::plusMillis),
            volumes().list().ofMinSize(1).ofMaxSize(4),
            storageHealth().list().ofMinSize(1).ofMaxSize(2))
        .as((driver, now, volumes, nodes) ->
            new ClusterObjects(driver, now).cluster(volumes, nodes))
        .withoutEdgeCases(); // Their combinations would use up all tries of a property.
  }

  private static Arbitrary<Volume> volumes() {
    Arbitrary<Binding> bindings =
        Arbitraries.frequency(
            Tuple.of(12, Binding.BOUND),
            Tuple.of(1, Binding.PENDING),
            Tuple.of(1, Binding.RECREATED),
            Tuple.of(1, Binding.OTHER_DRIVER));
    Arbitrary<Set<Oddity>> oddities =
        Arbitraries.frequencyOf(
            Tuple.of(4, Arbitraries.just(Set.of())),
            Tuple.of(1, Arbitraries.of(Oddity.class).set()));
    return Combinators.combine(bindings, volumeHealth(), oddities).as(Volume::new);
  }

  private static Arbitrary<Health<VolumeHealthCondition, VolumeHealth>> volumeHealth() {
    return health(
        HealthArbitraries.volumeConditionLists(),
        HealthArbitraries.invalidVolumeConditionLists(),
        lists ->
            HealthArbitraries.volumeUpdates(
                    lists.map(list -> new VolumeHealthStatus(list, /* lastTransitionTime= */ null)))
                .map(update -> new Conditions<>(update.stored().conditions(), update.reported())),
        HealthArbitraries::volumeHealth);
  }

  private static Arbitrary<Health<StorageHealthCondition, NodeGetStorageHealthResponse>>
      storageHealth() {
    return health(
        HealthArbitraries.storageConditionLists(),
        HealthArbitraries.invalidStorageConditionLists(),
        lists ->
            HealthArbitraries.storageUpdates(lists.map(StorageHealthStatus::new))
                .map(update -> new Conditions<>(update.stored().conditions(), update.reported())),
        HealthArbitraries::nodeStorageResponses);
  }

  /**
   * Generates a few stored conditions, and a report that is usually equal or close to them.
   *
   * @param valid generates lists of valid conditions
   * @param invalid generates lists that violate the CSI specification
   * @param withSimilarReport pairs each list of stored conditions with an equal or similar report
   * @param toMessage turns reported conditions into the CSI message that carries them
   */
  private static <C, M> Arbitrary<Health<C, M>> health(
      Arbitrary<List<C>> valid,
      Arbitrary<List<C>> invalid,
      Function<Arbitrary<List<C>>, Arbitrary<Conditions<C>>> withSimilarReport,
      Function<Arbitrary<List<C>>, Arbitrary<M>> toMessage) {
    // From ten minutes in the future to more than half a year ago.
    Arbitrary<Duration> ages =
        Arbitraries.of(-600, -1, 0, 1, 60, 600, 1_000_000, 20_000_000).map(Duration::ofSeconds);
    Arbitrary<List<C>> stored =
        valid.map(list -> list.stream().limit(MAX_STORED_CONDITIONS).toList());
    Arbitrary<Conditions<C>> pairs =
        Arbitraries.frequencyOf(
            Tuple.of(14, withSimilarReport.apply(stored)),
            Tuple.of(1, Combinators.combine(stored, valid).as(Conditions<C>::new)),
            Tuple.of(2, Combinators.combine(stored, invalid).as(Conditions<C>::new)));
    return Combinators.combine(pairs, ages)
        .flatAs((pair, age) ->
            toMessage
                .apply(Arbitraries.just(pair.reported()))
                .map(message -> new Health<>(pair.stored(), message, age)));
  }
}
