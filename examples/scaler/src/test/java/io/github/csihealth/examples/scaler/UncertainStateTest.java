package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The scaler does not scale if the health is unknown, or if what it has read is outdated. */
class UncertainStateTest {
  private final ManualClock clock = new ManualClock(Instant.parse("2026-12-01T12:00:00Z"));

  @AutoClose
  private final InMemoryApiServer server = InMemoryApiServer.start(clock, KubernetesVersion.V1_38);

  @AutoClose private final KubernetesClient client = TestServer.client(server.kubeconfig());
  private final Database database = Database.create(client, "shop");

  @BeforeEach
  void failVolumeForTenMinutes() {
    database.createClaims();
    report(INACCESSIBLE);
    clock.advance(Duration.ofMinutes(10));
  }

  @Test
  void unknownHealthIsNoRecovery() {
    try (var scaler = new RunningScaler(client, clock, RunningScaler.TRUSTING)) {
      scaler.runFor(Duration.ofMinutes(1));
      report(UNKNOWN);
      scaler.runFor(Duration.ofMinutes(1));
    }

    assertThat(database.replicas()).isZero();
    assertThat(database.events()).containsExactly("ScaledDown");
  }

  @Test
  void aChangeDuringAPollIsNotOverwritten() throws Exception {
    // The scaler reads its clock between listing the StatefulSets and updating them.
    InstantSource changingClock =
        () -> {
          database.patch(
              "{'spec': {'persistentVolumeClaimRetentionPolicy': {'whenScaled': 'Delete'}}}");
          return clock.instant();
        };
    Flags flags = Flags.parse(RunningScaler.TRUSTING);
    try (var watcher = flags.watcher(client).clock(clock).start()) {
      Future<?> loop = Scaler.start(client, watcher, flags, changingClock, clock.scheduler());
      clock.advance(Duration.ofMinutes(1));
      assertThat(loop).isNotDone();
    }

    assertThat(server.requestCount("update", "statefulsets", "")).isOne();
    assertThat(database.replicas()).isEqualTo(2);
    assertThat(database.events()).containsExactly("NotScalingDown");
  }

  private void report(VolumeHealthStatusType status) {
    server.setHealth(
        "shop", "data-db-1", clock.instant(), new VolumeHealthCondition(status, "Reason", ""));
  }
}
