package io.github.csihealth.model;

import static io.github.csihealth.model.Faults.degraded;
import static io.github.csihealth.model.Faults.sixteenDegraded;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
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

/**
 * A report repairs its conditions so that the API server accepts them: at most 16, with reasons of
 * up to 256 bytes and messages of up to 1024. It lists up to 20 repairs as problems.
 */
class VolumeHealthReportRepairTest {
  private static final String EURO = "\u20ac"; // 3 bytes in UTF-8
  private static final String SMILE = "\ud83d\ude00"; // 4 bytes

  @Property
  void whateverIsReportedCanBeWritten(@ForAll("conditions") List<VolumeHealthCondition> reported) {
    List<VolumeHealthCondition> conditions = VolumeHealthReport.of(reported).faults();
    assertThat(conditions).hasSizeLessThanOrEqualTo(16).isSorted();
    assertThat(conditions.stream().map(c -> c.status() + "/" + c.reason())).doesNotHaveDuplicates();
    assertThat(conditions)
        .allSatisfy(condition -> {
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
    List<VolumeHealthCondition> valid = VolumeHealthReport.of(reported).faults();
    VolumeHealthReport again = VolumeHealthReport.of(valid);
    assertThat(again.faults()).isEqualTo(valid);
    assertThat(again.problems()).isEmpty();
  }

  @Property
  void distinctReasonsStayDistinct(@ForAll("reasons") @UniqueElements List<String> reasons) {
    var reported =
        reasons.stream().limit(16).map(r -> new VolumeHealthCondition(DEGRADED, r, "")).toList();
    assertThat(VolumeHealthReport.of(reported).faults()).hasSameSizeAs(reported);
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
    assertThat(report.faults()).containsExactly(degraded(reason, "m"));
    assertThat(report.problems()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    // reason, as it is written: with a hash of the original
    "path-lost, pathLost_a678cfb7",
    "path lost, pathLost_27fbd561",
    "1Path,     Path_800e8f08",
    "A:,        A:_6a699d31",
    "'',        Unspecified_e3b0c442",
  })
  void aReasonThatTheApiServerRefusesIsRewritten(String reason, String written) {
    VolumeHealthReport report = VolumeHealthReport.of(degraded(reason, ""));
    assertThat(report.faults()).containsExactly(degraded(written, ""));
    assertThat(report.problems()).singleElement().asString().contains("invalid reason", written);
  }

  @Test
  void aReasonThatIsTooLongKeepsItsStartBeforeAHash() {
    String reason = VolumeHealthReport.of(degraded("x".repeat(257), "")).faults().get(0).reason();
    assertThat(reason).hasSize(256).startsWith("x".repeat(256 - "_12345678".length()) + "_");
  }

  @Test
  void aReasonMayHave256Bytes() {
    assertThat(VolumeHealthReport.of(degraded("x".repeat(256), "")).problems()).isEmpty();
  }

  @Test
  void reasonsThatDifferOnlyBeyondTheLimitStayDifferent() {
    String start = "x".repeat(256);

    assertThat(VolumeHealthReport.of(degraded(start + "a", ""), degraded(start + "b", "")).faults())
        .hasSize(2);
  }

  @Test
  void aMessageIsNotCutWithinACharacterOfFourBytes() {
    assertThat(checkedRepairOf("a".repeat(1021) + SMILE)).isEqualTo("a".repeat(1021));
  }

  @Test
  void aMessageIsCutToBytesBetweenCharacters() {
    assertThat(checkedRepairOf("a".repeat(1024))).isEqualTo("a".repeat(1024));
    assertThat(checkedRepairOf("a".repeat(1025))).isEqualTo("a".repeat(1024));
    assertThat(checkedRepairOf("a".repeat(1023) + EURO)).isEqualTo("a".repeat(1023));
    assertThat(checkedRepairOf("a".repeat(1021) + EURO)).isEqualTo("a".repeat(1021) + EURO);
    assertThat(checkedRepairOf(SMILE.repeat(300))).isEqualTo(SMILE.repeat(256));
    assertThat(checkedRepairOf("half a character: \ud83d")).isEqualTo("half a character: ?");
  }

  @Test
  void onlyALongMessageIsCalledTruncated() {
    assertThat(VolumeHealthReport.of(degraded("A", "a".repeat(1025))).problems().get(0))
        .startsWith("message truncated to 1024 bytes of valid UTF-8: Degraded/A: aaa");
    assertThat(VolumeHealthReport.of(degraded("A", "a".repeat(1023) + "\ud83d")).problems().get(0))
        .startsWith("unpaired surrogate in the message, written as \"?\": Degraded/A: aaa");
  }

  /** Returns the message as a report keeps it, and asserts that any change is one problem. */
  private static String checkedRepairOf(String message) {
    VolumeHealthReport report = VolumeHealthReport.of(degraded("A", message));
    String written = report.faults().get(0).message();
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
        assertThat(report.faults()).containsExactly(small);
        assertThat(report.problems()).containsExactly("reported more than once: " + large);
      }
    }
  }

  @Test
  void sixteenConditionsAreNoProblem() {
    var report = VolumeHealthReport.of(sixteenDegraded());
    assertThat(report.faults()).isEqualTo(sixteenDegraded());
    assertThat(report.problems()).isEmpty();
  }

  @Test
  void ofTooManyConditionsTheWorstStay() {
    var reported = new ArrayList<>(sixteenDegraded());
    var lost = new VolumeHealthCondition(DATA_LOSS, "Z", "");
    reported.add(lost);
    VolumeHealthReport report = VolumeHealthReport.of(reported);
    assertThat(report.faults())
        .hasSize(16)
        .startsWith(lost)
        .doesNotContain(degraded("R25", "")); // The last of the sixteen.
    assertThat(report.problems()).containsExactly("only the worst 16 of 17 are written");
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
  void eachRepairOfAConditionIsAProblem() {
    assertThat(VolumeHealthReport.of(degraded("path-lost", "a".repeat(1025))).problems())
        .satisfiesExactly(
            problem -> assertThat(problem).startsWith("invalid reason"),
            problem -> assertThat(problem).startsWith("message truncated"));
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
  void theTwentyFirstProblemIsLeftOut() {
    var unknown =
        IntStream.range(0, 21)
            .mapToObj(i -> new VolumeHealthCondition(UNKNOWN, "R" + i, ""))
            .toList();

    assertThat(VolumeHealthReport.of(unknown).problems()).hasSize(20);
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
}
