package io.github.csihealth.testkit.cluster;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.support.StandardErrorCapture;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The steps of a history beside an operator that changes PVCs, and beside monitors. */
@Isolated("It replaces System.err")
class LiveClusterTest {

  private static final String CLAIMS = "persistentvolumeclaims";
  private static final String VOLUMES = "persistentvolumes";
  private static final LiveCluster.Key KEY = LiveCluster.KEYS.get(0);
  private static final List<VolumeHealthCondition> FAULT =
      List.of(new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", ""));

  /** Part of the warning that a monitor which the cluster has not started undoes its reports. */
  private static final String ADVICE_ABOUT_ANOTHER_MONITOR = "startMonitor";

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

  private String finishStepAndGetWarnings() {
    try (var stderr = new StandardErrorCapture()) {
      cluster.finishStep();
      return stderr.text();
    }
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
    assertThat(finishStepAndGetWarnings()).doesNotContain(ADVICE_ABOUT_ANOTHER_MONITOR);
    assertThat(claim().health().conditions()).isEqualTo(FAULT);
    assertThat(cluster.server().list("leases")).hasSize(1);

    cluster.report(KEY, List.of());
    assertThat(finishStepAndGetWarnings()).doesNotContain(ADVICE_ABOUT_ANOTHER_MONITOR);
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
  void anotherMonitorCausesOneWarning() {
    try (var other = FakeCluster.on(cluster.server())) {
      other.monitor();
      cluster.report(KEY, FAULT);

      assertThat(finishStepAndGetWarnings())
          .contains("shop/data-db-0", "LiveCluster.startMonitor()");
      assertThat(finishStepAndGetWarnings()).doesNotContain(ADVICE_ABOUT_ANOTHER_MONITOR);
    }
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
