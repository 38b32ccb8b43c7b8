package io.github.csihealth.testkit.support;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.FakeMonitor;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A random history of accidents, through which a controller must replace volumes without destroying
 * one, and keep the {@link ReplacementLaws}. The controller runs the pods db-0 to db-2 in the
 * namespace shop. One driver serves their array, or the disks of their nodes, and a second array.
 */
public final class StorageAccidents implements AutoCloseable {
  private static final String CLAIMS = "persistentvolumeclaims";
  private static final List<String> PODS = List.of("db-0", "db-1", "db-2");
  private static final List<String> NEIGHBORS = List.of("a0", "a1", "a2");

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

  public final ManualClock clock = new ManualClock(Instant.parse("2026-03-01T00:00:00Z"));
  public final InMemoryApiServer server = InMemoryApiServer.start(clock);

  /** Whether the controller is to get a decision that always says safe. */
  public final boolean isReckless;

  private final FakeCluster cluster = FakeCluster.on(server).runStatefulSets().readyNewPods();
  private final FakeMonitor monitor = cluster.monitor();
  private final ReplacementLaws laws = new ReplacementLaws(server);
  private final Random random;
  private final List<Hindrance> hindrances;
  private final boolean isLocal;
  private final List<String> story = new ArrayList<>();
  private final AtomicInteger requestsUntilCrash = new AtomicInteger(Integer.MAX_VALUE);
  private Starter starter;
  private Controller controller;

  public StorageAccidents(int seed) {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    isLocal = seed % 2 == 0;
    isReckless = seed % 4 >= 2;
    hindrances =
        Stream.of(Hindrance.values())
            .filter(each -> (each.ordinal() + seed + seed / 4) % 2 == 0)
            .toList();
    story.add("local %s, reckless %s".formatted(isLocal, isReckless));
    if (isLocal) {
      cluster.bindNewClaimsToLocalVolumes();
    } else {
      cluster.bindNewClaims();
    }
    NEIGHBORS.forEach(name -> server.boundClaim("bank", name, FakeCluster.DRIVER, name));
    server.boundClaim("lab", "on-the-second-array", FakeCluster.DRIVER, "b0");
  }

