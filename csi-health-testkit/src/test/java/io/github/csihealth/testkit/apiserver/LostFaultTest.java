package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A fixture that loses its fault fails the test, and a similar one that keeps it does not. */
class LostFaultTest {
  private static final String CLAIMS = "persistentvolumeclaims";
  private static final VolumeHealthCondition OFFLINE =
      new VolumeHealthCondition(INACCESSIBLE, "Offline", "");
  private static final String FAULT = "{'status': 'Inaccessible', 'reason': 'Offline'}";
  private static final String HEALTH =
      json("{'status': {'healthStatus': {'healthConditions': [FAULT]}}}");

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final FakeCluster cluster = FakeCluster.on(server);

  @BeforeEach
  void createClaim() {
    server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
  }

  @AfterEach
  void close() {
    try (server) {
      cluster.close();
    }
  }

  private static String json(String text) {
    return text.replace("FAULT", FAULT).replace('\'', '"');
  }

  private void setFault() {
    server.setHealth("shop", "data", Instant.EPOCH, OFFLINE);
  }

  private boolean hasFault() {
    return server.claim("shop", "data").health().has(INACCESSIBLE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'status': {'healthStatus': {'conditions': [FAULT]}}",
        "'status': {'healthstatus': {'healthConditions': [FAULT]}}",
        "'status': {'helthStatus': {'conditions': [FAULT]}}",
        "'status': {'volumeHealth': [{'healthConditions': [FAULT]}]}",
        "'status': {'healthConditions': [FAULT]}",
        "'status': {'conditions': [FAULT]}",
        "'Status': {'healthStatus': {'healthConditions': [FAULT]}}",
        "'healthStatus': {'healthConditions': [{'status': 'Novel'}]}",
        "'status': {'healthStatus': {'healthConditions': [{'type': 'Inaccessible', 'reason': 'Offline'}]}}"
      })
  void aConditionThatNoReaderWouldFindIsRejectedAndNothingIsStored(String fields) {
    String before = server.list(CLAIMS).toString();
    String claim =
        json(
            "{'kind': 'PersistentVolumeClaim', 'metadata': {'name': 'new'}, 'spec': {'accessModes': ['ReadWriteOnce'], 'resources': {'requests': {'storage': '1Gi'}}}, "
                + fields
                + "}");

    assertThatIllegalArgumentException()
        .isThrownBy(() -> server.create(claim))
        .withMessageContaining("would lose");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> server.patchStatus(CLAIMS, "shop", "data", json("{" + fields + "}")))
        .withMessageContaining("healthConditions");
    assertThat(server.list(CLAIMS)).hasToString(before);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'metadata': {'labels': {'status': 'Degraded', 'reason': 'Offline'}}}",
        "{'spec': {'nodeSelector': {'status': 'Degraded', 'health': 'Degraded'}}}",
        "{'status': {'conditions': [{'type': 'Degraded', 'status': 'Unknown', 'reason': 'DataLoss'}]}}",
        "{'status': {'containerStatuses': [{'allocatedResourcesStatus': [{'resources': [{'health': 'Unhealthy'}]}]}]}}"
      })
  void otherFieldsAreNoHealthConditions(String patch) {
    server.runPod("shop", "web", "node-1", "data");

    assertThatCode(() -> server.patchStatus("pods", "shop", "web", json(patch)))
        .doesNotThrowAnyException();
    assertThatCode(() -> server.patch("pods", "shop", "web", json(patch)))
        .doesNotThrowAnyException();
  }

  @Test
  void aPersistentVolumeTakesNoHealth() {
    String volume = server.claim("shop", "data").volumeName();

    assertThatIllegalArgumentException()
        .isThrownBy(() -> server.patchStatus("persistentvolumes", "", volume, HEALTH))
        .withMessageContaining("on its PVC");
  }

  @Test
  void aStorageFaultNeedsARegisteredDriver() {
    var fault = new StorageHealthCondition(STORAGE_UNREACHABLE, "NoPath", "");
    server.create(
        json(
            "{'kind': 'CSINode', 'metadata': {'name': 'n'}, 'spec': {'drivers': [{'name': 'a.b', 'nodeID': 'n'}]}}"));

    assertThatIllegalStateException()
        .isThrownBy(() -> server.setStorageHealth("n", "c.d", fault))
        .withMessageContainingAll("c.d", "spec.drivers");
    assertThat(server.setStorageHealth("n", "c.d").storageHealth()).isEmpty();
    assertThat(server.setStorageHealth("n", "a.b", fault).storageHealth()).hasSize(1);
  }

  @Test
  void setHealthThrowsIfTheMonitorWouldEraseTheFault() {
    cluster.monitor().report("shop", "data", DEGRADED, "Slow");

    assertThatIllegalStateException()
        .isThrownBy(this::setFault)
        .withMessageContainingAll("shop/data", "monitor().report");
    assertThat(hasFault()).isFalse();
  }

  @Test
  void setHealthCanBackdateAReportedFault() {
    cluster.monitor().report("shop", "data", INACCESSIBLE, "Offline");
    setFault();
    cluster.sync();

    assertThat(server.claim("shop", "data").health().lastTransitionTime()).isEqualTo(Instant.EPOCH);
  }

  @Test
  void setHealthWorksWhileTheCallsFail() {
    cluster.monitor().failCalls("shop", "data");
    setFault();
    cluster.sync();

    assertThat(hasFault()).isTrue();
  }

  @Test
  void setHealthWorksForAPvcThatIsNotMonitored() {
    cluster.monitor();
    server.delete("persistentvolumes", "", server.claim("shop", "data").volumeName());
    setFault();
    cluster.sync();

    assertThat(hasFault()).isTrue();
  }

  @Test
  void aRestartClearsWhatWasStoredWhileTheMonitorWasDead() {
    cluster.monitor().kill();
    setFault();
    cluster.monitor().restart();

    assertThat(hasFault()).isFalse();
  }

  @Test
  void theClusterFailsAtItsEndIfItsMonitorHasErasedAnEarlierFault() {
    setFault();
    cluster.monitor();

    assertThatIllegalStateException()
        .isThrownBy(cluster::close)
        .withMessageContainingAll("[shop/data]", "monitor().report");
  }

  @Test
  void theClusterFailsAtItsEndIfItsMonitorHasReplacedAPatchedFault() {
    cluster.monitor().report("shop", "data", DEGRADED, "Slow");
    server.patchStatus(CLAIMS, "shop", "data", HEALTH);
    cluster.sync();
    server.patch(CLAIMS, "shop", "data", json("{'metadata': {'labels': {'a': 'b'}}}"));

    assertThatIllegalStateException()
        .isThrownBy(cluster::close)
        .withMessageContaining("[shop/data]");
  }

  @Test
  void aReportClearsAnEarlierFaultOnPurpose() {
    setFault();
    cluster.monitor().report("shop", "data", VolumeHealthReport.HEALTHY);

    assertThat(hasFault()).isFalse();
  }

  @Test
  void aFaultMayEndWithItsPvcOrItsBinding() {
    setFault();
    server.delete(CLAIMS, "shop", "data");
    server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-2");
    server.boundClaim("shop", "logs", FakeCluster.DRIVER, "vol-3");
    server.setHealth("shop", "logs", Instant.EPOCH, OFFLINE);
    server.patchStatus(CLAIMS, "shop", "logs", json("{'status': {'phase': 'Lost'}}"));
    cluster.monitor();

    assertThatCode(cluster::close).doesNotThrowAnyException();
  }

  @Test
  void aClientMayClearAFaultIfNoFakeMonitorRuns() {
    setFault();
    new Rest(server)
        .send(
            "PATCH",
            Rest.CLAIMS + "/data/status",
            "application/merge-patch+json",
            json("{'status': {'healthStatus': null}}"));

    assertThat(hasFault()).isFalse();
  }

  @Test
  void onlyOneMonitorRunsOnAServerAtATime() {
    try (var other = FakeCluster.on(server)) {
      other.monitor();
      assertThatIllegalStateException()
          .isThrownBy(cluster::monitor)
          .withMessageContaining("another FakeCluster");
    }

    cluster.monitor().report("shop", "data", INACCESSIBLE, "Offline");
    assertThat(hasFault()).isTrue();
  }
}
