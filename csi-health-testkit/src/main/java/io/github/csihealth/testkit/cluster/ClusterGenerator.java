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

/** Decides what is random about a cluster; {@link ClusterObjects} writes the objects. */
final class ClusterGenerator {

  /** How a claim and its volume are bound to each other. */
  enum Binding {
    BOUND,

    /** The claim has no volume yet. */
    PENDING,

    /** The claim was deleted and created again; the volume still names the old one. */
    RECREATED,

    /** The volume is of another driver. */
    OTHER_DRIVER
  }

  /**
   * The health of a volume or a storage backend.
   *
   * @param stored what Kubernetes has stored; all of it is valid
   * @param reported what the driver sends now, valid or not
   * @param age how long the stored conditions hold; negative if the clock that wrote them is ahead
   */
  record Health<C, M>(List<C> stored, M reported, Duration age) {}

  /** What is odd about a volume, besides its binding and its health. */
  enum Oddity {
    /** A newer API server has stored a status that this version does not know. */
    UNKNOWN_STATUS,

    /** Another pod uses the same claim. */
    SHARED,

    /** Another namespace has a claim of the same name. */
    NAMESAKE
  }

  record Volume(
      Binding binding, Health<VolumeHealthCondition, VolumeHealth> health, Set<Oddity> oddities) {}

  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  private ClusterGenerator() {}

  static Arbitrary<TestCluster> clusters() {
    return Combinators.combine(
            Arbitraries.of("disk.example.com", "csi.vendor.io"),
            Arbitraries.longs().between(0, Duration.ofDays(1).toMillis()).map(START::plusMillis),
            volumes().list().ofMinSize(1).ofMaxSize(4),
            storageHealth().list().ofMinSize(1).ofMaxSize(2))
        .as(
            (driver, now, volumes, nodes) ->
                new ClusterObjects(driver, now).cluster(volumes, nodes))
        .withoutEdgeCases(); // There are so many that they would fill a run.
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
            HealthArbitraries.volumeUpdates(lists.map(list -> new VolumeHealthStatus(list, null)))
                .map(update -> Tuple.of(update.stored().conditions(), update.reported())),
        HealthArbitraries::volumeHealth);
  }

  private static Arbitrary<Health<StorageHealthCondition, NodeGetStorageHealthResponse>>
      storageHealth() {
    return health(
        HealthArbitraries.storageConditionLists(),
        HealthArbitraries.invalidStorageConditionLists(),
        lists ->
            HealthArbitraries.storageUpdates(lists.map(StorageHealthStatus::new))
                .map(update -> Tuple.of(update.stored().conditions(), update.reported())),
        HealthArbitraries::nodeStorageResponses);
  }

  /** A few stored conditions, and a report that is usually near them. */
  private static <C, M> Arbitrary<Health<C, M>> health(
      Arbitrary<List<C>> valid,
      Arbitrary<List<C>> invalid,
      Function<Arbitrary<List<C>>, Arbitrary<Tuple.Tuple2<List<C>, List<C>>>> near,
      Function<Arbitrary<List<C>>, Arbitrary<M>> messages) {
    Arbitrary<Duration> ages =
        Arbitraries.of(-600, -1, 0, 1, 60, 600, 1_000_000, 20_000_000).map(Duration::ofSeconds);
    Arbitrary<List<C>> stored = valid.map(list -> list.stream().limit(3).toList());
    Arbitrary<Tuple.Tuple2<List<C>, List<C>>> pairs =
        Arbitraries.frequencyOf(
            Tuple.of(14, near.apply(stored)),
            Tuple.of(1, Combinators.combine(stored, valid).as(Tuple::of)),
            Tuple.of(2, Combinators.combine(stored, invalid).as(Tuple::of)));
    return Combinators.combine(pairs, ages)
        .flatAs(
            (pair, age) ->
                messages
                    .apply(Arbitraries.just(pair.get2()))
                    .map(reported -> new Health<>(pair.get1(), reported, age)));
  }
}
