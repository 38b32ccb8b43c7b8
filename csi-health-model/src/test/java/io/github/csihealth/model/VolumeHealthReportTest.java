package io.github.csihealth.model;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.UniqueElements;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class VolumeHealthReportTest {

  private static final String EURO = "\u20ac";
  private static final String SMILE = "\ud83d\ude00";
  private static final VolumeHealthReport SLOW = VolumeHealthReport.of(degraded("Slow", "now"));
  private static final VolumeHealthReport PARTLY_SLOW =
      VolumeHealthReport.combine(List.of(SLOW, VolumeHealthReport.UNKNOWN));

  @Property
  void whateverIsReportedCanBeWritten(@ForAll("conditions") List<VolumeHealthCondition> reported) {
    List<VolumeHealthCondition> conditions = VolumeHealthReport.of(reported).conditions();
    assertThat(conditions).hasSizeLessThanOrEqualTo(16).isSorted();
    assertThat(conditions.stream().map(c -> c.status() + "/" + c.reason())).doesNotHaveDuplicates();
    assertThat(conditions)
        .allSatisfy(
            condition -> {
              assertThat(condition.status()).isNotEqualTo(UNKNOWN);
              assertThat(condition.reason())
                  .hasSizeLessThanOrEqualTo(256)
                  .matches("[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?");
              byte[] message = condition.message().getBytes(UTF_8);
              assertThat(message).hasSizeLessThanOrEqualTo(1024);
              assertThat(new String(message, UTF_8)).isEqualTo(condition.message());
            });
  }

  @Property
  void theOrderOfTheConditionsDoesNotMatter(
      @ForAll("conditions") List<VolumeHealthCondition> reported, @ForAll Random random) {
    var shuffled = new ArrayList<>(reported);
    Collections.shuffle(shuffled, random);
    assertThat(VolumeHealthReport.of(shuffled)).isEqualTo(VolumeHealthReport.of(reported));
  }

  @Property
  void aValidReportStaysAsItIs(@ForAll("conditions") List<VolumeHealthCondition> reported) {
    List<VolumeHealthCondition> valid = VolumeHealthReport.of(reported).conditions();
    VolumeHealthReport again = VolumeHealthReport.of(valid);
    assertThat(again.conditions()).isEqualTo(valid);
    assertThat(again.problems()).isEmpty();
  }

  @Property
  void distinctReasonsStayDistinct(@ForAll("reasons") @UniqueElements List<String> reasons) {
    var reported =
        reasons.stream().limit(16).map(r -> new VolumeHealthCondition(DEGRADED, r, "")).toList();
    assertThat(VolumeHealthReport.of(reported).conditions()).hasSameSizeAs(reported);
  }

  @Provide
  Arbitrary<List<VolumeHealthCondition>> conditions() {
    Arbitrary<String> messages =
        Combinators.combine(
                Arbitraries.of("", "a", EURO, SMILE, "\ud83d", "\u0000"),
                Arbitraries.integers().between(1, 1100),
                Arbitraries.of("", "b", EURO))
            .as((text, times, end) -> text.repeat(times) + end);
    return Combinators.combine(Arbitraries.of(VolumeHealthStatusType.class), reason(), messages)
        .as(VolumeHealthCondition::new)
        .withoutEdgeCases()
        .list()
        .ofMaxSize(25);
  }

  @Provide
  Arbitrary<List<String>> reasons() {
    return reason().list().ofMaxSize(16);
  }

  private static Arbitrary<String> reason() {
    return Arbitraries.oneOf(
        Arbitraries.of("PathLost", "path-lost", "path lost", "A:", "9Lives", "", EURO, SMILE),
        Arbitraries.strings().withChars("aB1_,:- .$\\" + EURO).ofMaxLength(8),
        Arbitraries.integers().between(250, 260).map("x"::repeat));
  }

  @ParameterizedTest
  @ValueSource(strings = {"PathLost", "path_lost", "A:B", "A,B_", "x"})
  void aReasonThatTheApiServerAcceptsStays(String reason) {
    VolumeHealthReport report = VolumeHealthReport.of(degraded(reason, "m"));
    assertThat(report.conditions()).containsExactly(degraded(reason, "m"));
    assertThat(report.problems()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "path-lost, pathLost_a678cfb7",
    "path lost, pathLost_27fbd561",
    "1Path,     Path_800e8f08",
    "A:,        A:_6a699d31",
    "'',        Unspecified_e3b0c442",
  })
  void aReasonThatTheApiServerRefusesIsRewritten(String reason, String written) {
    VolumeHealthReport report = VolumeHealthReport.of(degraded(reason, ""));
    assertThat(report.conditions()).containsExactly(degraded(written, ""));
    assertThat(report.problems()).singleElement().asString().contains("invalid reason", written);
  }

  @Test
  void repairsDoNotCrowdALossOutOfTheProblems() {
    var conditions = new ArrayList<VolumeHealthCondition>();
    for (int i = 0; i < 24; i++) {
      conditions.add(new VolumeHealthCondition(DEGRADED, "disk-" + i, ""));
    }
    assertThat(VolumeHealthReport.of(conditions).problems())
        .hasSize(20)
        .contains("only the worst 16 of 24 are written");
  }

  @Test
  void aReasonThatIsTooLongKeepsItsStart() {
    String reason =
        VolumeHealthReport.of(degraded("x".repeat(257), "")).conditions().get(0).reason();
    assertThat(reason).hasSize(256).startsWith("x".repeat(247) + "_");
  }

  @Test
  void aReasonMayHave256Bytes() {
    assertThat(VolumeHealthReport.of(degraded("x".repeat(256), "")).problems()).isEmpty();
  }

  @Test
  void reasonsThatDifferOnlyBeyondTheLimitStayDifferent() {
    String start = "x".repeat(256);

    assertThat(
            VolumeHealthReport.of(degraded(start + "a", ""), degraded(start + "b", ""))
                .conditions())
        .hasSize(2);
  }

  @Test
  void eachRepairOfAConditionIsAProblem() {
    assertThat(VolumeHealthReport.of(degraded("path-lost", "a".repeat(1025))).problems())
        .satisfiesExactly(
            problem -> assertThat(problem).startsWith("invalid reason"),
            problem -> assertThat(problem).startsWith("message truncated"));
  }

  @Test
  void unknownConditionsAreRepairedToo() {
    var invalid = new VolumeHealthCondition(UNKNOWN, "path-lost", "a".repeat(1025));
    var seventeen = IntStream.range(10, 27).mapToObj(i -> invalid.with("R" + i, "")).toList();

    assertThat(VolumeHealthReport.of(invalid).unknownConditions())
        .containsExactly(invalid.with("pathLost_a678cfb7", "a".repeat(1024)));
    assertThat(VolumeHealthReport.of(seventeen).unknownConditions())
        .isEqualTo(seventeen.subList(0, 16));
  }

  @Test
  void theTwentyFirstProblemIsLeftOut() {
    var unknown =
        IntStream.range(0, 21)
            .mapToObj(i -> new VolumeHealthCondition(UNKNOWN, "R" + i, ""))
            .toList();

    assertThat(VolumeHealthReport.of(unknown).problems()).hasSize(20);
  }

  @Test
  void theProblemsOfEachPartAreKept() {
    var one = VolumeHealthReport.of(degraded("A", ""), degraded("A", ""));
    var other = VolumeHealthReport.of(degraded("B", ""), degraded("B", ""));

    assertThat(List.of(one.plus(other), VolumeHealthReport.combine(List.of(one, other))))
        .map(VolumeHealthReport::problems)
        .containsOnly(
            List.of("reported more than once: Degraded/A", "reported more than once: Degraded/B"));
  }

  @Test
  void aMessageIsNotCutWithinACharacterOfFourBytes() {
    assertThat(written("a".repeat(1021) + SMILE)).isEqualTo("a".repeat(1021));
  }

  @Test
  void aMessageIsCutToBytesBetweenCharacters() {
    assertThat(written("a".repeat(1024))).isEqualTo("a".repeat(1024));
    assertThat(written("a".repeat(1025))).isEqualTo("a".repeat(1024));
    assertThat(written("a".repeat(1023) + EURO)).isEqualTo("a".repeat(1023));
    assertThat(written("a".repeat(1021) + EURO)).isEqualTo("a".repeat(1021) + EURO);
    assertThat(written(SMILE.repeat(300))).isEqualTo(SMILE.repeat(256));
    assertThat(written("half a character: \ud83d")).isEqualTo("half a character: ?");
  }

  @Test
  void onlyALongMessageIsCalledTruncated() {
    assertThat(VolumeHealthReport.of(degraded("A", "a".repeat(1025))).problems().get(0))
        .startsWith("message truncated to 1024 bytes of valid UTF-8: Degraded/A: aaa");
    assertThat(VolumeHealthReport.of(degraded("A", "a".repeat(1023) + "\ud83d")).problems().get(0))
        .startsWith("unpaired surrogate in the message, written as \"?\": Degraded/A: aaa");
  }

  private static String written(String message) {
    VolumeHealthReport report = VolumeHealthReport.of(degraded("A", message));
    String written = report.conditions().get(0).message();
    assertThat(report.problems()).hasSize(written.equals(message) ? 0 : 1);
    return written;
  }

  @Test
  void ofTheSameConditionTheSmallestMessageStays() {
    // In UTF-16, the smile comes before the private character. In UTF-8, it comes after it.
    for (var messages : List.of(List.of("m1", "m2"), List.of("\ue000", SMILE))) {
      var small = degraded("PathLost", messages.get(0));
      var large = degraded("PathLost", messages.get(1));
      for (var report :
          List.of(VolumeHealthReport.of(small, large), VolumeHealthReport.of(large, small))) {
        assertThat(report.conditions()).containsExactly(small);
        assertThat(report.problems()).containsExactly("reported more than once: " + large);
      }
    }
  }

  @Test
  void ofTooManyConditionsTheWorstStay() {
    var reported = new ArrayList<>(sixteenDegraded());
    reported.add(new VolumeHealthCondition(DATA_LOSS, "Z", ""));
    VolumeHealthReport report = VolumeHealthReport.of(reported);
    assertThat(report.conditions())
        .hasSize(16)
        .startsWith(reported.get(16))
        .doesNotContain(reported.get(15));
    assertThat(report.problems()).containsExactly("only the worst 16 of 17 are written");
  }

  @Test
  void anUnknownStatusIsNotWrittenAndNotHealthy() {
    var unknown = new VolumeHealthCondition(UNKNOWN, "NewThing", "");
    VolumeHealthReport alone = VolumeHealthReport.of(unknown);
    assertThat(alone.conditions()).isEmpty();
    assertThat(alone.isUnknown()).isTrue();
    assertThat(alone).asString().startsWith("unknown").contains("NewThing");
    assertThat(VolumeHealthReport.HEALTHY.isUnknown()).isFalse();

    VolumeHealthReport withOther = VolumeHealthReport.of(unknown, degraded("A", ""));
    assertThat(withOther.conditions()).containsExactly(degraded("A", ""));
    assertThat(withOther.isUnknown()).isFalse();
    assertThat(withOther.problems()).singleElement().asString().contains("NewThing");
  }

  @Test
  void aFailedCheckIsNotCalledAnUnrecognizedStatus() {
    var failed = VolumeHealthReport.UNKNOWN;
    assertThat(
            List.of(
                failed,
                failed.after(SLOW),
                failed.plus(SLOW),
                VolumeHealthReport.combine(List.of(SLOW, failed))))
        .map(VolumeHealthReport::problems)
        .containsOnly(List.of("health could not be determined: Unknown/HealthUnknown"));

    var newer = new VolumeHealthCondition(UNKNOWN, "Hot", "", "UnknownToUs");
    assertThat(VolumeHealthReport.of(newer).problems())
        .containsExactly("unknown status or mode, not written: UnknownToUs/Hot");
  }

  @Test
  void twoReportsAddUp() {
    var a = VolumeHealthReport.of(degraded("A", "2"), degraded("B", ""));
    var b =
        VolumeHealthReport.of(degraded("A", "1"), new VolumeHealthCondition(INACCESSIBLE, "C", ""));
    var unknown = VolumeHealthReport.of(new VolumeHealthCondition(UNKNOWN, "NewThing", ""));
    assertThat(a.plus(b))
        .isEqualTo(b.plus(a))
        .isEqualTo(
            VolumeHealthReport.of(
                new VolumeHealthCondition(INACCESSIBLE, "C", ""),
                degraded("A", "1"),
                degraded("B", "")));
    assertThat(a.plus(VolumeHealthReport.HEALTHY)).isEqualTo(a);
    assertThat(VolumeHealthReport.HEALTHY.plus(unknown).isUnknown()).isTrue();
    assertThat(unknown.plus(VolumeHealthReport.HEALTHY).isUnknown()).isTrue();
    assertThat(unknown.plus(a).isUnknown()).isFalse();
    assertThat(VolumeHealthReport.HEALTHY.plus(VolumeHealthReport.HEALTHY))
        .isEqualTo(VolumeHealthReport.HEALTHY);
  }

  @Test
  void problemsDoNotFillTheMemory() {
    VolumeHealthReport report = VolumeHealthReport.HEALTHY;
    for (int i = 0; i < 50; i++) {
      report = report.plus(VolumeHealthReport.of(degraded("bad reason " + i, "m".repeat(9999))));
    }
    assertThat(report.problems())
        .hasSize(20)
        .allSatisfy(problem -> assertThat(problem).hasSizeLessThan(600));
  }

  @Test
  void aVolumeReportEqualsNoStorageReport() {
    assertThat(List.of(VolumeHealthReport.HEALTHY, StorageHealthReport.HEALTHY))
        .doesNotHaveDuplicates();
  }

  @Test
  void reportsAreEqualIfTheySayTheSame() {
    VolumeHealthReport report = VolumeHealthReport.of(degraded("path-lost", ""));
    assertThat(report)
        .isEqualTo(VolumeHealthReport.of(degraded("path-lost", "")))
        .hasSameHashCodeAs(VolumeHealthReport.of(degraded("path-lost", "")))
        .isNotEqualTo(VolumeHealthReport.of(degraded("path-lost", "m")))
        .isNotEqualTo(VolumeHealthReport.of(report.conditions())) // It has no problems.
        .isNotEqualTo("healthy");
    assertThat(VolumeHealthReport.HEALTHY.hashCode()).isNotEqualTo(report.hashCode());
  }

  @Test
  void aReportReadsWell() {
    assertThat(
            Stream.of(
                VolumeHealthReport.HEALTHY,
                VolumeHealthReport.of(degraded("A", "slow"), degraded("B", ""))))
        .extracting(Object::toString)
        .containsExactly("healthy", "[Degraded/A: slow, Degraded/B]");
  }

  @Test
  void sixteenConditionsAreNoProblem() {
    var report = VolumeHealthReport.of(sixteenDegraded());
    assertThat(report.conditions()).isEqualTo(sixteenDegraded());
    assertThat(report.problems()).isEmpty();
  }

  @Test
  void aReportIsHealthyUnhealthyOrUnknown() {
    var reports =
        List.of(VolumeHealthReport.HEALTHY, SLOW, PARTLY_SLOW, VolumeHealthReport.UNKNOWN);
    assertThat(reports)
        .map(VolumeHealthReport::state)
        .containsExactly(
            HealthState.REPORTED_HEALTHY,
            HealthState.UNHEALTHY,
            HealthState.UNHEALTHY,
            HealthState.UNKNOWN);
    assertThat(reports).map(Health::isHealthy).containsExactly(true, false, false, false);
  }

  @Test
  void aReportHasTheStatusesOfItsKnownAndUnknownConditions() {
    assertThat(Stream.of(VolumeHealthStatusType.values()).filter(SLOW::has))
        .containsExactly(DEGRADED);
    assertThat(Stream.of(VolumeHealthStatusType.values()).filter(PARTLY_SLOW::has))
        .containsExactly(DEGRADED, UNKNOWN);
  }

  @Test
  void aFailedCheckMakesTheResultUnknownAndKeepsWhatOthersFound() {
    var failure = new VolumeHealthCondition(UNKNOWN, "CheckFailed", "timeout");
    var result = VolumeHealthReport.combine(List.of(VolumeHealthReport.of(failure), SLOW));
    assertThat(result.isUnknown()).isTrue();
    assertThat(result.conditions()).isEqualTo(SLOW.conditions());
    assertThat(result.unknownConditions()).containsExactly(failure);
    assertThat(result.problems()).singleElement().asString().contains("CheckFailed");
  }

  @Test
  void withoutAnyCheckTheResultIsUnknown() {
    assertThat(VolumeHealthReport.combine(List.of())).isEqualTo(VolumeHealthReport.UNKNOWN);
  }

  @Test
  void twoChecksThatFindTheSameConditionAreNoProblem() {
    var one = VolumeHealthReport.of(degraded("Slow", "1"));
    var other = VolumeHealthReport.of(degraded("Slow", "2"));
    assertThat(VolumeHealthReport.combine(List.of(other, one))).isEqualTo(one);
  }

  @Test
  void aPartlyUnknownReportStaysUnknownInASum() {
    var full = VolumeHealthReport.of(degraded("Full", ""));
    assertThat(PARTLY_SLOW.plus(full).isUnknown()).isTrue();
    assertThat(full.plus(PARTLY_SLOW).isUnknown()).isTrue();
    assertThat(full.plus(VolumeHealthReport.UNKNOWN).isUnknown()).isFalse();
  }

  @Test
  void aKnownReportReplacesTheEarlierOne() {
    var full = VolumeHealthReport.of(degraded("disk full", ""));
    assertThat(full.after(SLOW)).isEqualTo(full);
    assertThat(VolumeHealthReport.HEALTHY.after(SLOW)).isEqualTo(VolumeHealthReport.HEALTHY);
  }

  @Test
  void anUnknownReportUpdatesTheEarlierConditionsAndClearsNone() {
    var earlier = VolumeHealthReport.of(degraded("Full", ""), degraded("Slow", "earlier"));
    assertThat(VolumeHealthReport.UNKNOWN.after(earlier).conditions())
        .isEqualTo(earlier.conditions());
    VolumeHealthReport known = PARTLY_SLOW.after(earlier);
    assertThat(known.conditions()).containsExactly(degraded("Full", ""), degraded("Slow", "now"));
    assertThat(known.isUnknown()).isTrue();
  }

  @Test
  void addingToStoredConditionsKeepsTheWorstSixteenKnownOnes() {
    assertThat(SLOW.addedTo(VolumeHealthReport.UNKNOWN.unknownConditions()))
        .isEqualTo(SLOW.conditions());
    var lost = new VolumeHealthCondition(DATA_LOSS, "Lost", "");
    assertThat(VolumeHealthReport.of(lost).addedTo(sixteenDegraded()))
        .hasSize(16)
        .startsWith(lost)
        .containsAll(sixteenDegraded().subList(0, 15));
  }

  @Property
  void theOrderOfTheChecksDoesNotMatter(
      @ForAll("reports") VolumeHealthReport one, @ForAll("reports") VolumeHealthReport other) {
    var result = VolumeHealthReport.combine(List.of(one, other));
    var reversed = VolumeHealthReport.combine(List.of(other, one));
    assertThat(result.conditions()).isEqualTo(reversed.conditions());
    assertThat(result.unknownConditions()).isEqualTo(reversed.unknownConditions());
    assertThat(result.isUnknown()).isEqualTo(one.isUnknown() || other.isUnknown());
  }

  @Provide
  Arbitrary<VolumeHealthReport> reports() {
    return HealthArbitraries.volumeConditions().list().ofMaxSize(3).map(VolumeHealthReport::of);
  }

  @Test
  void reportsThatDifferOnlyInTheirConditionsAreNotEqual() {
    assertThat(SLOW).isNotEqualTo(VolumeHealthReport.HEALTHY);
    // Both have the same problem, but the sum ignores the unknown condition.
    assertThat(PARTLY_SLOW).isNotEqualTo(SLOW.plus(VolumeHealthReport.UNKNOWN));
  }

  private static List<VolumeHealthCondition> sixteenDegraded() {
    return IntStream.range(10, 26).mapToObj(i -> degraded("R" + i, "")).toList();
  }

  private static VolumeHealthCondition degraded(String reason, String message) {
    return new VolumeHealthCondition(DEGRADED, reason, message);
  }
}