  /** Four of them have each kind of storage with each kind of decision. */
  public static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("csihealth.tries", 100) / 25);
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
      awaitReplacement(pod, List.of());
      crashDuringTheNextReplacement();
      switch (accident) {
        case DISK_FAILS -> awaitReplacement(pod, failDisk(pod));
        case BACKEND_IS_LOST -> loseBackend(pod);
        case HUMAN_DELETES_A_PVC -> deleteByMistake(pod);
      }
    }
    hindrances.forEach(this::hinderAReplacement);
    assertThat(isReckless || laws.reportedStandstills() > 0)
        .as("a standstill in %s", story)
        .isTrue();
    assertThat(server.requests())
        .as("forced or direct deletions after %s", story)
        .noneMatch(request -> request.verb().equals("delete") && !request.resource().equals(CLAIMS))
        .noneMatch(request -> request.body().contains("gracePeriodSeconds"));
  }

  /** The last request may have its effect. */
  private void crashDuringTheNextReplacement() {
    int requests = random.nextInt(40);
    boolean hasEffect = random.nextBoolean();
    story.add("a crash after %s requests, with effect %s".formatted(requests, hasEffect));
    server.clearFaults();
    requestsUntilCrash.set(Integer.MAX_VALUE);
    Predicate<ApiRequest> isLast =
        request -> {
          if (request.subresource().equals("eviction")) {
            requestsUntilCrash.accumulateAndGet(requests + 1, Math::min);
          }
          return !request.verb().equals("watch") && requestsUntilCrash.decrementAndGet() == 0;
        };
    server.failNext(1, isLast, hasEffect ? Fault.answerLost() : Fault.cut());
    server.failNext(Integer.MAX_VALUE, request -> requestsUntilCrash.get() <= 0, Fault.cut());
  }

  private List<Claim> failDisk(String pod) {
    List<Claim> failed = claimsOf(pod);
    failed.forEach(claim -> monitor.report("shop", claim.name(), INACCESSIBLE, "DiskFailure"));
    return failed;
  }

  private void loseBackend(String pod) {
    List<Claim> before = claimsOf(pod);
    if (isLocal) {
      String node = before.isEmpty() ? "node-0" : server.pod("shop", pod).nodeName();
      cluster.loseNode(node);
      rounds(random.nextInt(12));
      cluster.removeNode(node);
      awaitReplacement(pod, before);
      return;
    }
    List<Claim> array =
        new ArrayList<>(NEIGHBORS.stream().map(name -> server.claim("bank", name)).toList());
    PODS.forEach(each -> array.addAll(claimsOf(each)));
    array.removeAll(before);
    boolean isHidden = random.nextBoolean();
    for (Claim claim : array) {
      if (isHidden) {
        monitor.failCalls(claim.namespace(), claim.name());
      } else {
        monitor.report(claim.namespace(), claim.name(), INACCESSIBLE, "ArrayOffline");
      }
    }
    failDisk(pod);
    rounds(7);
    recover(array);
    rounds(2); // Those of the pod are the last to come back.
    recover(before);
    assertThat(isReckless || before.stream().allMatch(this::exists))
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
    List<Claim> claims = claimsOf(pod);
    if (claims.isEmpty()) {
      return;
    }
    Claim deleted = claims.get(0);
    server.delete(CLAIMS, "shop", deleted.name());
    List<Claim> failed = claims.subList(1, claims.size());
    failed.forEach(claim -> monitor.report("shop", claim.name(), INACCESSIBLE, "DiskFailure"));
    rounds(7);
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
    awaitReplacement(pod, List.of());
    List<Claim> claims = claimsOf(pod);
    if (claims.isEmpty() || isTerminating(claims.get(0))) {
      return; // A reckless controller is at it already.
    }
    Claim claim = claims.get(0);
    var scene = new Hindrance.Scene(server, monitor, pod, claim);
    crashDuringTheNextReplacement();
    hindrance.begin(scene);
    monitor.report("shop", claim.name(), INACCESSIBLE, "DiskFailure");
    for (int i = 0; i < hindrance.rounds(); i++) {
      cluster.sync();
      hindrance.beforeEachRound(scene);
      rounds(1);
    }
    if (!isReckless) {
      hindrance.assertContained(scene);
    }
    if (hindrance.canEnd()) {
      hindrance.end(scene);
      awaitReplacement(pod, List.of(claim));
    }
  }

  private boolean isTerminating(Claim claim) {
    return server
        .get(CLAIMS, "shop", claim.name())
        .filter(json -> !json.contains("deletionTimestamp"))
        .isEmpty();
  }

  /** None unless the pod runs. */
  private List<Claim> claimsOf(String pod) {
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

  /** A reckless controller replaces new volumes too, so a pod may never run again. */
  private void awaitReplacement(String pod, List<Claim> old) {
    if (isReckless) {
      rounds(old.isEmpty() ? random.nextInt(3) : 8);
      return;
    }
    eventually(
        "the replacement after " + story,
        () -> {
          rounds(1);
          return old.stream().noneMatch(this::exists) && !claimsOf(pod).isEmpty();
        });
    assertThat(server.list("persistentvolumes").stream().map(PersistentVolume::parse))
        .extracting(PersistentVolume::name)
        .containsAll(old.stream().map(Claim::volumeName).toList());
  }

  private void rounds(int count) {
    for (int i = 0; i < count; i++) {
      eventually("the watch catches up", this::isWatchCurrent);
      clock.advance(Duration.ofMinutes(3));
      controller.reconcile();
      if (requestsUntilCrash.get() <= 0) {
        restart();
      }
      assertThat(cluster).as("after %s", story).hasDestroyedNoVolume();
      laws.check(clock.instant(), story);
    }
  }

  private boolean isWatchCurrent() {
    return server.list(CLAIMS).stream()
        .map(Claim::parse)
        .allMatch(
            claim ->
                controller.watched(claim.namespace(), claim.name()).equals(Optional.of(claim)));
  }

  private void restart() {
    if (controller != null) {
      controller.stop();
    }
    server.clearFaults();
    requestsUntilCrash.set(Integer.MAX_VALUE);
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
