package io.github.csihealth.examples.remediator;

import static io.github.csihealth.examples.remediator.RemediatorFixture.CONSENT;
import static io.github.csihealth.examples.remediator.RemediatorFixture.HOUR;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The remediator respects the replacements and the pods of other operators. */
@Timeout(600)
@Tag("slow")
class OtherOperatorsTest {
  @AutoClose private final RemediatorFixture remediator = new RemediatorFixture();
  private final InMemoryApiServer server = remediator.server();
  private final Database database = remediator.database();

  /**
   * During a replacement, the PV holds a copy of its PVC. The replacement is the remediator's only
   * if {@code replace-after} is an annotation of that copy, which it is in none of these.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "{\"metadata\": {\"annotations\": {\"note\": \"no csihealth.github.io/replace-after\"}}}",
        "{\"metadata\": {\"labels\": {\"csihealth.github.io/replace-after\": \"5m\"}}}",
        "not JSON: csihealth.github.io/replace-after"
      })
  void theReplacementOfAnotherOperatorIsLeftToIt(String recordedClaim) {
    database.start("db-0", Map.of());
    var claim = database.claim("db-0");
    remediator.retainAndAnnotateVolume(claim, Map.of(Remediator.CLAIM, recordedClaim));
    remediator.addPvcThatKeepsCausingEvents("db-1");
    remediator.startActing();
    remediator.awaitEventAttempts(5);
    assertThat(remediator.hasReplacementRecord(claim.getSpec().getVolumeName())).isTrue();
  }

  @Test
  void aRepeatedReplacementOfAnotherOperatorIsLeftToIt() {
    database.start("db-0", Map.of());
    remediator.retainAndAnnotateVolume(database.claim("db-0"), Map.of(Remediator.CLAIM, "{}"));
    // An earlier replacement of the same PVC has left this PV, and still waits for a Ready pod.
    server.create(
        """
        {"kind": "PersistentVolume", "metadata": {"name": "earlier", "annotations": {"csihealth.github.io/awaiting-ready": "true"}},
         "spec": {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "csi": {"driver": "disk", "volumeHandle": "earlier"},
           "claimRef": {"namespace": "shop", "name": "data-db-0", "uid": "earlier"}}}
        """);
    // The other operator has deleted the PVC again.
    server.delete("persistentvolumeclaims", "shop", "data-db-0");
    remediator.addPvcThatKeepsCausingEvents("db-1");
    remediator.startActing();
    remediator.awaitEventAttempts(5);
    assertThat(database.eventReasons())
        .as("only that of db-1")
        .containsExactly("InvalidAnnotation");
    assertThat(database.hasPod("db-0")).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    // Ready peers, whether RBAC allows listing CSINodes, first Event
    "0, true,  NotReplacingVolume",
    "1, true,  ReplacingVolume",
    "1, false, NotReplacingVolume"
  })
  void thePodOfAnotherOperatorNeedsAWorkingPeer(int peers, boolean mayListCsiNodes, String event) {
    for (int i = 0; i <= peers; i++) {
      database.start("db-" + i, CONSENT);
      var pod = remediator.client().pods().inNamespace("shop").withName("db-" + i);
      pod.edit(old ->
          old.edit()
              .editMetadata()
              .addNewOwnerReference()
              .withApiVersion("example.com/v1")
              .withKind("Cluster")
              .withName("db")
              .withUid("uid-db")
              .endOwnerReference()
              .endMetadata()
              .build());
      remediator.markPodReady("db-" + i);
    }
    if (!mayListCsiNodes) {
      forbidListingCsiNodes();
    }
    database.failDisk("db-0", HOUR);
    remediator.startActing();
    database.runClusterUntil(() -> !database.eventReasons().isEmpty());
    assertThat(database.eventReasons()).first().isEqualTo(event);
  }

  private void forbidListingCsiNodes() {
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("list", "csinodes", ""),
        Fault.status(403, "Forbidden"));
  }
}
