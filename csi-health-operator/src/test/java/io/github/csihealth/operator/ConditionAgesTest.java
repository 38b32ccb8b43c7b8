package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.fixtures.Pvcs.failedSince;
import static io.github.csihealth.reconcile.fixtures.Pvcs.healthy;
import static io.github.csihealth.reconcile.fixtures.Pvcs.vsphere;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.reconcile.fixtures.Pvcs;
import io.github.csihealth.reconcile.fixtures.Reachable;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Times are minutes. {@code at} and {@code since} count from 10:00, while the last two tests use
 * {@link Pvcs}, which counts from midnight. Conditions are written as "Status/Reason/message".
 */
class ConditionAgesTest {

  private static final Instant T0 = Instant.parse("2026-12-01T10:00:00Z");

  private final ConditionAges ages = new ConditionAges();

  @Test
  void aConditionKeepsItsAgeWhileOthersComeAndGo() {
    Claim last = watchAt(0, claim(since(0), "Inaccessible/DiskFailure"));
    for (int i = 1; i < 54; i += 2) {
      watchAt(i, claim(since(i), "Inaccessible/DiskFailure", "Degraded/Slow"));
      last = watchAt(i + 1, claim(since(i + 1), "Inaccessible/DiskFailure"));
    }
    assertThat(ages.since(last, INACCESSIBLE)).contains(at(0));
    assertThat(ages.since(last, DEGRADED)).isEmpty();
  }

