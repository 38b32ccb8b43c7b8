package io.github.csihealth.operator.internal.safety;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FaultSightingsTest {
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");

  @Test
  void noSightingStaysInTheFutureAfterTheClockIsSetBack() {
    var sightings = new FaultSightings<String>();
    sightings.observe("pvc", Set.of(), NOON);
    sightings.observe("pvc", Set.of("lost"), NOON.plusSeconds(60));
    Instant setBack = NOON.minusSeconds(3600);

    sightings.observe("pvc", Set.of("offline"), setBack);

    assertThat(sightings.lastSeenWithout("pvc", Set.of("offline"))).hasValue(setBack);
    assertThat(sightings.lastSeenWithout("pvc", Set.of("lost", "offline"))).hasValue(setBack);
  }
}
