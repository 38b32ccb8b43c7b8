package io.github.csihealth.testkit.cluster;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import com.google.common.collect.ImmutableList;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.apiserver.Fault;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.Transformer;

/** Decides what happens in a {@link ClusterHistory}. */
final class HistoryGenerator {

  static final ImmutableList<VolumeHealthCondition> CONDITIONS =
      ImmutableList.of(
          new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", ""),
          new VolumeHealthCondition(INACCESSIBLE, "PathsLost", ""),
          new VolumeHealthCondition(DEGRADED, "ReplicaDown", "1 of 3 replicas is down"),
          new VolumeHealthCondition(DATA_LOSS, "BadBlocks", ""));

  private static final int MAX_STEPS = 20;

  private static final VolumeHealthCondition UNREADABLE =
      new VolumeHealthCondition(UNKNOWN, "Unplugged", "");

  private HistoryGenerator() {}

  static Arbitrary<ClusterHistory> histories() {
    Action.Independent<LiveCluster> step = HistoryGenerator::steps;
    return ActionChain.startWith(LiveCluster::new)
        .withAction(step)
        .withMaxTransformations(MAX_STEPS)
        .map(ClusterHistory::new);
  }

  private static Arbitrary<Transformer<LiveCluster>> steps() {
    return Arbitraries.frequencyOf(
        Tuple.of(8, reports()),
        Tuple.of(6, Arbitraries.of(10, 1).map(HistoryGenerator::timePasses)),
        Tuple.of(1, Arbitraries.of(-60, -5, 5, 60).map(HistoryGenerator::clockJumps)),
        Tuple.of(2, newClaims()),
        Tuple.of(
            5,
            Arbitraries.of(
                step("the operator restarts", LiveCluster::restart),
                step("the watches are closed", cluster -> cluster.server().closeWatches()),
                step("the watches expire", cluster -> cluster.server().expireWatches()),
                step(
                    "a request fails",
                    cluster ->
                        cluster
                            .server()
                            .failNext(1, request -> true, Fault.status(500, "InternalError"))),
                step("the feature gate is disabled", c -> c.server().setVolumeHealthEnabled(false)),
                step(
                    "the feature gate is enabled", c -> c.server().setVolumeHealthEnabled(true)))));
  }

  private static Transformer<LiveCluster> step(String text, Consumer<LiveCluster> action) {
    return Transformer.mutate(text, action);
  }

  /** The health of a volume comes and goes. */
  private static Arbitrary<Transformer<LiveCluster>> reports() {
    Arbitrary<List<VolumeHealthCondition>> conditions =
        Arbitraries.of(CONDITIONS).list().uniqueElements().ofMaxSize(2);
    return Combinators.combine(Arbitraries.of(LiveCluster.KEYS), conditions)
        .as(
            (claim, reported) ->
                step(
                    "%s: %s".formatted(claim, reported.isEmpty() ? "healthy" : reported),
                    cluster -> cluster.report(claim, reported)));
  }

  private static Transformer<LiveCluster> timePasses(int minutes) {
    return step(
        minutes + " min pass", cluster -> cluster.clock().advance(Duration.ofMinutes(minutes)));
  }

  private static Transformer<LiveCluster> clockJumps(int minutes) {
    return step(
        "the clock jumps by %+d min".formatted(minutes),
        cluster -> cluster.clock().set(cluster.clock().instant().plusSeconds(minutes * 60L)));
  }

  /** Sometimes by a newer server, which stores what this version cannot read. */
  private static Arbitrary<Transformer<LiveCluster>> newClaims() {
    return Combinators.combine(
            Arbitraries.of(LiveCluster.KEYS),
            Arbitraries.<List<VolumeHealthCondition>>of(List.of(), List.of(UNREADABLE)))
        .as(
            (claim, stored) ->
                step(
                    "%s is recreated%s".formatted(claim, stored.isEmpty() ? "" : " as " + stored),
                    cluster -> cluster.recreate(claim, stored)));
  }
}
