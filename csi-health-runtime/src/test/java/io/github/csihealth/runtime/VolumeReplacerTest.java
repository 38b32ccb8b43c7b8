package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.reconcile.ReplacementStep;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The rules are tested in the engine; these tests are about sending its requests. */
@Timeout(600)
class VolumeReplacerTest {
  private static final ReplacementPolicy POLICY =
      ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE));
  private static final Decision SAFE = new Decision(Reason.SAFE, "", Optional.empty());

  private final ManualClock clock = new ManualClock(Instant.parse("2026-03-01T10:00:00Z"));
  private final InMemoryApiServer server = InMemoryApiServer.start(clock);
  private final FakeCluster cluster =
      FakeCluster.on(server).runStatefulSets().bindNewClaims().readyNewPods();

  @BeforeEach
  void start() {
    server.create(
        """
        {"kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "db"},
         "spec": {"replicas": 3, "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {}}]}}
        """);
    cluster.monitor();
  }

  @AfterEach
  void close() {
    cluster.close();
    server.close();
  }

  private HealthWatcher watch(KubernetesApi api) throws Exception {
    return HealthWatcher.builder(api)
        .trustHeartbeatsIn("storage")
        .withoutPods()
        .clock(clock)
        .start();
  }

  @ParameterizedTest
  @EnumSource
  void aVolumeIsReplacedOnEachClient(Clients.Kind kind) throws Exception {
    try (var client = Clients.open(kind, server.kubeconfig());
        var health = watch(client.api())) {
      var steps = new ArrayList<Kind>();
      VolumeReplacer replacer =
          VolumeReplacer.on(health).beforeEachStep(step -> steps.add(step.kind()));
      Supplier<ReplacementStep> reconcile = () -> replacer.reconcile("shop", "data-db-0", POLICY);
      server.clearRequests();
      assertThat(reconcile.get().reason()).isEqualTo(Reason.NOT_FAILED);
      assertThat(server.requests()).allMatch(request -> request.verb().equals("watch"));

      cluster.monitor().report("shop", "data-db-0", INACCESSIBLE, "DiskFailure");
      eventually("it is seen", () -> reconcile.get().reason() == Reason.TOO_EARLY);
      clock.advance(Duration.ofMinutes(5));
      eventually("it is finished", () -> reconcile.get().kind() == Kind.FINISHED);

      assertThat(steps)
          .containsSubsequence(
              Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.REPLACED);
      assertThat(server.requests())
          .filteredOn(request -> request.verb().equals("delete"))
          .singleElement()
          .matches(request -> request.body().contains("preconditions"));
      assertThat(cluster).hasDestroyedNoVolume();
    }
  }

  @Test
  void concurrentCallsDeleteOnlyOneClaim() throws Exception {
    try (var health = watch(Clients.plain(server.url()))) {
      // The first replacement never ends, because its pod is not evicted.
      VolumeReplacer replacer =
          VolumeReplacer.on(health).beforeEachStep(step -> step.kind() != Kind.EVICTING_POD);
      var calls = new ArrayList<FutureTask<?>>();
      for (int i = 0; i < 6; i++) {
        String claim = "data-db-" + i % 3;
        calls.add(
            new FutureTask<>(
                () ->
                    IntStream.range(0, 10)
                        .forEach(round -> replacer.reconcile("shop", claim, () -> SAFE)),
                true));
      }
      calls.forEach(call -> new Thread(call).start());
      for (FutureTask<?> call : calls) {
        call.get();
      }
      assertThat(server.list("persistentvolumeclaims"))
          .filteredOn(json -> json.contains("deletionTimestamp"))
          .hasSize(1);
    }
  }

  @Test
  void oneAtATimeWaitsForTheReplacementOfAnotherWorkload() throws Exception {
    server.create(
        """
        {"kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "cache"},
         "spec": {"replicas": 3, "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {}}]}}
        """);
    cluster.sync();
    try (var health = watch(Clients.plain(server.url()))) {
      VolumeReplacer replacer = VolumeReplacer.on(health);
      assertThat(replacer.reconcile("shop", "data-db-0", () -> SAFE).kind())
          .isEqualTo(Kind.RETAINING_VOLUME);

      assertThat(replacer.oneAtATime().reconcile("shop", "data-cache-0", () -> SAFE).reason())
          .isEqualTo(Reason.OTHER_REPLACEMENT);
      assertThat(replacer.reconcile("shop", "data-cache-0", () -> SAFE).kind())
          .isEqualTo(Kind.RETAINING_VOLUME);
    }
  }

  @Test
  void recreatingClaimsCreatesAPvcThatHasNoOwner() throws Exception {
    server.create(
        """
        {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "own"},
         "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
        """);
    cluster.sync();
    try (var health = watch(Clients.plain(server.url()))) {
      VolumeReplacer replacer = VolumeReplacer.on(health).recreatingClaims();

      eventually(
          "it is created",
          () -> replacer.reconcile("shop", "own", () -> SAFE).kind() == Kind.CREATING_CLAIM);
    }
  }

  @Test
  void aClosedWatcherBeginsNoReplacementAndDeletesNoPvc() throws Exception {
    cluster.sync();
    HealthWatcher health = watch(Clients.plain(server.url()));
    VolumeReplacer replacer = VolumeReplacer.on(health);
    try (health) {
      cluster.monitor().report("shop", "data-db-0", INACCESSIBLE, "DiskFailure");
      Supplier<Decision> decide = () -> health.mayReplace("shop", "data-db-0", POLICY);
      eventually("it is seen", () -> decide.get().reason() == Reason.TOO_EARLY);
      clock.advance(Duration.ofMinutes(5));
      eventually("it is safe", () -> decide.get().isSafe());
      assertThat(replacer.reconcile("shop", "data-db-0", POLICY).kind())
          .isEqualTo(Kind.RETAINING_VOLUME);
    }
    server.clearRequests();

    assertThat(health.mayReplace("shop", "data-db-0", POLICY).message()).contains("is closed");
    server.boundClaim("bank", "unseen", "other.example.com", "vol-1");
    assertThat(health.mayReplace("shop", "data-db-0", POLICY).message()).contains("is closed");
    assertThat(health.mayReplace("shop", "data-db-1", POLICY).reason())
        .isEqualTo(Reason.NOT_FAILED);
    for (String claim : List.of("data-db-0", "data-db-1")) {
      assertThat(replacer.reconcile("shop", claim, () -> SAFE).message()).contains("is closed");
    }
    assertThat(server.requests()).allMatch(request -> request.verb().matches("get|list|watch"));
  }
}
