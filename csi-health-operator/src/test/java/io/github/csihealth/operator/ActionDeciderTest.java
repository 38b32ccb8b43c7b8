package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.reconcile.fixtures.Reachable;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * The decisions of a view about a pod with the volumes "data" and "log". The runtime's {@code
 * MayActOn...Test} classes have the scenarios of one volume.
 */
class ActionDeciderTest {
  private static final String DATA = "data-db-0";
  private static final String LOG = "log-db-0";
  private static final Duration FIVE_MINUTES = Duration.ofMinutes(5);
  private static final String VSPHERE = "csi.vsphere.vmware.com";

  private final Shop shop = new Shop().withDatabase(STATEFUL_SET, /* replicas= */ 2, "data", "log");

  private Decision decide() {
    return shop.view().checkPod("shop", "db-0", FIVE_MINUTES, shop.now());
  }

  /** Decides twice, with a poll and a heartbeat in between. */
  private Decision decideAfterHeartbeat() {
    var _ = decide();
    shop.passSeconds(20);
    shop.monitor.poll();
    return decide();
  }

  @Test
  void theVolumeThatIsDueFirstDecides() {
    shop.storeHealthAndPoll(LOG, INACCESSIBLE);
    shop.pollAndPassMinutes(2);
    shop.storeHealthAndPoll(DATA, DATA_LOSS, INACCESSIBLE);
    Decision waiting = decide();
    assertThat(waiting.checkAgain().orElseThrow())
        .isBetween(Duration.ofSeconds(170), Duration.ofSeconds(180));
    assertThat(waiting.finding().orElseThrow().claimName()).isEqualTo(LOG);

    shop.pollAndPassMinutes(4);
    Decision safe = decideAfterHeartbeat();
    assertThat(safe.isSafe()).isTrue();
    assertThat(safe.finding().orElseThrow().claimName()).isEqualTo(LOG);
    assertThat(
            shop.view().checkClaim("shop", DATA, FIVE_MINUTES, shop.now()).finding().orElseThrow())
        .returns(DATA_LOSS, Finding::severity);
  }

  @Test
  void eachVolumeHasItsOwnAge() {
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(2);
    shop.storeHealthAndPoll(LOG, INACCESSIBLE);
    shop.pollAndPassMinutes(2);
    shop.recoverAndPoll(DATA);
    shop.pollAndPassMinutes(2);

    assertThat(decideAfterHeartbeat().reason()).isEqualTo(Reason.TOO_EARLY);
  }

  @Test
  void aWaitOfAReplacementDoesNotRestartTheWaitForAHeartbeat() {
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(6);
    assertThat(decideAfterHeartbeat().isSafe()).isTrue();

    var _ = shop.check(DATA, ReplacementDecisionFixture.POLICY);
    assertThat(decide().isSafe()).isTrue();
  }

  @Test
  void aListThatShowsAnotherFaultRestartsTheAgeBecauseItMayHideARecovery() {
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(6);
    shop.view().listStarted(CLAIMS, /* namespace= */ "");
    shop.storeHealthAndPoll(DATA, DATA_LOSS);
    shop.view().listEnded(CLAIMS, /* namespace= */ "", shop.now());

    assertThat(decideAfterHeartbeat().reason()).isEqualTo(Reason.TOO_EARLY);
  }

  @Test
  void aBackupOfVspheresAnnotationProvesNothingAndIsCheckedAgain() {
    shop.passSeconds(24 * 3600);
    shop.set(VOLUMES, shop.volumeOf(DATA), "/spec/csi", "{'driver': '%s'}", VSPHERE);
    shop.view().setDriversWithoutHeartbeat(Set.of(VSPHERE));
    annotateAsVsphere("inaccessible", "Sun Mar  1 23:00:00 UTC 2026");
    shop.passSeconds(300);
    assertThat(decide().isSafe()).isTrue();

    annotateAsVsphere("inaccessible", "Sun Mar  1 22:00:00 UTC 2026");
    Decision restored = decide();
    assertThat(restored.reason()).isEqualTo(Reason.UNPROVEN);
    assertThat(restored.checkAgain()).contains(Duration.ofSeconds(30));
    assertThat(restored.finding().orElseThrow().since()).isNull();
  }

