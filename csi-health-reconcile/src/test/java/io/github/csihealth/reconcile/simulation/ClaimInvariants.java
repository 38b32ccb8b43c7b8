package io.github.csihealth.reconcile.simulation;

import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Joiner;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ControllerSnapshot;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import java.util.List;
import java.util.Map;

/** What must hold once the PVC controller of a {@link ClaimSimulation} has caught up. */
final class ClaimInvariants {
  /**
   * The most patches that a PVC may get in ten minutes. A write that a webhook denies with 403 is
   * retried every four to five minutes. A dropped write is repeated every five minutes, as a
   * <em>trial</em> of whether health is stored again.
   */
  private static final int MAX_PATCHES_PER_PVC = 3;

  private final ClaimControllerFixture fixture;

  /** What the driver reports, by PVC name. The simulation keeps it current. */
  private final Map<String, VolumeHealthReport> truth;

  private final boolean annotates;

  ClaimInvariants(
      ClaimControllerFixture fixture, Map<String, VolumeHealthReport> truth, boolean annotates) {
    this.fixture = fixture;
    this.truth = truth;
    this.annotates = annotates;
  }

  private List<VolumeHealthCondition> expected(String name) {
    return truth.get(name).faults();
  }

  void assertStoredAndFreshIfStorable(String name) {
    boolean isStorable = isStorable(name);
    assertThat(fixture.stored(name).conditions())
        .as("stored " + name)
        .isEqualTo(isStorable ? expected(name) : List.of());
    assertThat(fixture.freshness(name))
        .as("freshness " + name)
        .isEqualTo(isStorable ? Freshness.FRESH : Freshness.STALE);
  }

  /** Whether the PVC can have the expected health, despite the feature gate and webhooks. */
  private boolean isStorable(String name) {
    if (annotates || expected(name).isEmpty()) {
      return true;
    }
    boolean acceptsNewHealth =
        fixture.api.isGateEnabled() && !fixture.api.strippingWebhook().selects(name);
    // A disabled feature gate still lets health change that the status already has.
    return acceptsNewHealth || fixture.api.claim(name).place() == HealthPlace.STATUS;
  }

  void assertMetricIsCurrent(String name) {
    // The metrics are made from the snapshot.
    assertThat(fixture.healthInSnapshot(name)).as("metric " + name).isEqualTo(expected(name));
  }

  void assertHasAnEventIfUnhealthy(String name) {
    if (!expected(name).isEmpty()) {
      assertThat(fixture.events(name)).as("an Event of " + name).isNotEmpty();
    }
  }

  /** Passes if the PVC has no Event, because a deleted Event returns only with the next renewal. */
  void assertLastEventIsCurrent(String name) {
    List<String> messages = fixture.eventMessages(name);
    if (messages.isEmpty()) {
      return;
    }
    String health =
        expected(name).isEmpty() ? "no condition" : Joiner.on(", ").join(expected(name));
    assertThat(messages).as("last Event " + name).endsWith("The driver reports " + health);
  }

  void assertFreshHealthDiffersAtMostInMessages(String name) {
    if (fixture.freshness(name) == Freshness.FRESH) {
      var reported = new VolumeHealthStatus(expected(name), /* lastTransitionTime= */ null);
      assertThat(HealthChange.between(fixture.stored(name), reported))
          .as("fresh " + name)
          .isIn(HealthChange.NONE, HealthChange.MESSAGES);
    }
  }

  void assertOnlyBlockedWritesArePending() {
    ControllerSnapshot snapshot = fixture.controller().snapshot();
    long unstored =
        truth.keySet().stream()
            .filter(name -> !fixture.stored(name).conditions().equals(expected(name)))
            .count();
    // A rejected write can be pending although the stored conditions are right, as when their
    // transition time is outdated.
    long rejectedPvcs =
        truth.keySet().stream().filter(fixture.api.rejectingWebhook()::selects).count();
    long blocked = unstored + rejectedPvcs;
    assertThat(snapshot.pendingWrites()).as("pending writes").isLessThanOrEqualTo(blocked);
    assertThat(snapshot.failingWrites()).as("failing writes").isLessThanOrEqualTo(blocked);
    assertThat(snapshot.pendingEvents()).as("pending Events").isZero();
  }

  /** Runs ten minutes of polls, which may change no PVC, and cause only trials and retries. */
  void assertSteadyDuring(Runnable polls) {
    String before = fixture.api.claims().toString();
    fixture.clearSent();
    polls.run();
    assertThat(fixture.api.claims()).hasToString(before);
    boolean isAllAccepted =
        fixture.api.isGateEnabled()
            && fixture.api.strippingWebhook().scopeCount() == 0
            && fixture.api.rejectingWebhook().scopeCount() == 0;
    assertThat(fixture.sent(PATCHES))
        .as("only trials and retries, every few minutes")
        .hasSizeLessThanOrEqualTo(isAllAccepted ? 0 : MAX_PATCHES_PER_PVC * truth.size());
  }
}
