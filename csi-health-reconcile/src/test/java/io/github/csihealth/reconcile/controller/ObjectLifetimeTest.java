package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static io.github.csihealth.reconcile.fixtures.Pvcs.failedSince;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.PodHealthAnnotation;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.ActionGuard;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.NodeRig;
import io.github.csihealth.reconcile.fixtures.Pvcs;
import io.github.csihealth.reconcile.fixtures.Reachable;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** State lives as long as its object. */
@SuppressWarnings("deprecation") // Released API must keep working.
class ObjectLifetimeTest {
  private final ControllerRig rig = new ControllerRig("data");

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPvcThatReturnsDoesNotGetItsOldFailureBack(boolean isPvcForgotten) {
    rig.report("data", OFFLINE);
    rig.run(10);
    rig.isWatching = false;
    if (isPvcForgotten) {
      rig.controller.forgetClaim(rig.api.claim("data").uid());
    } else {
      rig.controller.forgetVolume("data");
    }
    rig.api.stripHealth("data");
    rig.sent.clear();
    rig.run(86_400);
    rig.controller.observeAll(List.of(rig.api.claim("data")), List.of(rig.api.volume("data")));
    rig.run(600);
    assertThat(rig.sent).isEmpty();
  }

  @Test
  void aReportWaitsForItsPvcForMinutesOnly() {
    rig.report("soon", SLOW);
    rig.report("late", SLOW);
    rig.run(60);
    rig.create("soon");
    rig.run(3600);
    assertThat(Reachable.strings(rig.controller)).doesNotContain("late");
    rig.create("late");
    rig.run(60);
    assertThat(rig.controller.snapshot().unhealthyClaims()).containsOnlyKeys("shop/soon");
  }

  @ParameterizedTest
  @CsvSource({"599, true", "600, false"})
  void aReportWaitsTenMinutesForItsPvc(int seconds, boolean isStored) {
    rig.report("late", SLOW);
    rig.run(seconds);
    rig.run(0); // Observing a PVC does not tell the controller the time.
    rig.create("late");
    rig.run(1);
    assertThat(rig.stored("late").conditions().equals(SLOW.conditions())).isEqualTo(isStored);
  }

  @Test
  void eventsOfPvcsThatWereDeletedBeforeARestartAreForgotten() {
    rig.report("data", SLOW);
    rig.run(10);
    rig.api.claims.clear();
    rig.options.after(rig.controller);
    rig.restart();
    rig.run(3500);
    rig.run(0); // An idle controller tidies up only when it is called.
    assertThat(Reachable.strings(rig.controller)).contains("data");
    rig.run(101);
    rig.run(0);
    assertThat(Reachable.strings(rig.controller)).doesNotContain("data");
  }

  @Test
  void aPodThatIsReplacedUnderItsNameIsForgotten() {
    var node = new NodeRig();
    node.createPod("web");
    String oldUid = node.pod("web").uid();
    node.report("web", "data", Map.of("mount", SLOW));
    node.run(10);
    node.createPod("web");
    assertThat(node.controller.pods()).containsExactly(node.pod("web"));
    assertThat(node.controller.nextWakeUp()).isEmpty();
    assertThat(Reachable.strings(node.controller)).doesNotContain(oldUid);
  }

  @Test
  void anUnreadablePodAnnotationStaysUnknownUntilThereIsAResult() {
    var node = new NodeRig();
    node.createPod("web");
    var truncated = JsonNodeFactory.instance.objectNode();
    truncated.withObject("/metadata/annotations").put(PodHealthAnnotation.NAME, "{\"podUid\": \"u");
    node.api.patchNodeObject("web", truncated);
    node.options.annotations();
    node.restart();
    node.report("web", "data", Map.of("mount", UNRECOGNIZED));
    node.run(60);
    assertThat(node.sent).isEmpty();
    node.report("web", "data", Map.of("mount", HEALTHY));
    node.run(1);
    assertThat(node.pod("web").problems()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("exhaustive")
  void theGuardForgetsDeletedPvcsWhosePvsAreObservedLater(boolean isReleased) {
    var guard = new ActionGuard();
    for (int i = 0; i < 3000; i++) {
      Claim claim = failedSince("a" + i, 0);
      PersistentVolume bound = Pvcs.volumeOf(claim);
      guard.observe(claim, Pvcs.at(1));
      guard.observe(bound);
      guard.forget(claim, Pvcs.at(1));
      guard.observe(
          new PersistentVolume(
              "pv", "a", "", claim.uid(), !isReleased, Set.of(), VolumeMode.FILESYSTEM));
    }
    assertThat(Reachable.strings(guard)).hasSizeLessThan(1010);
  }

  @Test
  void theGuardForgetsAPvcThatIsReplacedUnderItsName() {
    var guard = new ActionGuard();
    Claim old = rig.api.claim("data");
    guard.observe(old, rig.now);
    rig.create("data");
    guard.observeListed(rig.api.claim("data"), rig.now);
    assertThat(guard.hasObserved(old)).isFalse();
  }

  private void observeVolume(String driver, String handle, boolean isBound) {
    String uid = rig.api.claim("data").uid();
    rig.controller.observe(
        new PersistentVolume("data", driver, handle, uid, isBound, Set.of(), VolumeMode.BLOCK));
  }

  @Test
  void theDeletionOfAnUnknownObjectChangesNothing() {
    rig.controller.forgetClaim("unknown");
    rig.controller.forgetVolume("unknown");
    assertThat(rig.controller.volumes()).containsExactly("data");
  }

  @Test
  void aPvThatIsRecreatedWithAnotherHandleLeavesNothingOfTheOldOne() {
    observeVolume(SimulatedApi.DRIVER, "old-handle", true);
    observeVolume(SimulatedApi.DRIVER, "new-handle", true);
    assertThat(rig.controller.volumes()).containsExactly("new-handle");
    assertThat(Reachable.strings(rig.controller)).doesNotContain("old-handle");
  }

  @ParameterizedTest
  @CsvSource({"disk.example.com, false", "tape.example.com, true"})
  void aForgottenPvcWithoutABoundPvOfTheDriverGetsNoWarning(String driver, boolean isBound) {
    rig.report("data", OFFLINE);
    rig.run(10);
    observeVolume(driver, "data", isBound);
    rig.controller.forgetClaim(rig.api.claim("data").uid());
    rig.run(10);
    assertThat(rig.warnings).isEmpty();
  }

  @Test
  void aReportWithoutAPvcIsDroppedOnceAPollOmitsItOrItsVolumeIsMissing() {
    rig.controller.report(Map.of("omitted", SLOW, "missing", SLOW), rig.now);
    rig.controller.reportMissing(List.of("missing"), rig.now);
    assertThat(Reachable.strings(rig.controller)).contains("omitted").doesNotContain("missing");
    rig.controller.report(Map.of(), rig.now);
    assertThat(Reachable.strings(rig.controller)).doesNotContain("omitted");
  }

  @Test
  void aRecentReportWaitsWhileItsPvIsNotBound() {
    rig.report("data", SLOW);
    observeVolume(SimulatedApi.DRIVER, "data", false);
    observeVolume(SimulatedApi.DRIVER, "data", true);
    assertThat(rig.controller.snapshot().unhealthyClaims()).containsOnlyKeys("shop/data");
  }
}
