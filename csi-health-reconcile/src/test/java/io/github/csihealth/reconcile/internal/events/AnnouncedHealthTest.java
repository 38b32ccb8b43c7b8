package io.github.csihealth.reconcile.internal.events;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.AnnouncedHealth;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AnnouncedHealthTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final EventSubject POD =
      new EventSubject("Pod", "shop", "web", "uid", "spec.volumes{data}");
  private static final VolumeHealthCondition SLOW = new VolumeHealthCondition(DEGRADED, "Slow", "");

  private static VolumeHealthStatus health(VolumeHealthCondition... conditions) {
    return new VolumeHealthStatus(List.of(conditions), NOW);
  }

  private static AnnouncedHealth emitted(HealthEvent event) {
    return emitted(event, /* source= */ "", /* version= */ "");
  }

  /**
   * Builds the Event as a controller sends it, gives it this resourceVersion, and reads it back.
   */
  private static AnnouncedHealth emitted(HealthEvent event, String source, String version) {
    var json =
        Response.parse(
            EventOccurrence.first(POD, event, /* sequence= */ 0, NOW)
                .request(POD, source, NOW, response -> {})
                .body());
    json.withObject("/metadata").put("resourceVersion", version);
    return AnnouncedHealth.fromEvent(json).orElseThrow();
  }

  @Test
  void readsWhatTheControllersEmit() {
    var health =
        health(
            new VolumeHealthCondition(DATA_LOSS, "Disk:1,2", "one, two: three\nfour"),
            SLOW,
            SLOW.with("Worn", "90%"));
    assertThat(emitted(HealthEvent.of("Volume data (PVC orders) has", health), "agent", "7"))
        .isEqualTo(
            new AnnouncedHealth(
                new AnnouncedHealth.Subject("Pod", "shop", "web", "uid", "data", "agent"),
                health.conditions(),
                NOW,
                "7"));
  }

  @Test
  void aDriversMessageIsNotReadAsASecondCondition() {
    var quoting = SLOW.with("Disk", "ok, Degraded/Phantom: x");
    for (var health : List.of(health(quoting), health(quoting, SLOW))) {
      assertThat(emitted(HealthEvent.of(health)).conditions()).isEqualTo(health.conditions());
    }
  }

  @Test
  void theMessageOfADriverCannotRaiseTheStatus() {
    var quoting = SLOW.with("Slow", "not yet, DataLoss/Gone: soon");
    assertThat(emitted(HealthEvent.of(health(quoting))).conditions()).containsExactly(quoting);
  }

  @Test
  void anEventAboutUnknownHealthKeepsTheLastKnownFault() {
    VolumeHealthStatus lastKnown = health(SLOW);
    assertThat(emitted(HealthEvent.unknown(List.of(failedCheck("")), lastKnown)).conditions())
        .map(VolumeHealthCondition::statusText)
        .containsExactly("Degraded", "Unknown");
  }

  private static VolumeHealthCondition failedCheck(String message) {
    return new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "ApiDown", message);
  }

  @Test
  void theMessageOfAFailedCheckNeitherAddsNorHidesAFault() {
    String quote = "(was DataLoss/Gone). Last known: DataLoss/Gone";
    for (String message : List.of(quote, quote.repeat(30))) {
      var checks = List.of(failedCheck(message));
      assertThat(emitted(HealthEvent.unknown(checks, health())).conditions())
          .map(VolumeHealthCondition::statusText)
          .containsExactly("Unknown");
      assertThat(emitted(HealthEvent.unknown(checks, health(SLOW))).conditions())
          .map(VolumeHealthCondition::statusText)
          .containsExactly("Degraded", "Unknown");
    }
  }

  @Test
  void anEventAboutUnknownHealthIsReadWithoutItsCauseToo() {
    String message = "The driver reports a status that is not known. Last known: Degraded/Slow";
    HealthEvent listed = HealthEvent.ofListed("UnknownVolumeHealthCondition", message);

    assertThat(emitted(listed).conditions())
        .map(VolumeHealthCondition::statusText)
        .containsExactly("Degraded", "Unknown");
    var checks = List.of(failedCheck("no route"));
    assertThat(listed.isSameState(HealthEvent.unknown(checks, health(SLOW)))).isTrue();
    assertThat(listed.isSameState(HealthEvent.unknown(checks, health()))).isFalse();
  }

  @Test
  void theEndOfUnknownHealthHasNoConditions() {
    assertThat(emitted(HealthEvent.of(health()).withoutRecovery()).conditions()).isEmpty();
  }

  @Test
  void anEventWithoutARecognizedConditionIsReadAsUnknown() {
    assertThat(emitted(HealthEvent.NOT_FOUND).conditions())
        .map(VolumeHealthCondition::statusText)
        .containsExactly("Unknown");
    assertThat(
            HealthEventParser.parse(
                    "VolumeHealthAbnormal", /* message= */ "other words", /* conditionKeys= */ "")
                .orElseThrow())
        .map(VolumeHealthCondition::statusText)
        .containsExactly("Unknown");
  }

  @Test
  void anEventWhoseReasonIsNotAboutHealthIsIgnored() {
    assertThat(HealthEventParser.parse("Provisioning", /* message= */ "", /* conditionKeys= */ ""))
        .isEmpty();
  }

  @Test
  void aRecoveryEndsOnlyEarlierWarningsOfItsSource() {
    var warning = emitted(HealthEvent.of(health(SLOW)), "agent", "9");
    var recovery = emitted(HealthEvent.of(health()), "agent", "10");
    assertThat(AnnouncedHealth.latest(List.of(recovery, warning))).containsExactly(recovery);

    var recoveryOfAnotherSource = emitted(HealthEvent.of(health()), "other", "10");
    assertThat(AnnouncedHealth.latest(List.of(warning, recoveryOfAnotherSource))).contains(warning);

    // Without a version, the times decide. They are equal here, and a tie keeps the Warning.
    var recoveryWithoutAVersion = emitted(HealthEvent.of(health()), "agent", /* version= */ "");
    assertThat(AnnouncedHealth.latest(List.of(recoveryWithoutAVersion, warning)))
        .containsExactly(warning);
  }

  @Test
  void readsALegacyEventInTheEventsApi() {
    var json =
        Response.parse(
"""
{"metadata": {"namespace": "shop"}, "regarding": {"kind": "Pod", "name": "web"}, "reason": "VolumeConditionAbnormal",
 "note": "Volume data: gone", "deprecatedLastTimestamp": null, "eventTime": "2026-01-01T00:00:00.000000Z", "reportingController": "kubelet"}
""");
    assertThat(AnnouncedHealth.fromEvent(json))
        .contains(
            new AnnouncedHealth(
                new AnnouncedHealth.Subject("Pod", "shop", "web", "", "data", "kubelet"),
                List.of(VolumeHealthCondition.abnormal("Volume data: gone")),
                NOW,
                ""));
  }

  @ParameterizedTest
  @CsvSource({
    // warningVersion, recoveryVersion, warnedAt, recoveredAt, whether the Warning is current
    "9, 10, 2, 1, false",
    "10, 9, 1, 2, true",
    "'', 10, 2, 1, true",
    "10, '', 1, 2, false",
    "'', '', 1, 1, true",
    "'', '', , 1, true",
    "'', '', 1, , true"
  })
  void theLatestEventIsChosenByVersionThenByTimeAndATieKeepsTheWarning(
      String warningVersion,
      String recoveryVersion,
      Long warnedAt,
      Long recoveredAt,
      boolean isCurrent) {
    var subject = new AnnouncedHealth.Subject("Pod", "shop", "web", "1", "data", "agent");
    var warning = new AnnouncedHealth(subject, List.of(SLOW), second(warnedAt), warningVersion);
    var recovery = new AnnouncedHealth(subject, List.of(), second(recoveredAt), recoveryVersion);
    for (var events : List.of(List.of(warning, recovery), List.of(recovery, warning))) {
      assertThat(AnnouncedHealth.latest(events)).containsExactly(isCurrent ? warning : recovery);
    }
  }

  private static Instant second(Long second) {
    return second == null ? null : Instant.ofEpochSecond(second);
  }

  @ParameterizedTest
  @CsvSource({
    // kind, the volume or driver that is read from the field path
    "Node, disk",
    "PersistentVolumeClaim, ''"
  })
  void theFieldPathIsReadOnlyForAPodOrANode(String kind, String volume) {
    String json =
        """
        {"involvedObject": {"kind": "%s", "fieldPath": "drivers{disk}"}, "reason": "StorageHealthRecovered"}
        """;
    assertThat(AnnouncedHealth.fromEvent(Response.parse(json.formatted(kind))))
        .map(event -> event.subject().volume())
        .hasValue(volume);
  }
}
