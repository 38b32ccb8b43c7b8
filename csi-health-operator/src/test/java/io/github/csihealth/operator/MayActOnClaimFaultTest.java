package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.FakeMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** When a fault on a PVC lets an operator act. The pod db-0 uses the PVC data-db-0 as "v0". */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class MayActOnClaimFaultTest {
  private static final Duration FIVE_MINUTES = Duration.ofMinutes(5);
  private static final String DATA = "data-db-0";
  private static final VolumeHealthCondition OFFLINE =
      new VolumeHealthCondition(INACCESSIBLE, "Offline", "");

  /** The two calls, which must agree about a fault on a PVC. */
  enum Form {
    POD,
    PVC
  }

  @AutoClose private final WatcherFixture fixture = new WatcherFixture();
  private final ManualClock clock = fixture.clock();
  private final InMemoryApiServer server = fixture.server();
  private final FakeCluster cluster = fixture.cluster();

  @BeforeEach
  void addPod() {
    fixture.addReplica("db-0");
  }

  private Decision decide(Form form) throws Exception {
    HealthWatcher watcher = fixture.watcher();
    watcher.awaitCaughtUp();
    return form == Form.POD
        ? watcher.mayActOnPod("shop", "db-0", FIVE_MINUTES)
        : watcher.mayActOnClaim("shop", DATA, FIVE_MINUTES);
  }

  /** Decides every 20 seconds, as an operator would, and returns the last decision. */
  private Decision decideFor(Duration time, Form form) throws Exception {
    Decision decision = decide(form);
    for (long seconds = 0; seconds < time.toSeconds(); seconds += 20) {
      clock.advance(Duration.ofSeconds(20));
      decision = decide(form);
    }
    return decision;
  }

  /** Advances the clock only after the watcher has seen what happened before. */
  private void pass(Duration time) throws Exception {
    fixture.watcher().awaitCaughtUp();
    clock.advance(time);
  }

  @ParameterizedTest
  @EnumSource
  void aFaultCountsOnceItIsOldEnoughAndConfirmedAndTheMonitorStillRuns(Form form) throws Exception {
    fixture.startMonitorAndWatcher();
    assertThat(decide(form).reason()).isEqualTo(Reason.NOT_FAILED);
    Instant start = clock.instant();
    cluster.monitor().report("shop", DATA, INACCESSIBLE, "Offline");

    pass(Duration.ofSeconds(299));
    Decision early = decide(form);
    assertThat(early.reason()).isEqualTo(Reason.TOO_EARLY);
    assertThat(early.checkAgain()).contains(Duration.ofSeconds(1));

    pass(Duration.ofSeconds(1));
    cluster.sync();
    Decision first = decide(form);
    assertThat(first.reason()).isEqualTo(Reason.STALE);
    assertThat(first.needsAttention()).isFalse();
    assertThat(first.checkAgain()).contains(Duration.ofSeconds(5));

    pass(Duration.ofSeconds(20));
    Decision safe = decide(form);
    assertThat(safe.isSafe()).isTrue();
    assertThat(safe.claimUid()).isEqualTo(server.claim("shop", DATA).uid());
    assertThat(safe.message())
        .startsWith("PVC data-db-0 reports Inaccessible/Offline for volume ")
        .endsWith("The failure has lasted at least 300s");
    assertThat(safe.finding().orElseThrow())
        .returns(Source.CONTROLLER, Finding::source)
        .returns(DATA, Finding::claimName)
        .returns(start, Finding::since);
  }

  @ParameterizedTest
  @EnumSource
  void aFaultDoesNotCountWhileTheMonitorCannotCheckTheVolume(Form form) throws Exception {
    fixture.startMonitorAndWatcher();
    cluster.monitor().report("shop", DATA, INACCESSIBLE, "Offline");
    pass(Duration.ofMinutes(1));
    cluster.monitor().failCalls("shop", DATA);

    Decision blind = decideFor(Duration.ofMinutes(6), form);
    assertThat(blind.reason()).isEqualTo(Reason.STALE);
    assertThat(blind.needsAttention()).isTrue();
    assertThat(blind.checkAgain()).isPresent();
    assertThat(blind.finding()).isPresent();

    cluster.monitor().report("shop", DATA, INACCESSIBLE, "Offline");
    assertThat(decideFor(Duration.ofSeconds(40), form).isSafe()).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void aBriefFaultThatADeadMonitorLeftBehindNeverCounts(Form form) throws Exception {
    fixture.startMonitorAndWatcher();
    FakeMonitor monitor = cluster.monitor().report("shop", DATA, INACCESSIBLE, "Offline");
    pass(Duration.ofSeconds(1));
    monitor.kill().report("shop", DATA, VolumeHealthReport.HEALTHY);

    pass(Duration.ofMinutes(5));
    assertThat(decideFor(Duration.ofMinutes(1), form).reason()).isEqualTo(Reason.STALE);
    monitor.restart();
    assertThat(decide(form).reason()).isEqualTo(Reason.NOT_FAILED);
  }

  @Test
  void aPollBeforeTheMinimumAgeConfirmsNothingAlthoughItsHeartbeatIsValid() throws Exception {
    fixture.startMonitorAndWatcher();
    cluster.monitor().report("shop", DATA, INACCESSIBLE, "Offline");
    pass(Duration.ofSeconds(290));
    cluster.monitor().kill();
    pass(Duration.ofSeconds(10));

    assertThat(decideFor(Duration.ofSeconds(20), Form.POD).message()).contains("next poll");
  }

  @ParameterizedTest
  @EnumSource
  void aFaultThatWorsensKeepsItsAge(Form form) throws Exception {
    fixture.startMonitorAndWatcher();
    Instant start = clock.instant();
    cluster.monitor().report("shop", DATA, INACCESSIBLE, "Offline");
    pass(Duration.ofMinutes(4));
    cluster.monitor().report("shop", DATA, DATA_LOSS, "Lost");

    Decision decision = decideFor(Duration.ofMinutes(2), form);
    assertThat(decision.isSafe()).isTrue();
    assertThat(decision.finding().orElseThrow())
        .returns(DATA_LOSS, Finding::severity)
        .returns(start, Finding::since);
  }

  @Test
  void aDegradedVolumeIsUsableSoThatTimeDoesNotCount() throws Exception {
    fixture.startMonitorAndWatcher();
    cluster.monitor().report("shop", DATA, INACCESSIBLE, "Offline");
    pass(Duration.ofMinutes(4));
    cluster.monitor().report("shop", DATA, DEGRADED, "Slow");
    pass(Duration.ofMinutes(10));
    assertThat(decide(Form.POD).reason()).isEqualTo(Reason.NOT_FAILED);

    cluster.monitor().report("shop", DATA, INACCESSIBLE, "Offline");
    assertThat(decide(Form.POD).checkAgain()).contains(FIVE_MINUTES);
  }

  @Test
  void aChangedFaultNeedsAnotherHeartbeat() throws Exception {
    fixture.startMonitorAndWatcher();
    cluster.monitor().report("shop", DATA, INACCESSIBLE, "Offline");
    pass(FIVE_MINUTES);
    assertThat(decideFor(Duration.ofSeconds(40), Form.POD).isSafe()).isTrue();

    cluster.monitor().report("shop", DATA, INACCESSIBLE, "Gone").kill();
    assertThat(decide(Form.POD).message()).contains("next heartbeat");
  }

  @ParameterizedTest
  @EnumSource
  void aFaultFromBeforeTheWatcherStartedReachesADecision(Form form) throws Exception {
    cluster.monitor().report("shop", DATA, INACCESSIBLE, "Offline");
    clock.advance(Duration.ofHours(1));
    fixture.startMonitorAndWatcher();

    assertThat(decideFor(Duration.ofSeconds(20), form).isSafe()).isTrue();
  }

  @Test
  void anOutageAndAMissingCopyDelayNoAction() throws Exception {
    fixture.addReplica("db-1");
    fixture.startMonitorAndWatcher();
    cluster.monitor().report("shop", DATA, INACCESSIBLE, "ArrayDown");
    cluster.monitor().report("shop", "data-db-1", INACCESSIBLE, "ArrayDown");
    pass(FIVE_MINUTES);

    assertThat(decideFor(Duration.ofSeconds(20), Form.POD).isSafe()).isTrue();
    assertThat(fixture.decide(DATA, WatcherFixture.AFTER_FIVE_MINUTES).reason())
        .isEqualTo(Reason.OUTAGE);
  }

  @Test
  void aTerminatingPvcThatItsPodStillUsesCounts() throws Exception {
    fixture.startWatcher(fixture.builder().trustWithoutHeartbeat(FakeCluster.DRIVER));
    server.setHealth("shop", DATA, clock.instant(), OFFLINE);
    pass(Duration.ofMinutes(4));
    server.patch(
        "persistentvolumeclaims", "shop", DATA, "{\"metadata\": {\"finalizers\": [\"a.b/c\"]}}");
    server.delete("persistentvolumeclaims", "shop", DATA);
    pass(Duration.ofMinutes(1));

    assertThat(decide(Form.POD).isSafe()).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void withoutAHeartbeatTheAgeSufficesOnlyForATrustedDriver(Form form) throws Exception {
    server.setHealth("shop", DATA, clock.instant(), OFFLINE);
    clock.advance(FIVE_MINUTES);
    fixture.startWatcher(fixture.builder().trustWithoutHeartbeat("other.example.com"));
    Decision untrusted = decide(form);
    assertThat(untrusted.reason()).isEqualTo(Reason.NO_HEARTBEAT);
    assertThat(untrusted.needsAttention()).isTrue();
    assertThat(untrusted.message())
        .contains("trustHeartbeatsIn", "trustWithoutHeartbeat")
        .doesNotContain("ReplacementPolicy");

    fixture.startWatcher(fixture.builder().trustWithoutHeartbeat(FakeCluster.DRIVER));
    assertThat(decide(form).isSafe()).isTrue();
  }

  @Test
  void aRecreatedPvcInheritsNoAge() throws Exception {
    fixture.addClaim("shop", "spare");
    fixture.startWatcher(fixture.builder().trustWithoutHeartbeat(FakeCluster.DRIVER));
    server.setHealth("shop", "spare", clock.instant(), OFFLINE);
    pass(FIVE_MINUTES);
    HealthWatcher watcher = fixture.watcher();
    assertThat(watcher.mayActOnClaim("shop", "spare", FIVE_MINUTES).isSafe()).isTrue();

    server.delete("persistentvolumeclaims", "shop", "spare");
    cluster.bindNewClaims().sync(); // The controllers remove the finalizer.
    watcher.awaitCaughtUp();
    assertThat(watcher.mayActOnClaim("shop", "spare", FIVE_MINUTES).reason())
        .isEqualTo(Reason.NO_CLAIM);
    server.boundClaim("shop", "spare", FakeCluster.DRIVER, "other-handle");
    server.setHealth("shop", "spare", clock.instant(), OFFLINE);
    watcher.awaitCaughtUp();
    assertThat(watcher.mayActOnClaim("shop", "spare", FIVE_MINUTES).checkAgain())
        .contains(FIVE_MINUTES);
  }

  @ParameterizedTest
  @EnumSource
  void healthThatNobodyChecksIsNotTakenForHealthy(Form form) throws Exception {
    fixture.startMonitor();
    fixture.startWatcher(fixture.builder());
    assertThat(decide(form).reason()).isEqualTo(Reason.NO_HEARTBEAT);
    fixture.startWatcher(fixture.builder().trustHeartbeatsIn("elsewhere"));
    assertThat(decide(form).reason()).isEqualTo(Reason.NO_HEARTBEAT);

    fixture.startMonitorAndWatcher();
    cluster.monitor().kill();
    pass(Duration.ofMinutes(2));
    Decision stale = decide(form);
    assertThat(stale.reason()).isEqualTo(Reason.STALE);
    assertThat(stale.finding()).isEmpty();
    assertThat(stale.checkAgain()).contains(Duration.ofSeconds(30));
  }

  @Test
  void withoutPersistentVolumesTheProvisionerNamesTheDriver() throws Exception {
    fixture.forbidListing("persistentvolumes");
    fixture.startMonitorAndWatcher(fixture.builder().inNamespaces("shop"));
    cluster.monitor().report("shop", DATA, INACCESSIBLE, "Offline");
    pass(FIVE_MINUTES);
    assertThat(decideFor(Duration.ofSeconds(20), Form.POD).isSafe()).isTrue();

    server.patch("persistentvolumeclaims", "shop", DATA, "{\"metadata\": {\"annotations\": null}}");
    Decision decision = decide(Form.POD);
    assertThat(decision.reason()).isEqualTo(Reason.INCOMPLETE_VIEW);
    assertThat(decision.message()).contains("The driver is not known");
  }

  @Test
  void aWrongNameOrSetupIsNamed() throws Exception {
    HealthWatcher watcher = fixture.startWatcher(fixture.builder().inNamespaces("shop"));
    assertThat(watcher.mayActOnPod("shop", DATA, FIVE_MINUTES))
        .returns(Reason.NO_POD, Decision::reason)
        .returns(false, Decision::needsAttention);
    assertThatThrownBy(() -> watcher.mayActOnPod("bank", "db-0", FIVE_MINUTES))
        .hasMessageContaining("namespace \"bank\" is not watched");
    assertThatThrownBy(() -> watcher.mayActOnClaim("shop", DATA, Duration.ofSeconds(-1)))
        .hasMessageContaining("minAge must not be negative");

    HealthWatcher blind = fixture.startWatcher(fixture.builder().withoutPods());
    assertThatThrownBy(() -> blind.mayActOnPod("shop", "db-0", FIVE_MINUTES))
        .hasMessageContaining("withoutPods");
    assertThatThrownBy(() -> blind.mayActOnClaim("shop", DATA, FIVE_MINUTES))
        .hasMessageContaining("withoutPods");
  }

  @Test
  void theLongestMinimumAgeIsNeverReached() throws Exception {
    HealthWatcher watcher = fixture.startMonitorAndWatcher();
    cluster.monitor().report("shop", DATA, INACCESSIBLE, "Offline");
    watcher.awaitCaughtUp();

    assertThat(watcher.mayActOnPod("shop", "db-0", ChronoUnit.FOREVER.getDuration()).reason())
        .isEqualTo(Reason.TOO_EARLY);
  }
}
