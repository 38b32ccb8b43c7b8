package io.github.csihealth.testkit.cluster;

import java.util.Map;
import java.util.Objects;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.providers.ArbitraryProvider;
import net.jqwik.api.providers.TypeUsage;

/**
 * Resolves {@code @ForAll} parameters of the types {@link TestCluster}, {@link TestCluster.Volume},
 * {@link TestCluster.Node} and {@link ClusterHistory}. jqwik loads this class as a service, so
 * tests do not use it directly.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not allow @hidden on a class.
public final class ClusterProvider implements ArbitraryProvider {

  private static final Arbitrary<TestCluster> CLUSTERS = ClusterGenerator.clusters();

  private static final Arbitrary<TestCluster.Volume> VOLUMES =
      CLUSTERS.flatMap(cluster -> Arbitraries.of(cluster.volumes()));

  private static final Arbitrary<TestCluster.Node> NODES =
      CLUSTERS.flatMap(cluster -> Arbitraries.of(cluster.nodes()));

  private static final Map<Class<?>, Arbitrary<?>> ARBITRARIES =
      Map.of(
          TestCluster.class, CLUSTERS,
          TestCluster.Volume.class, VOLUMES,
          TestCluster.Node.class, NODES,
          ClusterHistory.class, HistoryGenerator.histories());

  @Override
  public boolean canProvideFor(TypeUsage type) {
    return ARBITRARIES.containsKey(type.getRawType());
  }

  @Override
  public Set<Arbitrary<?>> provideFor(TypeUsage type, SubtypeProvider subtypes) {
    return Set.of(Objects.requireNonNull(ARBITRARIES.get(type.getRawType())));
  }

  /**
   * Returns less than the default priority of 0, so that a user's provider for the same type wins.
   */
  @Override
  public int priority() {
    return -1;
  }
}
