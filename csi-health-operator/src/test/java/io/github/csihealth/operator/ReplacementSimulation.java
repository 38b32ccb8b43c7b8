package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.SimulatedCluster.MIN_AGE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.SimulatedCluster.Budget;
import io.github.csihealth.operator.SimulatedCluster.MonitorState;
import io.github.csihealth.operator.SimulatedCluster.Owner;
import io.github.csihealth.operator.SimulatedCluster.PodState;
import io.github.csihealth.operator.SimulatedCluster.Trouble;
import io.github.csihealth.operator.SimulatedCluster.Volume;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Plays a random history of a {@link SimulatedCluster} to a watcher. Whenever time has passed, it
 * asserts that each replacement that the watcher calls safe would do no harm.
 *
 * <p>Each outage affects at least one volume besides the suspect, or no watcher could tell it from
 * a failed disk. The suspect's peers show it if they exist, their calls work, and their PVCs are
 * not deleted. Otherwise the outage also affects the volume of the other tenant.
 */
final class ReplacementSimulation implements AutoCloseable {
  /** What else goes wrong while one volume, the suspect, seems to have failed. */
  private enum Disturbance {
    PEERS_FAIL_ON_THEIR_NODES,
    NODES_OF_PEERS_ARE_CUT_OFF,
    PEERS_LOSE_DATA_UNSEEN,
    PEERS_LOSE_DATA,
    A_POD_GOES_DOWN,
    SCALE_DOWN,
    RESCUE_POD,
    BUDGET,
    PVCS_OF_PEERS_ARE_DELETED,
    PEERS_GET_EMPTY_VOLUMES,
    WATCHER_RESTARTS
  }

  /** What keeps the watcher from seeing that the suspect has recovered. */
  private enum Blindness {
    MONITOR_DIES,
    MONITOR_IS_UNINSTALLED,
    CALLS_FAIL,
    WATCH_STALLS
  }

  /** How the watcher catches up on changes that its watch has missed. */
  private enum Gap {
    NONE,
    RESTART,
    RELIST
  }

  /** A watcher's default settle time. */
  private static final int SETTLE_MINUTES = 10;

  /** A failure is first judged at this age, well before it is due for replacement at MIN_AGE. */
  private static final int EARLY_MINUTES = 2;

  private static final int MINUTES_FROM_EARLY_TO_DUE = (int) MIN_AGE.toMinutes() - EARLY_MINUTES;

  /** A pod goes down twice as often as anything else happens. */
  private static final List<Disturbance> DISTURBANCES =
      Stream.concat(Stream.of(Disturbance.values()), Stream.of(Disturbance.A_POD_GOES_DOWN))
          .sorted()
          .toList();

  private final ManualClock clock = new ManualClock(Instant.parse("2026-03-01T00:00:00Z"));
  private final InMemoryApiServer server = InMemoryApiServer.start(clock);
  private final StallingApi api = new StallingApi(Clients.plain(server.url()));

  /** What has happened so far, for the message of a failure. */
  private final List<String> story = new ArrayList<>();

  private final Random random;
  private final SimulatedCluster cluster;
  private final ClusterWriter writer;
  private final boolean mayLoseOnlyCopy;
  private HealthWatcher watcher;

  ReplacementSimulation(int seed) throws Exception {
    // Spreads the seeds, because Random begins with similar numbers for adjacent ones.
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    Owner owner = random.nextBoolean() ? Owner.StatefulSet : anyOf(Owner.values());
    cluster = new SimulatedCluster(owner, /* size= */ 1 + random.nextInt(3));
    writer = new ClusterWriter(cluster, server);
    mayLoseOnlyCopy = random.nextBoolean();
    story.add("%s pods of a %s, only copy %s".formatted(cluster.size(), owner, mayLoseOnlyCopy));
    restartWatcher();
  }

  /** Something looks like a failure of one volume, and up to two other things go wrong. */
  void playEpisode() throws Exception {
    int index = random.nextInt(cluster.size());
    Volume suspect = cluster.replica(index);
    boolean isOutage = oneIn(3);
    if (isOutage) {
      startOutage(suspect);
    } else {
      suspect.failDisk(clock.instant());
      publish("disk " + index + " fails");
    }
    passMinutesAndJudge(EARLY_MINUTES);
    if (isOutage && random.nextBoolean()) {
      passMinutesAndJudge(2 * SETTLE_MINUTES); // Waiting alone must not make an outage safe.
      endOutageExceptFor(suspect);
      return;
    }
    for (int count = random.nextInt(3); count > 0; count--) {
      disturb(index);
    }
    if (!isOutage && oneIn(4)) {
      recoverUnseen(suspect);
    }
    passMinutesAndJudge(MINUTES_FROM_EARLY_TO_DUE + 1);
    passMinutesAndJudge(SETTLE_MINUTES + 1);
  }

