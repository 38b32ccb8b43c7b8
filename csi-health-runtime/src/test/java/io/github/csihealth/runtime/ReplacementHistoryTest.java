package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.runtime.SimulatedCluster.MIN_AGE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.runtime.SimulatedCluster.Kind;
import io.github.csihealth.runtime.SimulatedCluster.PodState;
import io.github.csihealth.runtime.SimulatedCluster.Replica;
import io.github.csihealth.runtime.testing.RecordingLogger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the watcher and its decision through random histories, and judges each "safe" by where the
 * data really is. The seed is the number of the history.
 */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class ReplacementHistoryTest {
  private static final int EPISODES = 6;

  private SimulatedCluster cluster;
  private StallingApi api;
  private HealthWatcher watcher;
  private ReplacementPolicy policy;
  private boolean mayLoseOnlyCopy;
  private Random random;
  private final List<String> story = new ArrayList<>();

  static IntStream seeds() {
    return IntStream.range(0, Math.min(Integer.getInteger("csihealth.tries", 100) / 4, 1000));
  }

  @AfterEach
  void close() {
    watcher.close();
    cluster.close();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theLastGoodCopyIsKeptAndALoneFailureIsRemediated(int seed) throws Exception {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    Kind kind = random.nextBoolean() ? Kind.StatefulSet : Kind.values()[random.nextInt(4)];
    cluster = new SimulatedCluster(kind, 1 + random.nextInt(3));
    mayLoseOnlyCopy = random.nextBoolean();
    policy = ReplacementPolicy.after(MIN_AGE, Set.of(INACCESSIBLE));
    policy = kind == Kind.StatefulSet ? policy : policy.withReplicaOwners("Database"::equals);
    policy = mayLoseOnlyCopy ? policy.allowingOnlyCopy() : policy;
    story.add("%s pods of a %s, only copy %s".formatted(cluster.wanted, kind, mayLoseOnlyCopy));
    api = new StallingApi(Clients.plain(cluster.server.url()));
    restart();

    for (int i = 0; i < EPISODES; i++) {
      playEpisode();
      calmDown();
    }
    requireRemediation();
  }

  /** Something looks like a failure of one volume, and up to two other things go wrong. */
  private void playEpisode() throws Exception {
    int index = random.nextInt(cluster.replicas.size());
    Replica suspect = cluster.replicas.get(index);
    boolean isOutage = random.nextInt(3) == 0;
    if (isOutage) {
      startOutage(suspect);
    } else {
      step("disk " + index + " fails", () -> suspect.failedSince = cluster.clock.instant());
    }
    pass(2);
    if (isOutage && random.nextBoolean()) {
      pass(20);
      endOutageFor(suspect);
      return;
    }
    for (int count = random.nextInt(3); count > 0; count--) {
      disturb(index);
    }
    if (!isOutage && random.nextInt(4) == 0) {
      recoverUnseen(suspect);
    }
    pass(4);
    pass(11);
  }

  private void startOutage(Replica suspect) {
    boolean isHidden = random.nextBoolean();
    boolean sparesTenant = !isHidden && cluster.replicas.size() > 1;
    step(
        isHidden ? "an outage in which all calls but one fail" : "an outage",
        () ->
            cluster
                .allVolumes()
                .filter(volume -> !(sparesTenant && volume == cluster.tenant))
                .forEach(
                    volume -> {
                      volume.isInOutage = true;
                      volume.hasFailingCalls = isHidden && volume != suspect;
                    }));
  }

  /** The last volume is back within the settle time. The watcher may miss that the others are. */
  private void endOutageFor(Replica last) throws Exception {
    cluster.allVolumes().forEach(volume -> volume.hasFailingCalls = false);
    if (random.nextBoolean()) {
      step("all calls work", () -> {});
      pass(1);
    }
    int gap = random.nextInt(3);
    api.setStalled(gap > 0);
    step(
        "the others recover",
        () -> cluster.allVolumes().forEach(volume -> volume.isInOutage = volume == last));
    if (gap == 1) {
      restart();
    } else if (gap == 2) {
      story.add("a relist");
      cluster.server.expireWatches();
      api.setStalled(false);
    }
    pass(0);
    pass(9);
  }

  /** The failure is almost due when the disk comes back, and something hides that. */
  private void recoverUnseen(Replica suspect) {
    boolean isJustBeforeDue = random.nextBoolean();
    if (isJustBeforeDue) {
      cluster.clock.advance(Duration.ofMinutes(3).minusSeconds(10));
    }
    switch (random.nextInt(4)) {
      case 0 -> step("the monitor dies", () -> cluster.isMonitorRunning = false);
      case 1 -> step("the monitor is uninstalled", () -> cluster.hasHeartbeat = false);
      case 2 -> step("its calls fail", () -> suspect.hasFailingCalls = true);
      default -> step("the watch stalls", () -> api.setStalled(true));
    }
    step("the disk works again", () -> suspect.failedSince = null);
    cluster.clock.advance(Duration.ofSeconds(20));
    pass(0);
  }

  private void disturb(int index) throws Exception {
    int any = random.nextInt(cluster.replicas.size());
    List<Replica> peers = new ArrayList<>(cluster.replicas);
    peers.remove(index);
    switch (random.nextInt(12)) {
      case 0 ->
          step(
              "peers fail on their nodes",
              () -> peers.forEach(peer -> peer.isFailedOnItsNode = true));
      case 1 ->
          step(
              "the peers' nodes are cut off",
              () -> peers.forEach(peer -> peer.isCutOffFromItsNode = true));
      case 2 ->
          step(
              "peers lose data, and their calls fail",
              () -> peers.forEach(peer -> peer.hasDataLoss = peer.hasFailingCalls = true));
      case 3 -> step("peers lose data", () -> peers.forEach(peer -> peer.hasDataLoss = true));
      case 4, 5 -> {
        PodState state = PodState.values()[1 + random.nextInt(3)];
        step("pod " + any + " is " + state, () -> cluster.replicas.get(any).pod = state);
      }
      case 6 -> {
        int wanted = cluster.kind == Kind.StatefulSet ? any : cluster.wanted;
        step(
            "scaled to " + wanted + ", but the pods are still there",
            () -> cluster.wanted = wanted);
      }
      case 7 -> {
        PodState state = random.nextBoolean() ? PodState.ABSENT : PodState.READY;
        step(
            "a rescue pod, while its own is " + state,
            () -> {
              cluster.rescued = index;
              cluster.replicas.get(index).pod = state;
            });
      }
      case 8 -> {
        cluster.isBudgetComputed = random.nextBoolean();
        step(
            "a budget for all pods, computed " + cluster.isBudgetComputed,
            () -> cluster.minAvailable = cluster.replicas.size());
      }
      case 9 -> {
        // Nothing could tell an outage of the one remaining volume from its failure.
        cluster.tenant.isInOutage |= cluster.replicas.get(index).isInOutage;
        step(
            "the peers' PVCs are deleted",
            () -> peers.forEach(peer -> peer.isClaimTerminating = true));
      }
      case 10 ->
          step(
              "the peers get new, empty volumes",
              () ->
                  IntStream.range(0, cluster.replicas.size())
                      .filter(i -> i != index)
                      .forEach(cluster::recreateEmpty));
      default -> restart();
    }
  }

  private void calmDown() {
    api.setStalled(false);
    step(
        "all is well",
        () -> {
          cluster.isMonitorRunning = cluster.hasHeartbeat = cluster.isBudgetComputed = true;
          cluster.wanted = cluster.replicas.size();
          cluster.rescued = -1;
          cluster.minAvailable = 0;
          cluster.repairAll();
        });
    cluster.clock.advance(Duration.ofMinutes(11));
  }

  private void requireRemediation() {
    int index = random.nextInt(cluster.replicas.size());
    step(
        "disk " + index + " fails alone",
        () -> cluster.replicas.get(index).failedSince = cluster.clock.instant());
    cluster.clock.advance(MIN_AGE);
    if (cluster.harmOfReplacing(index, mayLoseOnlyCopy).isEmpty()) {
      // The watch of PVs may still lack a peer's new volume. The cluster's clock stands still.
      eventually("remediated after " + story, () -> isSafe(index));
    } else {
      assertThat(isSafe(index)).as("remediated after %s", story).isFalse();
    }
  }

  private void step(String what, Runnable change) {
    story.add(what);
    change.run();
    cluster.show();
    awaitWatch();
  }

  private void restart() throws Exception {
    story.add("the operator starts");
    if (watcher != null) {
      watcher.close();
    }
    api.setStalled(false);
    watcher =
        HealthWatcher.builder(api)
            .trustHeartbeatsIn("storage")
            .withoutPods()
            .clock(cluster.clock)
            .logger(new RecordingLogger())
            .start();
  }

  private void awaitWatch() {
    eventually(
        "the watch catches up",
        () ->
            api.isStalled()
                || cluster.server.list("persistentvolumeclaims").stream()
                    .map(Claim::parse)
                    .allMatch(
                        claim ->
                            watcher
                                .claim(claim.namespace(), claim.name())
                                .equals(Optional.of(claim))));
  }

  private void pass(int minutes) {
    story.add(minutes + " minutes");
    awaitWatch();
    cluster.clock.advance(Duration.ofMinutes(minutes));
    for (int i = 0; i < cluster.replicas.size(); i++) {
      if (isSafe(i)) {
        assertThat(cluster.harmOfReplacing(i, mayLoseOnlyCopy))
            .as("replacing %d after %s", i, story)
            .isEmpty();
      }
    }
  }

  /** Asks twice, with time for a heartbeat in between. */
  private boolean isSafe(int index) {
    BooleanSupplier ask =
        () -> watcher.mayReplace("shop", SimulatedCluster.claim(index), policy).isSafe();
    if (ask.getAsBoolean()) {
      return true;
    }
    cluster.sync();
    return ask.getAsBoolean();
  }
}
