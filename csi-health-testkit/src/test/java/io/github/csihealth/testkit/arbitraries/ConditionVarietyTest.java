package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.testkit.arbitraries.Distributions.samples;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.support.TryTimeout;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsReport;

/**
 * Generated conditions explore their grammar and its boundaries: reasons of 1 to 256 characters,
 * messages of up to 1,024 bytes, and lists of up to 16 conditions.
 */
@StatisticsReport(StatisticsReport.StatisticsReportMode.OFF)
@AddLifecycleHook(TryTimeout.class)
class ConditionVarietyTest {
  private static final int LETTERS = 2 * 26;
  private static final int SAMPLES = 5000;
  private static final String COMMONEST_REASON = "ReplicaDown";

  private static <T> List<T> edgeCases(Arbitrary<T> arbitrary) {
    return Streams.stream(arbitrary.edgeCases()).map(Shrinkable::value).toList();
  }

  private static int bytes(String text) {
    return text.getBytes(UTF_8).length;
  }

  @Example
  void conditionsExploreTheGrammarAndStillCollide() {
    List<VolumeHealthCondition> conditions = samples(HealthArbitraries.volumeConditions(), SAMPLES);
    List<String> reasons = conditions.stream().map(VolumeHealthCondition::reason).toList();
    List<String> messages = conditions.stream().map(VolumeHealthCondition::message).toList();

    assertThat(conditions).allMatch(each -> VolumeHealthReport.of(each).problems().isEmpty());
    assertThat(Set.copyOf(reasons)).hasSizeGreaterThan(SAMPLES / 10);
    assertThat(Set.copyOf(messages)).hasSizeGreaterThan(SAMPLES / 10);
    assertThat(Collections.frequency(reasons, COMMONEST_REASON))
        .as("reasons still collide")
        .isGreaterThan(SAMPLES * 15 / 100);
    assertThat(reasons.stream().map(reason -> reason.charAt(0)).distinct())
        .as("a reason starts with any letter, in either case")
        .hasSize(LETTERS);
    assertThat(String.join("", reasons).chars().distinct().count())
        .as("all characters that a reason may have")
        .isEqualTo(LETTERS + "0123456789,:_".length());
    // Some texts are long, but not at a boundary.
    assertThat(reasons).anyMatch(reason -> reason.length() > 64 && reason.length() < 255);
    assertThat(messages).anyMatch(message -> bytes(message) > 256 && bytes(message) < 1000);
    assertThat(
            String.join("", messages)
                .codePoints()
                .map(each -> bytes(Character.toString(each)))
                .distinct())
        .as("the bytes of a character in UTF-8")
        .containsExactlyInAnyOrder(1, 2, 3, 4);
  }

  /** jqwik rejects an assumption that holds in under one of seven tries. 18% is safely more. */
  @Property(tries = 1000, seed = "1")
  void aPropertyMayAssumeThatTwoConditionsShareAText(
      @ForAll VolumeHealthCondition one, @ForAll VolumeHealthCondition other) {
    Statistics.label("reason")
        .collect(one.reason().equals(other.reason()))
        .coverage(shared -> shared.check(true).percentage(percent -> percent > 18));
    Statistics.label("message")
        .collect(one.message().equals(other.message()))
        .coverage(shared -> shared.check(true).percentage(percent -> percent > 18));
  }

  @Example
  void theBoundariesAreEdgeCases() {
    for (var arbitrary :
        List.of(HealthArbitraries.volumeConditions(), HealthArbitraries.storageConditions())) {
      List<? extends HealthCondition<?>> cases = edgeCases(arbitrary);
      assertThat(cases.stream().map(each -> each.reason().length())).contains(1, 2, 255, 256);
      assertThat(cases.stream().map(each -> bytes(each.message()))).contains(0, 1, 1023, 1024);
    }
    assertThat(edgeCases(HealthArbitraries.volumeConditionLists()))
        .map(List::size)
        .contains(0, 1, 15, 16);
    assertThat(edgeCases(HealthArbitraries.invalidVolumeConditions()))
        .anyMatch(each -> each.reason().isEmpty())
        .anyMatch(each -> each.reason().length() == 257)
        .anyMatch(each -> bytes(each.message()) == 1025)
        .noneMatch(each -> VolumeHealthReport.of(each).problems().isEmpty());
    assertThat(edgeCases(HealthArbitraries.volumeConditions()))
        .allMatch(each -> VolumeHealthReport.of(each).problems().isEmpty());
  }

  @Example
  void anEdgeCaseShrinks() {
    assertThat(HealthArbitraries.volumeConditions().edgeCases())
        .filteredOn(each -> each.value().reason().length() == 256)
        .isNotEmpty()
        .allMatch(each -> each.shrink().anyMatch(less -> less.value().reason().length() == 1));
  }
}
