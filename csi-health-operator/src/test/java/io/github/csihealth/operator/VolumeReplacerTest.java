package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.WatcherFixture.AFTER_FIVE_MINUTES;
import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The rules are tested in the engine; these tests are about sending its requests. The clock stands
 * still during a replacement, so the engine skips its wait after setting {@code Retain}.
 */
@Timeout(600)
class VolumeReplacerTest {

  private static final Decision SAFE = new Decision(Reason.SAFE, "", Optional.empty());

  @AutoClose private final WatcherFixture fixture = new WatcherFixture();
  private final ManualClock clock = fixture.clock();
  private final InMemoryApiServer server = fixture.server();
  private final FakeCluster cluster = fixture.cluster();

  @BeforeEach
  void runDatabase() {
    fixture.runStatefulSet("db");
  }

  private HealthWatcher watch(KubernetesApi api) throws Exception {
    return fixture.startMonitorAndWatcher(fixture.builder(api).withoutPods());
  }

  @ParameterizedTest
  @EnumSource
  void aVolumeIsReplacedOnEachClient(Clients.Kind kind) throws Exception {
    try (var client = Clients.open(kind, server.kubeconfig());
        var health = watch(client.api())) {
      var steps = new ArrayList<Kind>();
      VolumeReplacer replacer =
          VolumeReplacer.on(health).beforeEachStep(step -> steps.add(step.kind()));
      Supplier<ReplacementStep> reconcile =
          () -> replacer.reconcile("shop", "data-db-0", AFTER_FIVE_MINUTES);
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
        String claim = "data-db-" + i % 3; // Two threads for each PVC.
        Runnable tenRounds =
            () ->
                IntStream.range(0, 10)
                    .forEach(round -> replacer.reconcile("shop", claim, () -> SAFE));
        calls.add(new FutureTask<>(tenRounds, /* result= */ null));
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
    fixture.runStatefulSet("cache");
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
    HealthWatcher health = watch(Clients.plain(server.url()));
    VolumeReplacer replacer = VolumeReplacer.on(health);
    try (health) {
      fixture.failUntilReplaceable("data-db-0");
      assertThat(replacer.reconcile("shop", "data-db-0", AFTER_FIVE_MINUTES).kind())
          .isEqualTo(Kind.RETAINING_VOLUME);
    }
    server.clearRequests();

    assertThat(health.mayReplace("shop", "data-db-0", AFTER_FIVE_MINUTES).message())
        .contains("is closed");
    // The decision stays the same once the watcher has missed a change.
    server.boundClaim("bank", "unseen", "other.example.com", "vol-1");
    assertThat(health.mayReplace("shop", "data-db-0", AFTER_FIVE_MINUTES).message())
        .contains("is closed");
    assertThat(health.mayReplace("shop", "data-db-1", AFTER_FIVE_MINUTES).reason())
        .isEqualTo(Reason.NOT_FAILED);
    for (String claim : List.of("data-db-0", "data-db-1")) {
      assertThat(replacer.reconcile("shop", claim, () -> SAFE).message()).contains("is closed");
    }
    assertThat(server.requests()).allMatch(request -> request.verb().matches("get|list|watch"));
  }
}