  private void annotateAsVsphere(String health, String time) {
    shop.annotate(CLAIMS, DATA, "volumehealth.storage.kubernetes.io/health-timestamp", time);
    shop.annotate(CLAIMS, DATA, "volumehealth.storage.kubernetes.io/health", health);
  }

  @Test
  void aFaultOnTheCsiNodeNeedsNoMonitor() {
    shop.monitor.stop();
    Pod pod = shop.view().pod("shop", "db-0").orElseThrow();
    shop.failNode(pod.nodeName(), Shop.DRIVER);
    shop.passSeconds(299);
    assertThat(decide().reason()).isEqualTo(Reason.TOO_EARLY);
    shop.passSeconds(1);

    assertThat(decide().isSafe()).isTrue();
    assertThat(decide().finding().orElseThrow().source()).isEqualTo(Source.NODE_STORAGE);
  }

  @Test
  void withoutAFaultTheReasonSaysWhetherHealthIsKnown() {
    shop.monitor.poll();
    assertThat(decide().reason()).isEqualTo(Reason.NOT_FAILED);
    shop.passSeconds(120);
    assertThat(decide().reason()).isEqualTo(Reason.STALE);
    shop.remove(PODS, "db-0");
    shop.remove(CLAIMS, DATA);
    assertThat(decide().reason()).isEqualTo(Reason.NO_POD);
    assertThat(shop.view().checkClaim("shop", DATA, FIVE_MINUTES, shop.now()).reason())
        .isEqualTo(Reason.NO_CLAIM);
    shop.view().setWatched(false);
    assertThat(decide().reason()).isEqualTo(Reason.INCOMPLETE_VIEW);
  }

  @Test
  void aPodAndAPvcThatAListReplacesLeaveNoAgeBehind() {
    String podUid = shop.get(PODS, "db-0").at("/metadata/uid").asText();
    String claimUid = shop.get(CLAIMS, DATA).at("/metadata/uid").asText();
    shop.setPodVolumeHealth("db-0", "data", "Inaccessible");
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.remove(VOLUMES, shop.volumeOf(DATA));
    shop.addClaim("shop", DATA);
    shop.putPod("db-0", STATEFUL_SET, DATA);
    shop.view().takeChangedPodsWithOwners();
    // The view remembers the UIDs of the latest 1,000 deleted PVCs.
    for (int i = 0; i < 1000; i++) {
      shop.put(CLAIMS, Shop.json("{'metadata': {'namespace': 'shop', 'name': 'brief'}}"));
      shop.remove(CLAIMS, "brief");
    }

    assertThat(Reachable.strings(shop.view())).doesNotContain(podUid, claimUid);
  }

  @Test
  void aDeletedPvcLeavesNoAgeBehind() {
    String firstUid = shop.put(CLAIMS, brief()).at("/metadata/uid").asText();
    shop.remove(CLAIMS, "brief");
    // The view remembers the UIDs of the latest 1,000 deleted PVCs.
    for (int i = 0; i < 1000; i++) {
      shop.put(CLAIMS, brief());
      shop.remove(CLAIMS, "brief");
    }

    assertThat(Reachable.strings(shop.view())).doesNotContain(firstUid);
  }

  private static ObjectNode brief() {
    return Shop.json("{'metadata': {'namespace': 'shop', 'name': 'brief'}}");
  }

  @Test
  void theViewNamesWhatHasAFault() {
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);

    assertThat(shop.view().claimsWithFaults()).extracting(Claim::name).containsExactly(DATA);
    assertThat(shop.view().podsWithFaults().keySet()).extracting(Pod::name).containsExactly("db-0");
  }
}
