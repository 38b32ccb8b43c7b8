package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReplacementPolicyTest {
  @Test
  void aNegativeAgeIsRejected() {
    assertThatThrownBy(() -> ReplacementPolicy.after(Duration.ofSeconds(-1), Set.of(INACCESSIBLE)))
        .hasMessageContaining("minAge");
  }

  @Test
  void unknownHealthIsRejectedBecauseItProvesNothing() {
    assertThatThrownBy(() -> ReplacementPolicy.after(Duration.ZERO, Set.of(UNKNOWN)))
        .hasMessageContaining("UNKNOWN");
  }

  @Test
  void aPolicyWithoutAStatusIsRejected() {
    assertThatThrownBy(() -> ReplacementPolicy.after(Duration.ZERO, Set.of()))
        .hasMessageContaining("at least one status");
  }
}
