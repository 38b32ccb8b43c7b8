package io.github.csihealth.testkit.cluster;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;
import net.jqwik.api.state.ActionChain;

/**
 * What happens to a cluster, one step after the other: volumes fail and recover, claims are made
 * again, watches break, the clock jumps, the feature gate closes, and the operator restarts.
 *
 * <pre>{@code
 * @Property
 * void nothingStopsTooEarly(@ForAll ClusterHistory history) {
 *   history.play(
 *       cluster -> new MyOperator(cluster.server().url(), cluster.clock()),
 *       cluster -> checkMyOperator(cluster));
 * }
 * }</pre>
 *
 * <p>A minute passes after each step, and the operator can do its work. Then the check has to hold.
 * If it fails, jqwik finds out which few steps matter, and shows them.
 */
public final class ClusterHistory {

  private final ActionChain<LiveCluster> steps;
  private final Consumer<LiveCluster> preparation;

  private ClusterHistory(ActionChain<LiveCluster> steps, Consumer<LiveCluster> preparation) {
    this.steps = steps;
    this.preparation = preparation;
  }

  ClusterHistory(ActionChain<LiveCluster> steps) {
    this(steps, cluster -> {});
  }

  /** The same history of a cluster that is changed first, such as by more objects. */
  public ClusterHistory after(Consumer<LiveCluster> preparation) {
    return new ClusterHistory(steps, this.preparation.andThen(preparation));
  }

  /**
   * Plays the history in a new cluster.
   *
   * @param operator starts the operator. After a restart, the one before is closed
   * @param check fails if the operator did something wrong. If the operator works in threads of its
   *     own, such as those of an informer, the check has to wait for them
   */
  public void play(
      Function<LiveCluster, ? extends AutoCloseable> operator, Consumer<LiveCluster> check) {
    try {
      steps
          .peek(
              cluster -> {
                if (!cluster.hasOperator()) {
                  preparation.accept(cluster);
                  cluster.start(operator);
                }
                cluster.clock().advance(Duration.ofMinutes(1));
              })
          .withInvariant("check", check)
          .run();
    } finally {
      steps.finalState().ifPresent(LiveCluster::close);
    }
  }

  /** The steps so far. */
  @Override
  public String toString() {
    return steps.transformations().toString();
  }
}
