package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DATA_LOSS;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.examples.monitor.cluster.ApiProxy.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What a real API server stores of the monitor's writes, while others change the claims, too. */
@OnRealCluster
class ClaimsRealIT {

  private static final VolumeHealthEntry SLOW = entry(DEGRADED, "DiskSlow", "5 s");
  private static final VolumeHealthEntry LOST = entry(INACCESSIBLE, "PathLost", "no path");

  private ReplicaFixture monitor;

  @BeforeAll
  void start() throws Exception {
    monitor = new ReplicaFixture(RealCluster.shared()).start();
    monitor.awaitPolls(1);
  }

  @AfterAll
  void close() throws Exception {
    monitor.close();
  }

  @Test
  void eachChangeIsOneWriteThatLeavesTheReportedHealthAndNothingElse() {
    monitor.bind("data", SLOW);
    monitor.untilStored("data", "Degraded/DiskSlow: 5 s");
    PersistentVolumeClaim before = withoutHealth("data");
    Instant firstWrite = transitionTime("data");
    // Stored times are whole seconds, so a new time could equal that of the first write.
    Instant anHourEarlier = firstWrite.minus(Duration.ofHours(1));
    setTransitionTime("data", anHourEarlier);

    monitor.driver.setHealth("data", entry(DEGRADED, "DiskSlow", "7 s"));
    monitor.untilStored("data", "Degraded/DiskSlow: 7 s");
    assertThat(transitionTime("data")).as("only the message has changed").isEqualTo(anHourEarlier);

    monitor.driver.setHealth("data", SLOW, entry(DATA_LOSS, "BlocksLost", "17 blocks"));
    monitor.untilStored("data", "DataLoss/BlocksLost: 17 blocks", "Degraded/DiskSlow: 5 s");
    assertThat(transitionTime("data")).isBetween(firstWrite, Instant.now());

    // Too many conditions, each with an invalid reason and too long a message.
    monitor.driver.setHealth(
        "data",
        IntStream.range(0, 20)
            .mapToObj(i -> entry(DEGRADED, "not a legal reason " + i, "é".repeat(1000)))
            .toArray(VolumeHealthEntry[]::new));
    monitor.until("the maximum of 16 is stored", () -> monitor.conditions("data").size() == 16);

    monitor.driver.healthy("data");
    monitor.until("the health is removed", () -> health("data") == null);
    assertThat(monitor.patches("data")).as("one for each change above").hasSize(5);
    assertThat(withoutHealth("data")).isEqualTo(before);
  }

  private Object health(String claim) {
    return monitor.claim(claim).get().getStatus().getHealthStatus();
  }

  private Instant transitionTime(String claim) {
    return Instant.parse(
        monitor.claim(claim).get().getStatus().getHealthStatus().getLastTransitionTime());
  }

  /** Changes the stored lastTransitionTime, and waits until the monitor has seen that. */
  private void setTransitionTime(String claim, Instant time) {
    monitor.patchStatus(
        claim,
        "{\"status\": {\"healthStatus\": {\"lastTransitionTime\": \"%s\"}}}".formatted(time));
    // The watch delivers changes in order.
    monitor.bind("after-" + claim, SLOW);
    monitor.untilStored("after-" + claim, "Degraded/DiskSlow: 5 s");
  }

  private PersistentVolumeClaim withoutHealth(String name) {
    PersistentVolumeClaim claim = monitor.claim(name).get();
    claim.getStatus().setHealthStatus(null);
    claim.getMetadata().setResourceVersion(null);
    claim.getMetadata().setManagedFields(null);
    return claim;
  }

  @Test
  void aRestartedMonitorWritesNothingAgainAndSeesARecovery() throws Exception {
    monitor.bind("steady-0", SLOW, LOST);
    monitor.bind("steady-1", entry(DEGRADED, "not a legal reason", "é".repeat(1000)));
    monitor.until(
        "both are stored", () -> health("steady-0") != null && health("steady-1") != null);
    monitor.bind("recovering", SLOW);
    monitor.untilStored("recovering", "Degraded/DiskSlow: 5 s");
    monitor.awaitPolls(10);
    monitor.process().stop();
    monitor.driver.healthy("recovering");
    monitor.start();
    monitor.untilCleared("recovering");
    monitor.awaitPolls(10);
    assertThat(monitor.patches("steady-0")).hasSize(1);
    assertThat(monitor.patches("steady-1")).hasSize(1);
  }

  @Test
  void healthThatAnotherWriterRemovesIsRestored() {
    monitor.bind("shared", SLOW);
    monitor.untilStored("shared", "Degraded/DiskSlow: 5 s");
    monitor
        .claim("shared")
        .patch(
            PatchContext.of(PatchType.JSON_MERGE),
            "{\"metadata\": {\"labels\": {\"by\": \"other\"}}}");
    monitor.patchStatus("shared", "{\"status\": {\"healthStatus\": null}}");
    monitor.untilStored("shared", "Degraded/DiskSlow: 5 s");
    assertThat(monitor.claim("shared").get().getMetadata().getLabels())
        .containsEntry("by", "other");
  }

  @Test
  void aWriteDoesNotReachARecreatedClaim() throws Exception {
    var isRecreated = new CountDownLatch(1);
    monitor.bind("anew");
    monitor.api.divert(
        request -> request.isPatchOf("anew"),
        exchange -> {
          Uninterruptibles.awaitUninterruptibly(isRecreated);
          monitor.api.pass(exchange);
        });
    monitor.driver.setHealth("anew", SLOW);
    monitor.until("a write is on its way", () -> !monitor.patches("anew").isEmpty());
    String volume = monitor.claim("anew").get().getSpec().getVolumeName();
    monitor.claim("anew").delete();
    // The PV's claimRef keeps the old UID, so the monitor has no health for the new claim.
    String uid = monitor.create("anew", volume);
    isRecreated.countDown();
    monitor.awaitPolls(5);
    assertThat(health("anew")).isNull();
    assertThat(monitor.patches("anew")).extracting(Request::body).noneMatch(b -> b.contains(uid));
  }

  @Test
  void aClaimThatIsBoundToAnotherVolumeGetsTheHealthOfThatOne() {
    monitor.bind("moved", SLOW);
    monitor.untilStored("moved", "Degraded/DiskSlow: 5 s");
    monitor.claim("moved").delete();
    monitor.driver.setHealth("elsewhere", LOST);
    monitor.bindTo("moved", "elsewhere");
    monitor.untilStored("moved", "Inaccessible/PathLost: no path");
  }

  @Test
  void twoVolumesWithOneHandleBothGetItsHealth() {
    monitor.bind("twin-0");
    monitor.bindTo("twin-1", "twin-0");
    monitor.driver.setHealth("twin-0", SLOW);
    monitor.untilStored("twin-0", "Degraded/DiskSlow: 5 s");
    monitor.untilStored("twin-1", "Degraded/DiskSlow: 5 s");
    monitor.driver.healthy("twin-0");
    monitor.untilCleared("twin-0");
    monitor.untilCleared("twin-1");
  }
}
