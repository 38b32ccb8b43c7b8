package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.WatcherFixture.AFTER_TEN_MINUTES;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A watcher that is limited to some namespaces. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class WatcherNamespacesTest {
  @AutoClose private final WatcherFixture fixture = new WatcherFixture();
  private final ManualClock clock = fixture.clock();
  private final InMemoryApiServer server = fixture.server();
  private final FakeCluster cluster = fixture.cluster();
  private final RecordingLogger log = fixture.log();

  @Test
  void aWatcherReadsNoOtherNamespaceButLearnsOfAnOutageThereFromTheHeartbeat() throws Exception {
    fixture.addReplica("db-0");
    fixture.addClaim("bank", "hidden");
    fixture.startMonitorAndWatcher(fixture.builder().inNamespaces("shop", "empty"));
    fixture.awaitCondition("True/Healthy");
    cluster.monitor().report("bank", "hidden", INACCESSIBLE, "ArrayDown");
    cluster.monitor().report("shop", "data-db-0", INACCESSIBLE, "ArrayDown");
    fixture.awaitDecision("data-db-0", AFTER_TEN_MINUTES, Reason.TOO_EARLY);
    clock.advance(Duration.ofMinutes(10));
    fixture.awaitDecision("data-db-0", AFTER_TEN_MINUTES, Reason.OUTAGE);

    cluster.monitor().report("bank", "hidden", VolumeHealthReport.HEALTHY);
    clock.advance(Duration.ofSeconds(30)); // Early in the settle time of ten minutes.
    fixture.awaitDecision("data-db-0", AFTER_TEN_MINUTES, Reason.SETTLING);
    clock.advance(Duration.ofMinutes(10));
    fixture.awaitDecision("data-db-0", AFTER_TEN_MINUTES, Reason.SAFE);
    // PVs and CSINodes have no namespace, and "storage" has the heartbeat.
    assertThat(server.requests())
        .filteredOn(request -> request.verb().matches("list|watch"))
        .filteredOn(request -> !request.resource().matches("persistentvolumes|csinodes"))
        .extracting(ApiRequest::namespace)
        .containsOnly("shop", "empty", "storage");
  }

  @Test
  void eachNamespaceAndEachTrustedNamespaceIsWatched() throws Exception {
    fixture.startWatcher(
        fixture.builder().inNamespaces("shop", "bank").trustHeartbeatsIn("storage", "spare"));

    assertThat(server.requests())
        .filteredOn(request -> request.verb().equals("list") && !request.namespace().isEmpty())
        .extracting(request -> request.resource() + " in " + request.namespace())
        .containsOnly(
            "persistentvolumeclaims in shop",
            "persistentvolumeclaims in bank",
            "pods in shop",
            "pods in bank",
            "leases in storage",
            "leases in spare");
  }

  /** A gap would start the settle time of an hour, and the decision would not be safe. */
  @Test
  void theFirstListsOfSeveralNamespacesAreNoGap() throws Exception {
    fixture.addReplica("db-0");
    fixture.addClaim("bank", "witness");
    fixture.startWatcher(
        fixture
            .builder()
            .inNamespaces("shop", "bank")
            .trustWithoutHeartbeat(FakeCluster.DRIVER)
            .settleTime(Duration.ofHours(1)));
    // The volume fails after the start, and is due for replacement well within that hour.
    Instant now = clock.advance(Duration.ofMinutes(2));
    server.setHealth("shop", "data-db-0", now, new VolumeHealthCondition(INACCESSIBLE, "Gone", ""));
    fixture.awaitDecision("data-db-0", AFTER_TEN_MINUTES, Reason.TOO_EARLY);
    clock.advance(Duration.ofMinutes(10));
    fixture.awaitDecision("data-db-0", AFTER_TEN_MINUTES, Reason.SAFE);
  }

  @Test
  void withoutClusterWidePermissionsThereIsAConditionButNoReplacement() throws Exception {
    fixture.addReplica("db-0");
    // Without PVs, only an annotation of the PVC can name its driver.
    server.patch(
        "persistentvolumeclaims", "shop", "data-db-0", "{\"metadata\": {\"annotations\": null}}");
    fixture.forbidListing("persistentvolumes");
    fixture.forbidListing("csinodes");
    // A watcher of all namespaces needs these permissions, but one of a single namespace does not.
    assertThatThrownBy(fixture::startMonitorAndWatcher).hasMessageStartingWith("403");
    fixture.startMonitorAndWatcher(fixture.builder().inNamespaces("shop").withoutCsiNodes());
    assertThat(log.has("so no volume can be replaced")).isTrue();
    assertThat(fixture.watcher().readiness().isOk()).isTrue();
    fixture.awaitCondition("Unknown/DriverUnknown");

    server.patch(
        "persistentvolumeclaims",
        "shop",
        "data-db-0",
        """
        {"metadata": {"annotations": {"volume.kubernetes.io/storage-provisioner": "disk.example.com"}}}\
        """);
    // The changed PVC has an unknown finding until the heartbeat covers it. Passing time lets the
    // monitor renew that.
    eventually(
        "the heartbeat covers the change",
        () -> {
          clock.advance(Duration.ofSeconds(5));
          return fixture.watcher().ofPods("shop", "app=db").worst().isEmpty();
        });
    assertThat(fixture.decide("data-db-0", AFTER_TEN_MINUTES).reason())
        .isEqualTo(Reason.NOT_FAILED);
    cluster.monitor().report("shop", "data-db-0", INACCESSIBLE, "Gone");
    fixture.awaitCondition("False/Gone");
    assertThat(fixture.decide("data-db-0", AFTER_TEN_MINUTES).message())
        .startsWith("RBAC does not allow watching the PersistentVolumes");
  }

  @Test
  void forbiddenCsiNodesMakeTheConditionUnknownButAWaiverStillAllowsAReplacement()
      throws Exception {
    fixture.addReplica("db-0");
    fixture.addReplica("db-1");
    fixture.forbidListing("csinodes");
    fixture.startMonitorAndWatcher(fixture.builder().inNamespaces("shop"));
    assertThat(log.has("so the storage of pods is Unknown")).isTrue();
    assertThat(fixture.watcher().readiness().isOk()).isTrue();
    fixture.awaitCondition("Unknown/CsiNodesForbidden");

    cluster.monitor().report("shop", "data-db-0", INACCESSIBLE, "Gone");
    fixture.awaitCondition("False/Gone");
    ReplacementPolicy policy = AFTER_TEN_MINUTES.allowingForbiddenCsiNodes();
    fixture.awaitDecision("data-db-0", policy, Reason.TOO_EARLY);
    clock.advance(Duration.ofMinutes(10));
    fixture.awaitDecision("data-db-0", policy, Reason.SAFE);
  }

  @Test
  void aWatcherWithoutCsiNodesNeedsNoPermissionForThem() throws Exception {
    fixture.addReplica("db-0");
    fixture.forbidListing("csinodes");
    fixture.startMonitorAndWatcher(fixture.builder().withoutCsiNodes());
    fixture.awaitCondition("True/Healthy");
    assertThat(server.requests()).noneMatch(request -> request.resource().equals("csinodes"));
  }

  @Test
  void aQueryAboutAnotherNamespaceIsRejected() throws Exception {
    HealthWatcher watcher = fixture.startWatcher(fixture.builder().inNamespaces("bank"));

    assertRejected(() -> watcher.mayReplace("shop", "data", AFTER_TEN_MINUTES));
    assertRejected(() -> watcher.ofPods("shop", ""));
    assertRejected(() -> watcher.ofClaims("shop", ""));
    assertRejected(() -> VolumeReplacer.on(watcher).reconcile("shop", "data", AFTER_TEN_MINUTES));
  }

  private static void assertRejected(ThrowingCallable query) {
    assertThatIllegalArgumentException()
        .isThrownBy(query)
        .withMessageStartingWith("namespace \"shop\" is not watched");
  }
}