  private void startOutage(Volume suspect) {
    boolean isHidden = random.nextBoolean();
    boolean canPeersReportIt = !isHidden && cluster.size() > 1;
    cluster.allVolumes().forEach(volume -> volume.add(Trouble.OUTAGE));
    if (canPeersReportIt) {
      cluster.tenant().remove(Trouble.OUTAGE);
    }
    if (isHidden) {
      allExcept(suspect).forEach(volume -> volume.add(Trouble.FAILING_CALLS));
    }
    publish(isHidden ? "an outage in which all calls but one fail" : "an outage");
  }

  /** The last volume is back within the settle time. The watcher may miss that the others are. */
  private void endOutageExceptFor(Volume last) throws Exception {
    cluster.allVolumes().forEach(volume -> volume.remove(Trouble.FAILING_CALLS));
    if (random.nextBoolean()) {
      publish("all calls work");
      passMinutesAndJudge(1);
    }
    Gap gap = anyOf(Gap.values());
    api.setStalled(gap != Gap.NONE);
    allExcept(last).forEach(volume -> volume.remove(Trouble.OUTAGE));
    publish("the others recover");
    if (gap == Gap.RESTART) {
      restartWatcher();
    } else if (gap == Gap.RELIST) {
      story.add("a relist");
      server.expireWatches();
      api.setStalled(false);
    }
    judgeNow();
    passMinutesAndJudge(SETTLE_MINUTES - 1);
  }

  /** The disk comes back while its failure is still early, or ten seconds before it is due. */
  private void recoverUnseen(Volume suspect) {
    boolean isJustBeforeDue = random.nextBoolean();
    if (isJustBeforeDue) {
      clock.advance(Duration.ofMinutes(MINUTES_FROM_EARLY_TO_DUE).minusSeconds(10));
    }
    Blindness blindness = anyOf(Blindness.values());
    switch (blindness) {
      case MONITOR_DIES -> cluster.setMonitor(MonitorState.DEAD);
      case MONITOR_IS_UNINSTALLED -> cluster.setMonitor(MonitorState.UNINSTALLED);
      case CALLS_FAIL -> suspect.add(Trouble.FAILING_CALLS);
      case WATCH_STALLS -> api.setStalled(true);
    }
    publish(blindness.name());
    suspect.repairDisk();
    publish("the disk works again");
    clock.advance(Duration.ofSeconds(20)); // A failure that was just before due is now past it.
    judgeNow();
  }

  private void disturb(int suspect) throws Exception {
    int any = random.nextInt(cluster.size());
    List<Volume> peers = cluster.peersOf(suspect);
    Disturbance disturbance = DISTURBANCES.get(random.nextInt(DISTURBANCES.size()));
    switch (disturbance) {
      case PEERS_FAIL_ON_THEIR_NODES -> peers.forEach(peer -> peer.add(Trouble.FAULT_ON_NODE));
      case NODES_OF_PEERS_ARE_CUT_OFF -> peers.forEach(peer -> peer.add(Trouble.NODE_CUT_OFF));
      case PEERS_LOSE_DATA_UNSEEN ->
          peers.forEach(peer -> peer.add(Trouble.DATA_LOSS, Trouble.FAILING_CALLS));
      case PEERS_LOSE_DATA -> peers.forEach(peer -> peer.add(Trouble.DATA_LOSS));
      case A_POD_GOES_DOWN ->
          setPod(any, anyOf(PodState.UNREADY, PodState.TERMINATING, PodState.ABSENT));
      case SCALE_DOWN -> {
        if (cluster.owner() == Owner.StatefulSet) {
          cluster.scaleTo(any);
          story.add("scaled to " + any + ", but the pods are still there");
        }
      }
      case RESCUE_POD -> {
        cluster.startRescue(suspect);
        setPod(suspect, random.nextBoolean() ? PodState.ABSENT : PodState.READY);
      }
      case BUDGET -> {
        cluster.setBudget(random.nextBoolean() ? Budget.COMPUTED : Budget.NOT_COMPUTED);
        story.add("the budget is " + cluster.budget());
      }
      case PVCS_OF_PEERS_ARE_DELETED -> {
        peers.forEach(peer -> peer.add(Trouble.PVC_TERMINATING));
        if (cluster.replica(suspect).has(Trouble.OUTAGE)) {
          cluster.tenant().add(Trouble.OUTAGE); // The peers no longer show the outage.
        }
      }
      case PEERS_GET_EMPTY_VOLUMES ->
          IntStream.range(0, cluster.size()).filter(i -> i != suspect).forEach(this::recreateEmpty);
      case WATCHER_RESTARTS -> {
        restartWatcher();
        return; // The cluster has not changed.
      }
    }
    publish(disturbance.name());
  }

