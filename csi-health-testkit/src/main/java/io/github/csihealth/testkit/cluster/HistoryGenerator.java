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

/** Generates the steps of a {@link ClusterHistory}. */
final class HistoryGenerator {

  /** The conditions from which the driver's reports are drawn. */
  static final ImmutableList<VolumeHealthCondition> CONDITIONS =
      ImmutableList.of(
          new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", ""),
          new VolumeHealthCondition(INACCESSIBLE, "PathsLost", ""),
          new VolumeHealthCondition(DEGRADED, "ReplicaDown", "1 of 3 replicas is down"),
          new VolumeHealthCondition(DATA_LOSS, "BadBlocks", ""));

  private static final int MAX_STEPS = 20;

  /** A condition with a status that only a newer API server stores. */
  private static final VolumeHealthCondition UNKNOWN_CONDITION =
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
        Tuple.of(6, Arbitraries.of(10, 1).map(HistoryGenerator::advanceClockStep)),
        Tuple.of(1, Arbitraries.of(-60, -5, 5, 60).map(HistoryGenerator::clockJumpStep)),
        Tuple.of(2, recreations()),
        Tuple.of(5, disruptions()));
  }

  /** Returns steps that disturb the operator or the API server, and change no object. */
  private static Arbitrary<Transformer<LiveCluster>> disruptions() {
    return Arbitraries.of(
        step("the operator restarts", LiveCluster::restartOperator),
        step("the watches are closed", cluster -> cluster.server().closeWatches()),
        step("the watches expire", cluster -> cluster.server().expireWatches()),
        step("a request fails", HistoryGenerator::failNextRequest),
        step(
            "the feature gate is disabled",
            cluster -> cluster.server().setVolumeHealthEnabled(false)),
        step(
            "the feature gate is enabled",
            cluster -> cluster.server().setVolumeHealthEnabled(true)));
  }

  private static void failNextRequest(LiveCluster cluster) {
    cluster.server().failNext(1, request -> true, Fault.status(500, "InternalError"));
  }

  private static Transformer<LiveCluster> step(String text, Consumer<LiveCluster> action) {
    return Transformer.mutate(text, action);
  }

  /**
   * Returns steps in which the driver reports a volume as healthy, or with up to two conditions.
   */
  private static Arbitrary<Transformer<LiveCluster>> reports() {
    Arbitrary<List<VolumeHealthCondition>> conditions =
        Arbitraries.of(CONDITIONS).list().uniqueElements().ofMaxSize(2);
    return Combinators.combine(Arbitraries.of(LiveCluster.KEYS), conditions)
        .as((claim, reported) ->
            step(
                "%s: %s".formatted(claim, reported.isEmpty() ? "healthy" : reported),
                cluster -> cluster.report(claim, reported)));
  }

  private static Transformer<LiveCluster> advanceClockStep(int minutes) {
    return step(
        minutes + " min pass", cluster -> cluster.clock().advance(Duration.ofMinutes(minutes)));
  }

  private static Transformer<LiveCluster> clockJumpStep(int minutes) {
    return step(
        "the clock jumps by %+d min".formatted(minutes),
        cluster -> cluster.clock().set(cluster.clock().instant().plusSeconds(minutes * 60L)));
  }

  /** Returns steps that recreate a PVC, sometimes with a status that only a newer server knows. */
  private static Arbitrary<Transformer<LiveCluster>> recreations() {
    return Combinators.combine(
            Arbitraries.of(LiveCluster.KEYS),
            Arbitraries.<List<VolumeHealthCondition>>of(List.of(), List.of(UNKNOWN_CONDITION)))
        .as((claim, stored) ->
            step(
                "%s is recreated%s".formatted(claim, stored.isEmpty() ? "" : " as " + stored),
                cluster -> cluster.recreate(claim, stored)));
  }
}
