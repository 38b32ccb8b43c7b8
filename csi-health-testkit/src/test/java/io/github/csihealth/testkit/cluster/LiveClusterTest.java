package io.github.csihealth.testkit.cluster;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The steps of a history beside an operator that changes PVCs, and beside monitors. */
class LiveClusterTest {

  private static final String CLAIMS = "persistentvolumeclaims";
  private static final String VOLUMES = "persistentvolumes";
  private static final LiveCluster.Key KEY = LiveCluster.KEYS.get(0);
  private static final List<VolumeHealthCondition> FAULT =
      List.of(new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", ""));

  private final LiveCluster cluster = new LiveCluster();

  @AfterEach
  void close() {
    cluster.close();
  }

  private Claim claim() {
    return cluster.server().claim(KEY.namespace(), KEY.name());
  }

  private String nameIn(String resource) {
    return resource.equals(CLAIMS) ? KEY.name() : claim().volumeName();
  }

  @ParameterizedTest
  @ValueSource(strings = {CLAIMS, VOLUMES})
  void stepsSkipWhatTheOperatorHasDeleted(String resource) {
    cluster.server().delete(resource, KEY.namespace(), nameIn(resource));
    List<Claim> before = cluster.claims();

    cluster.report(KEY, FAULT);
    cluster.recreate(KEY, List.of());

    assertThat(cluster.claims()).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(strings = {CLAIMS, VOLUMES})
  void aFinalizerPreventsRecreationButNoReport(String resource) {
    String uid = claim().uid();
    cluster
        .server()
        .patch(
            resource,
            KEY.namespace(),
            nameIn(resource),
            "{\"metadata\": {\"finalizers\": [\"example.com/backup\"]}}");

    cluster.recreate(KEY, List.of());
    cluster.report(KEY, FAULT);

    assertThat(claim().uid()).isEqualTo(uid);
    assertThat(claim().health().conditions()).isEqualTo(FAULT);
  }

  @Test
  void aMinutePassesAfterAStep() {
    Instant before = cluster.clock().instant();

    cluster.finishStep();

    assertThat(cluster.clock().instant()).isEqualTo(before.plusSeconds(60));
  }

  @Test
  void otherThreadsNeverSeeHalfAStep() {
    var steps =
        CompletableFuture.runAsync(() -> {
          for (int i = 0; i < 300; i++) {
            cluster.recreate(KEY, List.of());
          }
        });
    while (!steps.isDone()) {
      assertThat(cluster.server().list(CLAIMS)).hasSize(4);
    }
    steps.join();
  }

  @Test
  void itsOwnMonitorKeepsFaultsAndPublishesAHeartbeat() {
    assertThat(cluster.startMonitor()).isSameAs(cluster.startMonitor());

    cluster.report(KEY, FAULT);
    cluster.finishStep();
    assertThat(claim().health().conditions()).isEqualTo(FAULT);
    assertThat(cluster.server().list("leases")).hasSize(1);

    cluster.report(KEY, List.of());
    cluster.finishStep();
    assertThat(claim().health().conditions()).isEmpty();
  }

  @Test
  void itsOwnMonitorKeepsAnUnknownStatus() {
    var unknown =
        List.of(new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "Unplugged", ""));
    cluster.startMonitor();

    cluster.recreate(KEY, unknown);
    cluster.finishStep();

    assertThat(claim().health().conditions()).isEqualTo(unknown);
  }

  @Test
  void anotherMonitorFailsTheStep() {
    var other = FakeCluster.on(cluster.server());
    other.monitor();
    cluster.report(KEY, FAULT);

    assertThatThrownBy(cluster::finishStep)
        .hasMessageContainingAll("shop/data-db-0", "LiveCluster.startMonitor()");
    assertThatThrownBy(other::close).hasMessageContaining("shop/data-db-0");
  }

  @Test
  void aPreparationMustKeepAPvcButTheOperatorMayDeleteAll() {
    var other = new LiveCluster();
    other.startOperator(_ -> () -> {});
    for (LiveCluster.Key key : LiveCluster.KEYS) {
      cluster.server().delete(CLAIMS, key.namespace(), key.name());
      other.server().delete(CLAIMS, key.namespace(), key.name());
    }
    cluster.startOperator(_ -> () -> {});

    assertThatCode(() -> other.report(KEY, FAULT)).doesNotThrowAnyException();
    other.close();
    assertThatThrownBy(() -> cluster.report(KEY, FAULT)).hasMessageContaining("shop/data-db-0");
  }

  @Test
  void anOperatorMustNotDeleteAPvcThatIsInUseThroughTheServerEither() {
    var other = new LiveCluster();
    FakeCluster controllers = other.startMonitor().bindNewClaims();
    other.server().runPod(KEY.namespace(), "db-0", "node-1", KEY.name());
    other.server().delete(CLAIMS, KEY.namespace(), KEY.name());

    assertThat(controllers.destroyedVolumes()).isEmpty();
    assertThatThrownBy(other::close).hasMessageContaining("of PVC shop/data-db-0");
  }

  @Test
  void theTestMayRepairAVolume() {
    cluster.report(KEY, FAULT);
    cluster.server().setHealth(KEY.namespace(), KEY.name(), Instant.EPOCH);

    cluster.finishStep();

    assertThat(claim().health().conditions()).isEmpty();
  }

  @Test
  void aReportSkipsAVolumeOfALostNode() {
    cluster
        .server()
        .patch(
            VOLUMES,
            "",
            nameIn(VOLUMES),
            """
            {"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions":
              [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["node-1"]}]}]}}}}
            """);
    cluster.startMonitor().loseNode("node-1");

    cluster.report(KEY, FAULT);

    assertThat(claim().health().conditions()).hasToString("[Inaccessible/NodeLost]");
  }

  @Test
  void onlyTheOperatorDestroysVolumes() {
    FakeCluster controllers = cluster.startMonitor().bindNewClaims();

    cluster.recreate(KEY, List.of());
    assertThat(controllers.destroyedVolumes()).isEmpty();

    cluster.server().delete(CLAIMS, KEY.namespace(), KEY.name());
    assertThat(controllers.destroyedVolumes()).hasSize(1);
  }

  @Test
  void aPvcThatIsDeletedBeforeTheMonitorStartsDestroysNothing() {
    cluster.server().delete(CLAIMS, KEY.namespace(), KEY.name());
    cluster.server().delete(CLAIMS, "bank", "data-db-0");
    cluster.server().boundClaim("bank", "data-db-0", "other.example.com", "vol-1");

    assertThat(cluster.startMonitor().bindNewClaims().destroyedVolumes()).isEmpty();
  }

  @Test
  void aProtectedPvcIsRecreatedUnlessItIsTerminating() {
    cluster.startMonitor().bindNewClaims();
    cluster.server().runPod(KEY.namespace(), "db-0", "node-1", KEY.name());
    String first = claim().uid();

    cluster.recreate(KEY, List.of());
    String second = claim().uid();
    cluster.server().delete(CLAIMS, KEY.namespace(), KEY.name());
    cluster.recreate(KEY, List.of());

    assertThat(claim().uid()).isEqualTo(second).isNotEqualTo(first);
  }

  @Test
  void aNewVolumeKeepsTheUsersPolicyButNoRecordOfAReplacement() {
    cluster
        .server()
        .patch(
            VOLUMES,
            "",
            nameIn(VOLUMES),
            """
            {"metadata": {"labels": {"csihealth.github.io/replaced": "true", "tier": "gold"}},
             "spec": {"persistentVolumeReclaimPolicy": "Retain"}}\
            """);
    cluster.startMonitor();

    cluster.recreate(KEY, List.of());

    assertThat(cluster.server().get(VOLUMES, "", nameIn(VOLUMES)).orElseThrow())
        .contains("gold", "Retain")
        .doesNotContain("replaced");
  }
}