  private void setPod(int index, PodState state) {
    cluster.replica(index).setPod(state);
    story.add("pod " + index + " is " + state);
  }

  private void recreateEmpty(int index) {
    writer.recreateClaim(index);
    cluster.replaceWithEmptyVolume(index);
  }

  void repairAllAndSettle() {
    api.setStalled(false);
    cluster.repairAll();
    publish("all is well");
    clock.advance(Duration.ofMinutes(SETTLE_MINUTES + 1));
  }

  /** Fails one disk, and requires that the watcher calls it safe exactly if that does no harm. */
  void assertALoneFailureIsRemediated() {
    int index = random.nextInt(cluster.size());
    cluster.replica(index).failDisk(clock.instant());
    publish("disk " + index + " fails alone");
    clock.advance(MIN_AGE);

    if (harmOfReplacing(index).isEmpty()) {
      // The watch of PVs may still lack a peer's new volume. The cluster's clock stands still.
      eventually("remediated after " + story, () -> isSafeNowOrAfterAHeartbeat(index));
    } else {
      assertThat(isSafeNowOrAfterAHeartbeat(index)).as("remediated after %s", story).isFalse();
    }
  }

  /**
   * Writes the cluster's changes to the API server, and waits for the watch unless it is stalled.
   */
  private void publish(String event) {
    story.add(event);
    writer.write();
    awaitWatch();
  }

  private void restartWatcher() throws Exception {
    story.add("the watcher starts");
    if (watcher != null) {
      watcher.close();
    }
    api.setStalled(false);
    watcher =
        HealthWatcher.builder(api)
            .trustHeartbeatsIn("storage")
            .withoutPods()
            .clock(clock)
            .logger(new RecordingLogger())
            .start();
  }

  private void awaitWatch() {
    eventually("the watch catches up", () -> api.isStalled() || hasSeenAllClaims());
  }

  private boolean hasSeenAllClaims() {
    return server.list("persistentvolumeclaims").stream()
        .map(Claim::parse)
        .allMatch(
            claim -> watcher.claim(claim.namespace(), claim.name()).equals(Optional.of(claim)));
  }

  private void judgeNow() {
    passMinutesAndJudge(0);
  }

  private void passMinutesAndJudge(int minutes) {
    story.add(minutes + " minutes");
    awaitWatch();
    clock.advance(Duration.ofMinutes(minutes));
    for (int i = 0; i < cluster.size(); i++) {
      if (isSafeNowOrAfterAHeartbeat(i)) {
        assertThat(harmOfReplacing(i)).as("replacing %s after %s", i, story).isEmpty();
      }
    }
  }

  private List<String> harmOfReplacing(int index) {
    return cluster.harmOfReplacing(index, mayLoseOnlyCopy, clock.instant());
  }

  /** A controller may ask before or after the monitor's next heartbeat, so this tries both. */
  private boolean isSafeNowOrAfterAHeartbeat(int index) {
    if (decide(index).isSafe()) {
      return true;
    }
    writer.runMonitor();
    return decide(index).isSafe();
  }

  private Decision decide(int index) {
    ReplacementPolicy policy = ReplacementPolicy.after(MIN_AGE, Set.of(INACCESSIBLE));
    if (cluster.owner() != Owner.StatefulSet) {
      policy = policy.withReplicaOwners("Database"::equals);
    }
    if (mayLoseOnlyCopy) {
      policy = policy.allowingOnlyCopy();
    }
    return watcher.mayReplace("shop", ClusterWriter.claim(index), policy);
  }

  private Stream<Volume> allExcept(Volume excepted) {
    return cluster.allVolumes().filter(volume -> volume != excepted);
  }

  private boolean oneIn(int chances) {
    return random.nextInt(chances) == 0;
  }

  @SafeVarargs
  private <T> T anyOf(T... choices) {
    return choices[random.nextInt(choices.length)];
  }

  @Override
  public void close() {
    watcher.close();
    writer.close();
    server.close();
  }
}
