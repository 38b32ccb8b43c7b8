package io.github.csihealth.reconcile.internal.events;

import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthStatus;
import org.junit.jupiter.api.Test;

class RecentEventsTest {
  private final RecentEvents recent = new RecentEvents();
  private final HealthEvent offline = HealthEvent.of(new VolumeHealthStatus(OFFLINE.faults(), T0));
  private final HealthEvent slow = HealthEvent.of(new VolumeHealthStatus(SLOW.faults(), T0));

  /** The rejected update may follow one that was stored, and whose response was lost. */
  @Test
  void aStateReturnsAfterAnotherOneEvenIfTheUpdateForThatWasRejected() {
    recent.recordUnconfirmed(new EventOccurrence(offline, "offline", /* count= */ 1, T0));
    assertThat(recent.nextOccurrence(offline, T0).orElseThrow().isReturn()).isFalse();
    var update = new EventOccurrence(slow, "slow", /* count= */ 2, T0);
    recent.recordUnconfirmed(update);

    recent.forget(update);

    assertThat(recent.nextOccurrence(offline, T0).orElseThrow().isReturn()).isTrue();
  }
}
