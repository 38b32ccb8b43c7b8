package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.Conditions.UNKNOWN;
import static io.github.csihealth.reconcile.Conditions.degraded;
import static io.github.csihealth.reconcile.ControllerRig.EVENTS;
import static io.github.csihealth.reconcile.ControllerRig.LOST;
import static io.github.csihealth.reconcile.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.ControllerRig.PATCHES;
import static io.github.csihealth.reconcile.ControllerRig.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ControllerEventsTest {
  private final ControllerRig rig = new ControllerRig("data");

  private void announce(VolumeHealthReport report) {
    rig.report("data", report);
    rig.run(10);
  }

  @Test
  void everyFailureGetsItsEventWhilePatchesHang() {
    announce(SLOW);
    rig.fail(PATCHES, null);
    rig.reportMany(2000, OFFLINE);
    assertThat(rig.controller.snapshot().pendingEvents()).isEqualTo(2000);
    rig.run(40);
    assertThat(rig.api.events).hasSize(2001);
    assertThat(rig.sent(PATCHES)).as("ten at a time").hasSize(21);
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 403, 409, 429, 500})
  void anEventCountsOnlyOnceItIsAccepted(int code) {
    rig.fail(EVENTS, SimulatedApi.status(code));
    announce(SLOW);
    assertThat(rig.controller.snapshot().eventsTotal()).isZero();
    assertThat(rig.warnings).singleElement().asString().contains("cannot emit an Event");
    rig.heal();
    rig.run(20);
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void aLostResponseDuplicatesNothing() {
    rig.network = request -> new ApiAnswer(0, Map.of(), "lost " + rig.api.handle(request).status());
    announce(SLOW);
    rig.heal();
    rig.run(60);
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
    assertThat(rig.controller.snapshot().pendingEvents()).isZero();
  }

  @Test
  void repetitionsAreCountedAndAnExpiredEventIsRecreated() {
    List.of(SLOW, HEALTHY, degraded("Slow:again"), HEALTHY).forEach(this::announce);
    assertThat(rig.events("data")).containsExactly("Abnormal 2", "Recovered 2");
    rig.api.events.clear();
    announce(SLOW);
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void aWarningIsRenewedBeforeItExpires() {
    announce(SLOW);
    rig.run(3600);
    assertThat(rig.events("data")).containsExactly("Abnormal 3");
    announce(HEALTHY);
    assertThat(rig.controller.nextWakeUp()).isEmpty();
  }

  @Test
  void aFaultThatEndsBeforeItsTurnIsStillAnnounced() {
    rig.report("data", LOST);
    announce(HEALTHY);
    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }

  @Test
  void aRecoveryDuringARestartIsAnnounced() {
    rig.api.gateEnabled = false;
    announce(SLOW);
    rig.restart();
    assertThat(rig.controller.snapshot().unhealthyClaims()).as("an Event is no report").isEmpty();
    assertThat(rig.controller.unhealthyVolumes()).containsExactly("data");
    announce(HEALTHY);
    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Recovered 1");
    assertThat(rig.controller.unhealthyVolumes()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRestartRepeatsNothing(boolean mayList) {
    rig.api.mayListEvents = mayList;
    announce(SLOW);
    rig.restart();
    announce(SLOW);
    assertThat(rig.sent("/shop/")).hasSize(2);
    assertThat(rig.warnings).isEmpty();
  }

  @Test
  void unknownHealthIsCountedOnce() {
    announce(UNKNOWN);
    rig.controller.report(Map.of(), rig.now);
    announce(VolumeHealthReport.UNKNOWN);
    assertThat(rig.controller.snapshot().unknownReportsTotal()).isOne();
    assertThat(rig.events("data")).containsExactly("UnknownCondition 1");
    assertThat(rig.warnings.toString())
        .contains("has only unrecognized statuses")
        .doesNotContain("not written");
  }

  @Test
  void longNamesAndMessagesStayValid() {
    String name = "a".repeat(199) + "-" + "b".repeat(53);
    rig.create(name);
    String message = ":" + "😀".repeat(256);
    rig.report(name, degraded("A" + message, "Bc" + message));
    rig.run(1);
    JsonNode event = rig.api.eventsOf(name).get(0);
    assertThat(event.at("/metadata/name").asText()).matches("a{199}\\.[0-9a-f]+");
    assertThat(event.path("message").asText()).hasSizeLessThanOrEqualTo(1024).endsWith("😀...");
  }

  @Test
  void aWarningThatMayHaveArrivedIsFollowedByItsRecovery() {
    rig.network = request -> new ApiAnswer(0, Map.of(), "lost " + rig.api.handle(request).status());
    announce(SLOW);
    rig.fail(EVENTS, SimulatedApi.status(403));
    announce(HEALTHY);
    rig.heal();
    rig.run(60);
    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }
}
