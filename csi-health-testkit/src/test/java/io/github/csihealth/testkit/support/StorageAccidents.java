package io.github.csihealth.testkit.support;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.FakeMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A random history of accidents, through which a controller must replace volumes without destroying
 * one, and keep the {@link ReplacementLaws}. The controller runs the pods db-0 to db-2 in the
 * namespace shop. One driver serves their array, or the disks of their nodes, and a second array.
 *
 * <p>Time passes in rounds of three minutes. In each, the controller reconciles once, and is
 * restarted if it has met its {@link Crash}. A test creates one instance for each of the {@link
 * #seeds}, and calls {@link #play}.
 */
public final class StorageAccidents implements AutoCloseable {
  private static final String CLAIMS = "persistentvolumeclaims";
  private static final List<String> PODS = List.of("db-0", "db-1", "db-2");

  /** PVCs in the namespace bank, on the same array as those of the pods. */
  private static final List<String> NEIGHBORS = List.of("a0", "a1", "a2");

  private static final Duration ROUND = Duration.ofMinutes(3);

  /** Long enough for a failed volume to become due for replacement. */
  private static final int ROUNDS_OF_AN_OUTAGE = 7;

  private static final int MAX_ROUNDS_UNTIL_A_NODE_IS_REMOVED = 11;
  private static final int MAX_REQUESTS_BEFORE_A_CRASH = 39;
  private static final int MAX_ROUNDS_OF_A_RECKLESS_PAUSE = 2;
  private static final int ROUNDS_OF_A_RECKLESS_REPLACEMENT = 8;

  /** Spreads the seeds, because consecutive ones give {@link Random} similar first values. */
  private static final long SEED_SPREAD = 0x9E3779B97F4A7C15L;

  /** A running instance of the controller. */
  public interface Controller {
    /** Reconciles everything once. A failed request must not escape. */
    void reconcile();

    /** The PVC as its watcher has it. */
    Optional<Claim> watched(String namespace, String name);

    void stop();
  }

  /** Starts an instance. */
  public interface Starter {
    Controller start() throws Exception;
  }

  private enum Accident {
    DISK_FAILS,
    BACKEND_IS_LOST,
    HUMAN_DELETES_A_PVC
  }

  /** What a seed fixes for a whole history. */
  private record Variant(boolean hasLocalVolumes, boolean isReckless, List<Hindrance> hindrances) {
    /** Each combination of the two booleans. */
    static final int COUNT = 4;

    /**
     * Local volumes get every other hindrance, and arrays the rest. They swap after each cycle of
     * {@link #COUNT} seeds.
     */
    static Variant of(int seed) {
      int cycle = seed / COUNT;
      int half = (seed + cycle) % 2;
      return new Variant(
          /* hasLocalVolumes= */ seed % 2 == 0,
          /* isReckless= */ seed % COUNT >= 2,
          Stream.of(Hindrance.values()).filter(each -> each.ordinal() % 2 == half).toList());
    }
  }

  public final ManualClock clock = new ManualClock(Instant.parse("2026-03-01T00:00:00Z"));
  public final InMemoryApiServer server = InMemoryApiServer.start(clock);

  /**
   * Whether the test must start a controller whose safety check allows every replacement. It must
   * still destroy no volume, force no deletion and keep the laws. But it may replace any PVC at any
   * time, so nothing is asserted about which PVCs it keeps or replaces.
   */
  public final boolean isReckless;

  private final FakeCluster cluster = FakeCluster.on(server).runStatefulSets().readyNewPods();
  private final FakeMonitor monitor = cluster.monitor();
  private final ReplacementLaws laws = new ReplacementLaws(server);
  private final Random random;
  private final Variant variant;
  private final List<String> story = new ArrayList<>();
  private final Crash crash = new Crash(server);
  private Starter starter;
  private Controller controller;

  public StorageAccidents(int seed) {
    random = new Random(seed * SEED_SPREAD);
    variant = Variant.of(seed);
    isReckless = variant.isReckless();
    story.add("local %s, reckless %s".formatted(variant.hasLocalVolumes(), isReckless));
    if (variant.hasLocalVolumes()) {
      cluster.bindNewClaimsToLocalVolumes();
    } else {
      cluster.bindNewClaims();
    }
    NEIGHBORS.forEach(name -> server.boundClaim("bank", name, FakeCluster.DRIVER, name));
    // It never fails, so the loss of the first array spares a volume of the driver.
    server.boundClaim("lab", "on-the-second-array", FakeCluster.DRIVER, "b0");
  }

  /**
   * By default four seeds, one for each {@link Variant}. The system property csihealth.tries, a
   * percentage, scales that.
   */
  public static IntStream seeds() {
    int percentOfDefault = Integer.getInteger("csihealth.tries", 100);
    return IntStream.range(0, Variant.COUNT * percentOfDefault / 100);
  }

  /** Plays each accident once, in a random order, and then half of the hindrances. */
  public void play(Starter instances) {
    starter = instances;
    restart();
    var accidents = new ArrayList<>(List.of(Accident.values()));
    Collections.shuffle(accidents, random);
    for (Accident accident : accidents) {
      String pod = PODS.get(random.nextInt(PODS.size()));
      story.add(accident + " at " + pod);
      awaitRunning(pod);
      scheduleACrash();
      switch (accident) {
        case DISK_FAILS -> {
          List<Claim> claims = claimsIfRunning(pod);
          failDisks(claims);
          awaitReplacement(pod, claims);
        }
        case BACKEND_IS_LOST -> {
          if (variant.hasLocalVolumes()) {
            loseNode(pod);
          } else {
            loseArray(pod);
          }
        }
        case HUMAN_DELETES_A_PVC -> deleteByMistake(pod);
      }
    }
    variant.hindrances().forEach(this::hinderAReplacement);
    // Some hindrance must have stalled a replacement. Otherwise the law that the controller
    // reports a stalled one as blocked was never checked.
    assertThat(isReckless || laws.reportedStandstills() > 0)
        .as("a reported standstill in %s", story)
        .isTrue();
    assertThat(server.requests())
        .as("forced or direct deletions after %s", story)
        .noneMatch(request -> request.verb().equals("delete") && !request.resource().equals(CLAIMS))
        .noneMatch(request -> request.body().contains("gracePeriodSeconds"));
  }

  private void scheduleACrash() {
    int requests = random.nextInt(MAX_REQUESTS_BEFORE_A_CRASH + 1);
    boolean lastHasEffect = random.nextBoolean();
    story.add("a crash after %s requests, with effect %s".formatted(requests, lastHasEffect));
    crash.schedule(requests, lastHasEffect);
  }

  private void failDisks(List<Claim> claims) {
    claims.forEach(claim -> monitor.report("shop", claim.name(), INACCESSIBLE, "DiskFailure"));
  }

  /** The local volumes go with their node, so they must be replaced. */
  private void loseNode(String pod) {
    List<Claim> claims = claimsIfRunning(pod);
    boolean isRunning = !claims.isEmpty();
    // A pod that does not run may have no node, so an arbitrary node is lost instead.
    String node = isRunning ? server.pod("shop", pod).nodeName() : "node-0";
    cluster.loseNode(node);
    playRounds(random.nextInt(MAX_ROUNDS_UNTIL_A_NODE_IS_REMOVED + 1));
    cluster.removeNode(node);
    awaitReplacement(pod, claims);
  }

  /** The whole array fails and comes back, so the pod's volumes must be kept. */
  private void loseArray(String pod) {
    List<Claim> ofThePod = claimsIfRunning(pod);
    List<Claim> others =
        new ArrayList<>(NEIGHBORS.stream().map(name -> server.claim("bank", name)).toList());
    PODS.forEach(each -> others.addAll(claimsIfRunning(each)));
    others.removeAll(ofThePod);
    boolean healthCallsFail = random.nextBoolean();
    for (Claim claim : others) {
      if (healthCallsFail) {
        monitor.failCalls(claim.namespace(), claim.name());
      } else {
        monitor.report(claim.namespace(), claim.name(), INACCESSIBLE, "ArrayOffline");
      }
    }
    failDisks(claimsIfRunning(pod));
    playRounds(ROUNDS_OF_AN_OUTAGE);
    recover(others);
    // The pod's volumes come back 6 minutes later, within the default settle time of 10 minutes.
    playRounds(2);
    recover(ofThePod);
    assertThat(isReckless || ofThePod.stream().allMatch(this::exists))
        .as("kept after %s", story)
        .isTrue();
  }

  private void recover(List<Claim> claims) {
    claims.stream()
        .filter(this::exists)
        .forEach(
            claim -> monitor.report(claim.namespace(), claim.name(), VolumeHealthReport.HEALTHY));
  }

  /** The pod keeps the PVC, while its other volume may fail. Later, the human rescues the data. */
  private void deleteByMistake(String pod) {
    List<Claim> claims = claimsIfRunning(pod);
    if (claims.isEmpty()) {
      return;
    }
    Claim deleted = claims.get(0);
    server.delete(CLAIMS, "shop", deleted.name());
    failDisks(claims.subList(1, claims.size()));
    playRounds(ROUNDS_OF_AN_OUTAGE);
    assertThat(isReckless || exists(deleted)).as("rescuable after %s", story).isTrue();
    server.patch(
        "persistentvolumes",
        "",
        deleted.volumeName(),
        "{\"spec\": {\"persistentVolumeReclaimPolicy\": \"Retain\"}}");
    if (exists(deleted)) {
      server.delete("pods", "shop", pod);
    }
    awaitReplacement(pod, claims);
  }

  private void hinderAReplacement(Hindrance hindrance) {
    String pod = PODS.get(random.nextInt(PODS.size()));
    story.add(hindrance + " at " + pod);
    awaitRunning(pod);
    List<Claim> claims = claimsIfRunning(pod);
    if (claims.isEmpty() || isTerminatingOrGone(claims.get(0))) {
      return; // A reckless controller is at it already.
    }
    Claim claim = claims.get(0);
    var scene = new Hindrance.Scene(server, monitor, pod, claim);
    scheduleACrash();
    hindrance.begin(scene);
    monitor.report("shop", claim.name(), INACCESSIBLE, "DiskFailure");
    for (int i = 0; i < hindrance.rounds(); i++) {
      cluster.sync();
      hindrance.beforeEachRound(scene);
      playRounds(1);
    }
    if (!isReckless) {
      hindrance.assertContained(scene);
    }
    if (hindrance.canEnd()) {
      hindrance.end(scene);
      awaitReplacement(pod, List.of(claim));
    }
  }

  private boolean isTerminatingOrGone(Claim claim) {
    return server
        .get(CLAIMS, "shop", claim.name())
        .map(json -> json.contains("deletionTimestamp"))
        .orElse(true);
  }

  private List<Claim> claimsIfRunning(String pod) {
    return server.get("pods", "shop", pod).map(Pod::parse).filter(Pod::isRunning).stream()
        .flatMap(running -> running.volumes().stream())
        .map(volume -> server.claim("shop", volume.claimName()))
        .toList();
  }

  private boolean exists(Claim claim) {
    return server
        .get(CLAIMS, claim.namespace(), claim.name())
        .filter(json -> json.contains(claim.uid()))
        .isPresent();
  }

  /** A reckless controller replaces new volumes too, so its pod may never run again. */
  private void awaitRunning(String pod) {
    if (isReckless) {
      playRounds(random.nextInt(MAX_ROUNDS_OF_A_RECKLESS_PAUSE + 1));
    } else {
      playUntilRunningWithout(pod, List.of());
    }
  }

  private void awaitReplacement(String pod, List<Claim> old) {
    if (old.isEmpty()) {
      awaitRunning(pod); // It did not run, so the accident has hit none of its PVCs.
    } else if (isReckless) {
      playRounds(ROUNDS_OF_A_RECKLESS_REPLACEMENT);
    } else {
      playUntilRunningWithout(pod, old);
      assertThat(server.list("persistentvolumes").stream().map(PersistentVolume::parse))
          .extracting(PersistentVolume::name)
          .containsAll(old.stream().map(Claim::volumeName).toList());
    }
  }

  private void playUntilRunningWithout(String pod, List<Claim> old) {
    eventually(
        "the replacement after " + story,
        () -> {
          playRounds(1);
          return old.stream().noneMatch(this::exists) && !claimsIfRunning(pod).isEmpty();
        });
  }

  private void playRounds(int count) {
    for (int i = 0; i < count; i++) {
      eventually("the watch catches up", this::isWatchCurrent);
      clock.advance(ROUND);
      controller.reconcile();
      if (crash.hasHappened()) {
        restart();
      }
      assertThat(cluster).as("after %s", story).hasDestroyedNoVolume();
      laws.check(clock.instant(), story);
    }
  }

  private boolean isWatchCurrent() {
    return server.list(CLAIMS).stream()
        .map(Claim::parse)
        .allMatch(claim ->
            controller.watched(claim.namespace(), claim.name()).equals(Optional.of(claim)));
  }

  private void restart() {
    if (controller != null) {
      controller.stop();
    }
    crash.clear();
    try {
      controller = starter.start();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void close() {
    controller.stop();
    cluster.close();
    server.clearFaults();
    server.close();
  }
}