  @Test
  void aNewConditionIsAsOldAsTheTransitionThatBroughtIt() {
    watchAt(0, claim(since(0), "Degraded/Slow"));
    Claim claim = watchAt(4, claim(since(3), "Degraded/Slow", "Inaccessible/DiskFailure"));
    assertThat(ages.since(claim, DEGRADED)).contains(at(0));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(3));
  }

  @Test
  void aNewReasonKeepsTheAge() {
    watchAt(0, claim(since(0), "Inaccessible/DiskFailure"));
    Claim claim = watchAt(3, claim(since(3), "Inaccessible/PathDown"));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(0));
  }

  @Test
  void aRecoveryResetsTheAge() {
    watchAt(0, claim(since(0), "Inaccessible/DiskFailure"));
    Claim healthy = watchAt(1, claim(since(1)));
    assertThat(ages.since(healthy, INACCESSIBLE)).isEmpty();
    Claim claim = watchAt(2, claim(since(2), "Inaccessible/DiskFailure"));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(2));
  }

  /** The same conditions with a later time mean that the volume has recovered and failed again. */
  @Test
  void anUnobservedRecoveryResetsTheAge() {
    watchAt(0, claim(since(0), "Inaccessible/DiskFailure"));
    Claim claim = watchAt(8, claim(since(7), "Inaccessible/DiskFailure"));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(7));
  }

  @Test
  void afterARestartTheAgeCountsFromTheStoredTime() {
    Claim claim = claim(since(3), "Inaccessible/DiskFailure", "Degraded/Slow");
    watchAt(60, claim);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(3));
    assertThat(ages.since(claim, DEGRADED)).contains(at(3));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "null",
        "\"0001-01-01T00:00:00Z\"",
        "\"0001-06-01T00:00:00Z\"",
        "\"1970-01-01T00:00:00Z\"",
        "\"2026-12-01T10:20:00Z\"", // Still in the future in minute 10.
        "\"2099-01-01T00:00:00Z\"",
        "\"yesterday\""
      })
  void anAbsurdStoredTimeCountsAsNow(String time) {
    Claim claim = watchAt(10, claim(time, "Inaccessible/DiskFailure"));
    watchAt(30, claim);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(10));
  }

  /** Some writers do not move the time when another condition comes. */
  @Test
  void aNewConditionWithAnUnchangedTimeCountsFromWhenItWasObserved() {
    watchAt(0, claim(since(0), "Degraded/Slow"));
    Claim claim = watchAt(30, claim(since(0), "Degraded/Slow", "Inaccessible/DiskFailure"));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(30));
    assertThat(ages.since(claim, DEGRADED)).contains(at(0));
  }

  /** The stored time does not show whether the PVC recovered, or another condition changed. */
  @Test
  void aRelistThatShowsATransitionRestartsTheAgeFromTheStoredTime() {
    watchAt(0, claim(since(0), "Inaccessible/DiskFailure"));
    Claim claim = listAt(7, claim(since(7), "Inaccessible/PathDown", "Degraded/Slow"));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(7));
    assertThat(ages.since(claim, DEGRADED)).contains(at(7));
  }

  @Test
  void aRelistThatShowsNoTransitionKeepsTheAge() {
    watchAt(0, claim(since(0), "Inaccessible/DiskFailure"));
    watchAt(3, claim(since(3), "Inaccessible/DiskFailure", "Degraded/Slow"));
    Claim claim = listAt(9, claim(since(3), "Inaccessible/DiskFailure", "Degraded/Slow"));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(0));
    watchAt(10, claim(since(10), "Inaccessible/DiskFailure"));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(0));
  }

  @ParameterizedTest
  @ValueSource(strings = {"null", "\"1970-01-01T00:00:00Z\""})
  void aRelistWithoutAUsableTimeResetsTheAge(String time) {
    watchAt(0, claim(time, "Inaccessible/DiskFailure"));
    Claim claim = watchAt(5, claim(time, "Inaccessible/DiskFailure"));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(0));
    listAt(9, claim);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(9));
  }

  /**
   * The event arrives over a minute after its transition. The client may have restarted its watch
   * without reporting that, and skipped versions.
   */
  @Test
  void aTransitionThatIsSeenLateMayHideARecovery() {
    watchAt(0, claim(since(0), "Inaccessible/DiskFailure"));
    Claim claim = watchAt(9, claim(since(7), "Inaccessible/PathDown"));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(7));
  }

  @ParameterizedTest
  @CsvSource({"60, 2026-12-01T10:00:00Z", "61, 2026-12-01T10:07:00Z"})
  void aWatchEventMayArriveAMinuteAfterItsTransition(int seconds, Instant since) {
    watchAt(0, claim(since(0), "Inaccessible/DiskFailure"));
    Claim claim = claim(since(7), "Inaccessible/PathDown");
    ages.observe(claim, at(7).plusSeconds(seconds));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(since);
  }

  @Test
  void aNewMessageKeepsTheAge() {
    watchAt(0, claim(since(0), "Inaccessible/DiskFailure/1 try"));
    Claim claim = listAt(30, claim(since(0), "Inaccessible/DiskFailure/2 tries"));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(0));
  }

  /**
   * The time goes back if the status is cleared, and the PVC's health then comes from an older
   * annotation.
   */
  @Test
  void aTimeThatGoesBackMakesNothingOlder() {
    watchAt(8, claim(since(8), "Inaccessible/DiskFailure"));
    Claim old = listAt(9, claim(since(0), "Inaccessible/DiskFailure"));
    assertThat(ages.since(old, INACCESSIBLE)).contains(at(9));
  }

  @Test
  void healthKeepsItsAgeWhenItMovesBetweenStatusAndAnnotation() {
    Claim first = watchAt(0, claim(since(0), "Inaccessible/DiskFailure"));
    watchAt(2, claim(since(2), "Inaccessible/DiskFailure", "Degraded/Slow"));
    Claim latestInStatus = watchAt(3, claim(since(3), "Inaccessible/DiskFailure"));
    Claim moved = annotated(HealthAnnotation.of(latestInStatus.health(), "u1"));
    assertThat(moved.place()).isEqualTo(HealthPlace.ANNOTATION);
    watchAt(10, moved);
    assertThat(ages.since(moved, INACCESSIBLE)).contains(at(0));
    listAt(20, latestInStatus);
    // The query accepts any version of the PVC that has the condition.
    assertThat(ages.since(first, INACCESSIBLE)).contains(at(0));
  }

  @Test
  void anAnnotationOfVsphereHasItsOwnTime() {
    String health = "volumehealth.storage.kubernetes.io/health";
    String time = health + "-timestamp";
    Claim first = annotated(Map.of(health, "inaccessible", time, "Tue Dec  1 10:00:00 UTC 2026"));
    listAt(2, first);
    assertThat(ages.since(first, INACCESSIBLE)).contains(at(0));
    listAt(6, annotated(Map.of(health, "inaccessible", time, "Tue Dec  1 10:05:00 UTC 2026")));
    assertThat(ages.since(first, INACCESSIBLE)).contains(at(5));
  }

  /** All PVCs without a UID would share one age. */
  @Test
  void aPvcWithoutAUidHasNoAge() {
    Claim claim = watchAt(0, claimOf("", since(0), "Inaccessible/DiskFailure"));
    assertThat(ages.since(claim, INACCESSIBLE)).isEmpty();
  }

  @Test
  void aRecreatedPvcInheritsNoAge() {
    Claim old = watchAt(0, claimOf("u1", since(0), "Inaccessible/DiskFailure"));
    Claim anew = claimOf("u2", since(5), "Inaccessible/DiskFailure");
    assertThat(ages.since(anew, INACCESSIBLE)).isEmpty();
    watchAt(5, anew);
    assertThat(ages.since(anew, INACCESSIBLE)).contains(at(5));
    ages.forget(old);
    assertThat(ages.since(old, INACCESSIBLE)).isEmpty();
    assertThat(ages.since(anew, INACCESSIBLE)).isPresent();
  }

  /** The caller may have read the PVC after the last version that the watch has shown. */
  @Test
  void aPvcWithoutTheConditionHasNoAge() {
    watchAt(0, claim(since(0), "Inaccessible/DiskFailure"));
    assertThat(ages.since(claim(since(1), "DataLoss/DiskFailure"), INACCESSIBLE)).isEmpty();
    // The new condition has no age either, until the watch shows it.
    assertThat(ages.since(claim(since(1), "DataLoss/DiskFailure"), DATA_LOSS)).isEmpty();
  }

  @Test
  void vsphereHealthWithoutATimeKeepsItsAgeWhileItStaysTheSame() {
    Claim claim = vsphere("a0", "inaccessible", /* since= */ 9999); // In the future, so unusable.
    ages.observe(claim, Pvcs.at(1));
    ages.observe(claim, Pvcs.at(5));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(Pvcs.at(1));
  }

  @Test
  void theAgesHoldNothingAboutAPvcThatIsHealthyOrDeleted() {
    List.of("a0", "a1").forEach(uid -> ages.observe(failedSince(uid, 0), Pvcs.at(0)));
    ages.observe(healthy("a0"), Pvcs.at(1));
    ages.forget(failedSince("a1", 0));
    assertThat(Reachable.strings(ages)).doesNotContain("a0", "a1");
  }

  private Claim watchAt(int minute, Claim claim) {
    ages.observe(claim, at(minute));
    return claim;
  }

  /** Observes the PVC as part of a new list. */
  private Claim listAt(int minute, Claim claim) {
    ages.observeListed(claim, at(minute));
    return claim;
  }

  private static Instant at(int minute) {
    return T0.plusSeconds(60L * minute);
  }

  private static Claim annotated(Map<String, String> annotations) {
    return Claim.parse(
        "{\"metadata\": {\"uid\": \"u1\", \"annotations\": %s}}"
            .formatted(new JsonMapper().valueToTree(annotations)));
  }

  /** The JSON of a stored transition time. */
  private static String since(int minute) {
    return "\"" + at(minute) + "\"";
  }

  private static Claim claim(String time, String... conditions) {
    return claimOf("u1", time, conditions);
  }

  private static Claim claimOf(String uid, String time, String... conditions) {
    String list =
        Arrays.stream(conditions)
            .map(condition -> condition.split("/"))
            .map(part ->
                "{\"status\": \"%s\", \"reason\": \"%s\", \"message\": \"%s\"}"
                    .formatted(part[0], part[1], part.length > 2 ? part[2] : ""))
            .collect(Collectors.joining(", "));
    return Claim.parse(
        """
        {"metadata": {"namespace": "shop", "name": "data", "uid": "%s"},
         "status": {"healthStatus": {"healthConditions": [%s], "lastTransitionTime": %s}}}
        """
            .formatted(uid, list, time));
  }
}
