package io.github.csihealth.examples.monitor.controller;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.controller.BoundClaims.BoundClaim;
import io.github.csihealth.examples.monitor.controller.KnownHealth.News;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeMode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class KnownHealthTest {

  private static final Instant T0 = Instant.parse("2026-12-01T00:00:00Z");
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", ""));
  private static final VolumeHealthStatus SLOW_SINCE_T0 =
      new VolumeHealthStatus(SLOW.conditions(), T0);

  private final KnownHealth known = new KnownHealth();

  private static BoundClaim claim(VolumeHealthStatus stored) {
    return new BoundClaim(
        "shop/data",
        new Claim("shop", "data", "u1", "1", "pv-1", true, stored, List.of()),
        new PersistentVolume(
            "pv-1", "disk.example.com", "vol-1", "u1", true, Set.of(), VolumeMode.FILESYSTEM));
  }

  @Test
  void aReportIsNewsOnceAndCountsWithoutBeingStored() {
    BoundClaim claim = claim(VolumeHealthStatus.ABSENT);
    assertThat(known.of(claim, null, T0)).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(known.note(claim, SLOW, T0))
        .hasValue(new News(VolumeHealthStatus.ABSENT, SLOW_SINCE_T0));
    assertThat(known.note(claim, SLOW, T0.plusSeconds(60))).isEmpty();
    assertThat(known.of(claim, null, T0.plusSeconds(60))).isEqualTo(SLOW_SINCE_T0);
    assertThat(known.note(claim, VolumeHealthReport.HEALTHY, T0.plusSeconds(90)))
        .hasValueSatisfying(news -> assertThat(news.before()).isEqualTo(SLOW_SINCE_T0));
  }

  @Test
  void whatTheClaimStoresIsNoNewsAfterARestart() {
    assertThat(known.note(claim(SLOW_SINCE_T0), SLOW, T0.plusSeconds(60))).isEmpty();
  }

  @Test
  void conditionsThatAreNotStoredAreToldAgainBeforeTheirEventIsGone() {
    BoundClaim claim = claim(VolumeHealthStatus.ABSENT);
    known.note(claim, SLOW, T0);
    Instant later = T0.plus(Duration.ofMinutes(50));
    assertThat(known.note(claim, SLOW, later.minusSeconds(1))).isEmpty();
    assertThat(known.note(claim(SLOW_SINCE_T0), SLOW, later)).isEmpty();
    assertThat(known.note(claim, SLOW, later))
        .hasValue(new News(VolumeHealthStatus.ABSENT, SLOW_SINCE_T0));
    assertThat(known.note(claim, SLOW, later.plusSeconds(1))).isEmpty();
  }

  @Test
  void aClaimThatIsGoneIsForgotten() {
    known.note(claim(VolumeHealthStatus.ABSENT), SLOW, T0);
    known.retain(List.of());
    assertThat(known.of(claim(VolumeHealthStatus.ABSENT), null, T0))
        .isEqualTo(VolumeHealthStatus.ABSENT);
  }
}
