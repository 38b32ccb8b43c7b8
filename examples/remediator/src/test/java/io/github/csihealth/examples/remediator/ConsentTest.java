package io.github.csihealth.examples.remediator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ConsentTest {
  private static Consent consentTo(String status) {
    return Consent.of(Map.of(Remediator.REPLACE_AFTER, "5m", Remediator.REPLACE_ON, status))
        .orElseThrow();
  }

  @ParameterizedTest
  @EnumSource(names = "UNKNOWN", mode = EnumSource.Mode.EXCLUDE)
  void eachKnownStatusIsAcceptedAndNamedInTheError(VolumeHealthStatusType status) {
    assertThat(consentTo(status.value()).statuses()).containsOnly(INACCESSIBLE, status);
    assertThatThrownBy(() -> consentTo("other")).hasMessageContaining(status.value());
  }

  @Test
  void withoutReplaceOnOnlyInaccessibleCounts() {
    assertThat(Consent.of(Map.of(Remediator.REPLACE_AFTER, "5m")))
        .contains(
            new Consent(Set.of(INACCESSIBLE), Duration.ofMinutes(5), /* allowsOnlyCopy= */ false));
  }

  @Test
  void replaceOnlyCopyIsTrueOrFalse() {
    assertThat(consentToOnlyCopy("true").allowsOnlyCopy()).isTrue();
    assertThat(consentToOnlyCopy("false").allowsOnlyCopy()).isFalse();
    assertThatThrownBy(() -> consentToOnlyCopy("yes"))
        .hasMessage("csihealth.github.io/replace-only-copy must be true or false, not \"yes\"");
  }

  private static Consent consentToOnlyCopy(String value) {
    return Consent.of(Map.of(Remediator.REPLACE_AFTER, "5m", Remediator.REPLACE_ONLY_COPY, value))
        .orElseThrow();
  }

  @Test
  void replaceOnAloneIsNoConsent() {
    assertThat(Consent.of(Map.of(Remediator.REPLACE_ON, "Degraded"))).isEmpty();
  }
}
