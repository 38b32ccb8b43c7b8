package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.reconcile.ConditionAges;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConditionAgesTest {

  private static final Instant T0 = Instant.parse("2026-12-01T10:00:00Z");

  private final ConditionAges ages = new ConditionAges();

  @Test
  void aConditionKeepsItsAgeWhileOthersComeAndGo() {
    Claim last = observe(claim(minute(0), "Inaccessible/DiskFailure"), 0);
    for (int i = 1; i < 54; i += 2) {
      observe(claim(minute(i), "Inaccessible/DiskFailure", "Degraded/Slow"), i);
      last = observe(claim(minute(i + 1), "Inaccessible/DiskFailure"), i + 1);
    }
    assertThat(ages.since(last, INACCESSIBLE)).contains(T0);
    assertThat(ages.since(last, DEGRADED)).isEmpty();
  }

  @Test
  void aNewConditionIsAsOldAsTheTransitionThatBroughtIt() {
    observe(claim(minute(0), "Degraded/Slow"), 0);
    Claim claim = observe(claim(minute(3), "Degraded/Slow", "Inaccessible/DiskFailure"), 4);
    assertThat(ages.since(claim, DEGRADED)).contains(T0);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0.plusSeconds(180));
  }

  @Test
  void aNewReasonKeepsTheAge() {
    observe(claim(minute(0), "Inaccessible/DiskFailure"), 0);
    Claim claim = observe(claim(minute(3), "Inaccessible/PathDown"), 3);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0);
  }

  @Test
  void aRecoveryResetsTheAge() {
    observe(claim(minute(0), "Inaccessible/DiskFailure"), 0);
    Claim healthy = observe(claim(minute(1)), 1);
    assertThat(ages.since(healthy, INACCESSIBLE)).isEmpty();
    Claim claim = observe(claim(minute(2), "Inaccessible/DiskFailure"), 2);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0.plusSeconds(120));
  }

  @Test
  void anUnobservedRecoveryResetsTheAge() {
    observe(claim(minute(0), "Inaccessible/DiskFailure"), 0);
    Claim claim = observe(claim(minute(7), "Inaccessible/DiskFailure"), 8);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0.plusSeconds(420));
  }

  @Test
  void afterARestartTheAgeCountsFromTheStoredTime() {
    Claim claim = claim(minute(3), "Inaccessible/DiskFailure", "Degraded/Slow");
    observe(claim, 60);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0.plusSeconds(180));
    assertThat(ages.since(claim, DEGRADED)).contains(T0.plusSeconds(180));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "null",
        "\"0001-01-01T00:00:00Z\"",
        "\"0001-06-01T00:00:00Z\"",
        "\"1970-01-01T00:00:00Z\"",
        "\"2026-12-01T10:20:00Z\"",
        "\"2099-01-01T00:00:00Z\"",
        "\"yesterday\""
      })
  void anAbsurdStoredTimeCountsAsNow(String time) {
    Claim claim = observe(claim(time, "Inaccessible/DiskFailure"), 10);
    observe(claim, 30);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0.plusSeconds(600));
  }

  /** Some writers do not move the time when another condition comes. */
  @Test
  void aNewConditionWithAnUnchangedTimeCountsFromWhenItWasObserved() {
    observe(claim(minute(0), "Degraded/Slow"), 0);
    Claim claim = observe(claim(minute(0), "Degraded/Slow", "Inaccessible/DiskFailure"), 30);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0.plusSeconds(1800));
    assertThat(ages.since(claim, DEGRADED)).contains(T0);
  }

  /** It recovered in between, or another condition came or went: the stored time cannot tell. */
  @Test
  void aRelistThatShowsATransitionRestartsTheAgeFromTheStoredTime() {
    observe(claim(minute(0), "Inaccessible/DiskFailure"), 0);
    Claim claim = list(claim(minute(7), "Inaccessible/PathDown", "Degraded/Slow"), 7);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0.plusSeconds(420));
    assertThat(ages.since(claim, DEGRADED)).contains(T0.plusSeconds(420));
  }

  @Test
  void aRelistThatShowsNoTransitionKeepsTheAge() {
    observe(claim(minute(0), "Inaccessible/DiskFailure"), 0);
    observe(claim(minute(3), "Inaccessible/DiskFailure", "Degraded/Slow"), 3);
    Claim claim = list(claim(minute(3), "Inaccessible/DiskFailure", "Degraded/Slow"), 9);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0);
    observe(claim(minute(10), "Inaccessible/DiskFailure"), 10);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"null", "\"1970-01-01T00:00:00Z\""})
  void aRelistWithoutAUsableTimeResetsTheAge(String time) {
    observe(claim(time, "Inaccessible/DiskFailure"), 0);
    Claim claim = observe(claim(time, "Inaccessible/DiskFailure"), 5);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0);
    list(claim, 9);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0.plusSeconds(540));
  }

  /** Not every client tells when its watch begins anew. */
  @Test
  void aTransitionThatIsSeenLateMayHideARecovery() {
    observe(claim(minute(0), "Inaccessible/DiskFailure"), 0);
    Claim claim = observe(claim(minute(7), "Inaccessible/PathDown"), 9);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0.plusSeconds(420));
  }

  @ParameterizedTest
  @CsvSource({"60, 2026-12-01T10:00:00Z", "61, 2026-12-01T10:07:00Z"})
  void aWatchEventMayArriveAMinuteAfterItsTransition(int seconds, Instant since) {
    observe(claim(minute(0), "Inaccessible/DiskFailure"), 0);
    Claim claim = claim(minute(7), "Inaccessible/PathDown");
    ages.observe(claim, T0.plusSeconds(420 + seconds));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(since);
  }

  @Test
  void aNewMessageKeepsTheAge() {
    observe(claim(minute(0), "Inaccessible/DiskFailure/1 try"), 0);
    Claim claim = list(claim(minute(0), "Inaccessible/DiskFailure/2 tries"), 30);
    assertThat(ages.since(claim, INACCESSIBLE)).contains(T0);
  }

  /** As when the status is well again, and an old annotation comes to light. */
  @Test
  void aTimeThatGoesBackMakesNothingOlder() {
    observe(claim(minute(8), "Inaccessible/DiskFailure"), 8);
    Claim old = list(claim(minute(0), "Inaccessible/DiskFailure"), 9);
    assertThat(ages.since(old, INACCESSIBLE)).contains(T0.plusSeconds(540));
  }

  @Test
  void healthKeepsItsAgeWhenItMovesBetweenStatusAndAnnotation() {
    Claim stored = observe(claim(minute(0), "Inaccessible/DiskFailure"), 0);
    observe(claim(minute(2), "Inaccessible/DiskFailure", "Degraded/Slow"), 2);
    Claim both = observe(claim(minute(3), "Inaccessible/DiskFailure"), 3);
    Claim moved = annotated(HealthAnnotation.of(both.health(), "u1"));
    assertThat(moved.place()).isEqualTo(HealthPlace.ANNOTATION);
    observe(moved, 10);
    assertThat(ages.since(moved, INACCESSIBLE)).contains(T0);
    list(both, 20);
    assertThat(ages.since(stored, INACCESSIBLE)).contains(T0);
  }

  @Test
  void anAnnotationOfVsphereHasItsOwnTime() {
    String health = "volumehealth.storage.kubernetes.io/health";
    String time = health + "-timestamp";
    Claim first = annotated(Map.of(health, "inaccessible", time, "Tue Dec  1 10:00:00 UTC 2026"));
    list(first, 2);
    assertThat(ages.since(first, INACCESSIBLE)).contains(T0);
    list(annotated(Map.of(health, "inaccessible", time, "Tue Dec  1 10:05:00 UTC 2026")), 6);
    assertThat(ages.since(first, INACCESSIBLE)).contains(T0.plusSeconds(300));
  }

  /** They would all share one age. */
  @Test
  void aPvcWithoutAUidHasNoAge() {
    Claim claim = observe(claimOf("", minute(0), "Inaccessible/DiskFailure"), 0);
    assertThat(ages.since(claim, INACCESSIBLE)).isEmpty();
  }

  @Test
  void aRecreatedPvcInheritsNoAge() {
    Claim old = observe(claimOf("u1", minute(0), "Inaccessible/DiskFailure"), 0);
    Claim anew = claimOf("u2", minute(5), "Inaccessible/DiskFailure");
    assertThat(ages.since(anew, INACCESSIBLE)).isEmpty();
    observe(anew, 5);
    assertThat(ages.since(anew, INACCESSIBLE)).contains(T0.plusSeconds(300));
    ages.forget(old);
    assertThat(ages.since(old, INACCESSIBLE)).isEmpty();
    assertThat(ages.since(anew, INACCESSIBLE)).isPresent();
  }

  /** The caller may have read the claim after the last version that the watch has shown. */
  @Test
  void aPvcWithoutTheConditionHasNoAge() {
    observe(claim(minute(0), "Inaccessible/DiskFailure"), 0);
    assertThat(ages.since(claim(minute(1), "DataLoss/DiskFailure"), INACCESSIBLE)).isEmpty();
    assertThat(ages.since(claim(minute(1), "DataLoss/DiskFailure"), DATA_LOSS)).isEmpty();
  }

  private Claim observe(Claim claim, int minute) {
    ages.observe(claim, T0.plusSeconds(60L * minute));
    return claim;
  }

  /** As observe, but the claim comes from a new list. */
  private Claim list(Claim claim, int minute) {
    ages.observeListed(claim, T0.plusSeconds(60L * minute));
    return claim;
  }

  private static Claim annotated(Map<String, String> annotations) {
    return Claim.parse(
        "{\"metadata\": {\"uid\": \"u1\", \"annotations\": %s}}"
            .formatted(new JsonMapper().valueToTree(annotations)));
  }

  private static String minute(int minute) {
    return "\"" + T0.plusSeconds(60L * minute) + "\"";
  }

  private static Claim claim(String time, String... conditions) {
    return claimOf("u1", time, conditions);
  }

  private static Claim claimOf(String uid, String time, String... conditions) {
    String list =
        Arrays.stream(conditions)
            .map(condition -> condition.split("/"))
            .map(
                part ->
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
