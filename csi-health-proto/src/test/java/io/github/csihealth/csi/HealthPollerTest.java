package io.github.csihealth.csi;

import static io.github.csihealth.csi.ScriptedDriver.GET;
import static io.github.csihealth.csi.ScriptedDriver.LIST;
import static io.github.csihealth.csi.ScriptedDriver.OLD_CONDITION;
import static io.github.csihealth.csi.ScriptedDriver.OLD_GET;
import static io.github.csihealth.csi.ScriptedDriver.OLD_LIST;
import static io.github.csihealth.csi.ScriptedDriver.degraded;
import static io.github.csihealth.csi.ScriptedDriver.entry;
import static io.github.csihealth.csi.ScriptedDriver.health;
import static io.github.csihealth.csi.ScriptedDriver.oldAnswer;
import static io.github.csihealth.csi.ScriptedDriver.oldPage;
import static io.github.csihealth.csi.ScriptedDriver.page;
import static io.github.csihealth.csi.ScriptedDriver.parse;
import static io.github.csihealth.csi.ScriptedDriver.volume;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import csi.v1.Csi.ListVolumesResponse.Entry;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.grpc.Status;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

class HealthPollerTest {

  private static final List<String> NONE = List.of();
  private static final VolumeHealthReport HEALTHY = VolumeHealthReport.HEALTHY;
  private static final Status TOO_LARGE =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "grpc: trying to send message larger than max (5000000 vs. 4194304)");
  private static final VolumeHealthReport A = report("A");
  private static final VolumeHealthReport B = report("B");

  private final ScriptedDriver driver = new ScriptedDriver();
  private final HealthPoller poller = HealthPoller.on(driver.channel);

  @AfterEach
  void stop() {
    driver.close();
  }

  private static VolumeHealthReport report(String... reasons) {
    return VolumeHealthReport.of(
        Stream.of(reasons)
            .map(reason -> new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, reason, ""))
            .toList());
  }

  @Nested
  class ListingDriver {

    @Test
    void aPollFetchesAllPages() {
      driver.lists(page("t1", degraded("v1", "A")), page("t2"), page("", degraded("v2", "B")));
      assertThat(poller.poll(NONE, NONE)).isEqualTo(Map.of("v1", A, "v2", B));
      assertThat(driver.tokens()).containsExactly("", "t1", "t2");
      assertThat(poller.problem()).isEmpty();
      assertThat(poller.lists()).isTrue();
    }

    @Test
    void onlyVolumesThatTheLastPollCheckedAreConfirmed() {
      driver.answers.put("unproven", Status.INTERNAL);
      driver.lists(page("", degraded("listed", "A")), Status.RESOURCE_EXHAUSTED);
      var volumes = List.of("listed", "omitted", "unproven");
      var first = poller.poll(volumes, List.of("unproven"));
      assertThat(volumes).filteredOn(poller::isConfirmed).containsExactly("listed", "omitted");
      assertThat(poller.poll(volumes, NONE)).isEqualTo(first);
      assertThat(volumes).noneMatch(poller::isConfirmed);
    }

    @Test
    void listEntriesForTheSameVolumeAreMerged() {
      driver.lists(page("t1", degraded("v1", "A")), page("", health("v1"), degraded("v1", "B")));
      assertThat(poller.poll(NONE, NONE)).isEqualTo(Map.of("v1", report("A", "B")));
    }

    @Test
    void aRepeatedPageTokenEndsTheList() {
      driver.answers.put("v2", Status.INTERNAL);
      driver.lists(page("a", degraded("v1", "A")), page("b"), page("a"));
      assertThat(poller.poll(NONE, List.of("v2"))).isEqualTo(Map.of("v1", A));
      assertThat(driver.tokens()).as("with the second list").containsExactly("", "a", "b", "", "a");
      assertThat(driver.gets).containsExactly("v2");
      assertThat(poller.problem().orElseThrow()).contains("pagination does not terminate");
    }

    @Test
    void aListRestartsIfItsTokenExpires() {
      driver.lists(page("t1", degraded("v1", "A")), Status.ABORTED, page("", degraded("v2", "B")));
      assertThat(poller.poll(NONE, NONE)).isEqualTo(Map.of("v2", B));
      assertThat(driver.tokens()).containsExactly("", "t1", "");
      assertThat(poller.problem()).isEmpty();
    }

    @Test
    void aListFailsIfItsTokenExpiresTwice() {
      driver.lists(page("t1"), Status.ABORTED, page("t1"), Status.ABORTED);
      poller.poll(NONE, NONE);
      assertThat(driver.tokens())
          .as("with the second list")
          .containsExactly("", "t1", "", "t1", "");
      assertThat(poller.problem().orElseThrow()).contains("ABORTED");
    }

    @Test
    void thePageSizeShrinksAfterAnOversizedResponseAndGrowsBack() {
      driver.lists(page("t1"), TOO_LARGE, TOO_LARGE, page("t1"), page("", degraded("v1", "A")));
      assertThat(poller.poll(NONE, NONE)).isEqualTo(Map.of("v1", A));
      assertThat(driver.tokens()).containsExactly("", "t1", "", "", "t1");
      poller.poll(NONE, NONE);
      poller.poll(NONE, NONE);
      poller.poll(NONE, NONE);
      assertThat(driver.pageSizes()).containsExactly(1000, 1000, 500, 250, 250, 500, 1000, 1000);
    }

    /** With smaller pages, a list could exceed the limit on the number of pages. */
    @Test
    void thePageSizeNeverShrinksBelow125() {
      driver.lists(TOO_LARGE);
      poller.poll(NONE, NONE);
      assertThat(driver.pageSizes()).containsExactly(1000, 500, 250, 125, 250, 125);
      assertThat(poller.problem().orElseThrow()).contains("RESOURCE_EXHAUSTED", "larger than max");
      driver.lists(Status.UNAVAILABLE);
      poller.poll(NONE, NONE);
      poller.poll(NONE, NONE);
      assertThat(driver.pageSizes()).endsWith(125, 250, 500);
    }

    @Test
    void aThrottledListIsNotRetriedUntilTheNextPoll() {
      var busy = Status.RESOURCE_EXHAUSTED.withDescription("too many requests");
      driver.lists(page("t1", degraded("v1", "A")), busy, page("", degraded("v2", "B")));
      assertThat(poller.poll(NONE, NONE)).isEqualTo(Map.of("v1", A));
      assertThat(poller.problem())
          .hasValue("ControllerListVolumeHealth: RESOURCE_EXHAUSTED: too many requests");
      assertThat(poller.poll(NONE, NONE)).isEqualTo(Map.of("v2", B));
      assertThat(driver.pageSizes()).containsExactly(1000, 1000, 1000);
    }

    @Test
    void aListEntryOfUnknownHealthDoesNotAffectTheOthers() {
      var unknown = health("v1", entry(99, "NewThing", ""));
      driver.lists(page("", unknown, health("", entry(1, "A", "")), degraded("v2", "B")));
      var reports = poller.poll(NONE, List.of("v1", "v2"));
      assertThat(reports).containsEntry("v2", B);
      assertThat(reports.get("v1").isUnknown()).isTrue();
      assertThat(poller.problem()).isEmpty();
    }

    @Test
    void unhealthyVolumesThatTheListOmitsGetTheirOwnCall() {
      driver.lists(page("", degraded("v1", "A")));
      driver.answers.put("healthy", health("healthy"));
      driver.answers.put("sick", degraded("sick", "B"));
      driver.answers.put("deleted", Status.NOT_FOUND);
      var unhealthy = List.of("v1", "healthy", "sick", "deleted", "healthy");
      assertThat(poller.poll(unhealthy, unhealthy))
          .isEqualTo(Map.of("v1", A, "healthy", HEALTHY, "sick", B));
      assertThat(driver.gets).containsExactly("healthy", "sick", "deleted");
      assertThat(poller.problem().orElseThrow()).contains("volume deleted: ", "NOT_FOUND");
    }

    @Test
    void anOmittedVolumeIsNotClearedWhileItsCallsFail() {
      driver.lists(page(""));
      driver.answers.put("v1", Status.UNAVAILABLE);
      for (int i = 0; i < 10; i++) {
        assertThat(poller.poll(List.of("v1"), List.of("v1"))).isEmpty();
        assertThat(poller.problem()).isPresent();
      }
    }

    @Test
    void twoConsecutiveListsProveARecoveryIfGetIsUnimplemented() {
      driver.answers.put("v1", Status.UNIMPLEMENTED);
      driver.lists(page(""), Status.UNAVAILABLE, page(""));
      assertThat(poller.poll(NONE, List.of("v1"))).isEmpty();
      assertThat(poller.poll(NONE, List.of("v1")))
          .as("after a failed list and its retry")
          .isEmpty();
      assertThat(poller.poll(NONE, List.of("v1"))).isEqualTo(Map.of("v1", HEALTHY));
    }

    @Test
    void aFailedListClearsNoCondition() {
      driver.answers.putAll(Map.of("v1", Status.INTERNAL, "v2", Status.INTERNAL));
      driver.lists(page("", degraded("v1", "A"), degraded("v2", "A")));
      poller.poll(NONE, NONE);
      driver.lists(page("t1", degraded("v1", "B"), degraded("v3", "B")), Status.UNAVAILABLE);
      assertThat(poller.poll(NONE, List.of("v1", "v2")))
          .isEqualTo(Map.of("v1", report("A", "B"), "v2", A, "v3", B));
      assertThat(poller.problem().orElseThrow()).contains("UNAVAILABLE");
    }
  }

  @Nested
  class ReturnedMap {

    @Test
    void unchangedHealthReturnsTheSameMapInAnyListOrder() {
      // The reason of v3 is not valid, and v2 has two entries.
      var v1 = health("v1", entry(1, "A", "m"), entry(3, "B", "n"));
      var v1OtherOrder = health("v1", entry(3, "B", "n"), entry(1, "A", "m"));
      var v2 = degraded("v2", "A");
      var v2More = degraded("v2", "B");
      var v3 = degraded("v3", "not valid");
      var v4 = health("v4");
      driver.lists(page("t1", v1, v2, v2More), page("", v3, v4));
      var first = poller.poll(NONE, NONE);
      for (var order :
          List.of(
              List.of(v1, v2, v2More, v3, v4),
              List.of(v1OtherOrder, v2, v2More, v3, v4),
              List.of(v4, v3, v2More, v2, v1OtherOrder),
              List.of(v1, v2More, v4, v3, v2))) {
        driver.lists(page("", order.toArray(VolumeHealth[]::new)));
        assertThat(poller.poll(NONE, NONE)).isSameAs(first);
      }
    }

    @Test
    void anyChangeInHealthReturnsADifferentMap() {
      var v1 = health("v1", entry(1, "A", ""));
      var v2 = health("v2", entry(1, "A", ""));
      for (var changed :
          List.of(
              List.of(v1),
              List.of(v2),
              List.of(v1, v2, health("v3")),
              List.of(v1, health("v2")),
              List.of(v1, health("v2", entry(2, "A", ""))),
              List.of(v1, health("v2", entry(1, "B", ""))),
              List.of(v1, health("v2", entry(1, "A", "m"))))) {
        driver.lists(page("", v1, v2));
        var before = poller.poll(NONE, NONE);
        assertThat(before).isEqualTo(Map.of("v1", A, "v2", A));
        driver.lists(page("", changed.toArray(VolumeHealth[]::new)));
        assertThat(poller.poll(NONE, NONE))
            .isNotEqualTo(before)
            .containsOnlyKeys(changed.stream().map(VolumeHealth::getVolumeId).toList());
      }
    }

    /**
     * "Aa" and "BB" have the same hash, and "Aa" and "Ab" do not. Collisions make a poll a few
     * times slower at most, but a quadratic poll of this size is hundreds of times slower.
     */
    @Test
    void aPollIsFastEvenIfAllHashesCollide() {
      cpuTimeOfPoll("Aa", "Ab"); // Loads and compiles the code.
      Duration withoutCollisions = cpuTimeOfPoll("Aa", "Ab");
      Duration withCollisions = cpuTimeOfPoll("Aa", "BB");
      assertThat(withCollisions).isLessThan(withoutCollisions.multipliedBy(20));
    }

    /** Polls 65,536 volumes, whose IDs, reasons and messages are all made of two pieces of text. */
    @CanIgnoreReturnValue
    private Duration cpuTimeOfPoll(String zero, String one) {
      var entries = new ArrayList<VolumeHealth>();
      for (int i = 0; i < 1 << 16; i++) {
        int number = i;
        String text =
            IntStream.range(0, 16)
                .mapToObj(bit -> (number >> bit & 1) == 0 ? zero : one)
                .collect(joining());
        entries.add(health(text, entry(1, text, text)));
      }
      driver.lists(page("", entries.toArray(VolumeHealth[]::new)));
      HealthPoller newPoller = HealthPoller.on(driver.channel, Duration.ofDays(1));
      // The poll runs on this thread, whose CPU time does not depend on the load of the machine.
      var threads = ManagementFactory.getThreadMXBean();
      long start = threads.getCurrentThreadCpuTime();
      assertThat(newPoller.poll(NONE, NONE)).hasSize(1 << 16);
      return Duration.ofNanos(threads.getCurrentThreadCpuTime() - start);
    }
  }

  @Nested
  class GetOnlyDriver {

    private final List<String> volumes = List.of("v1", "v2");

    GetOnlyDriver() {
      driver.capabilities = List.of(GET);
    }

    @Test
    void eachVolumeGetsItsOwnCallIfTheDriverCannotList() {
      driver.answers.put("v1", degraded("v1", "A"));
      driver.answers.put("v2", health("v2"));
      var first = poller.poll(volumes, NONE);
      assertThat(first).isEqualTo(Map.of("v1", A, "v2", HEALTHY));
      assertThat(poller.lists()).isFalse();
      assertThat(poller.problem()).isEmpty();
      assertThat(poller.poll(volumes, NONE)).isSameAs(first);
    }

    @Test
    void aResponseForNoVolumeOrAnotherOneGivesNoReport() {
      driver.answers.put("v1", ControllerGetVolumeHealthResponse.getDefaultInstance());
      driver.answers.put("v2", health("v1"));
      assertThat(poller.poll(volumes, volumes)).isEmpty();
      assertThat(poller.problem().orElseThrow()).contains("no volume or another one");
    }

    @Test
    void anUnrecognizedStatusOrUnimplementedCallIsNeverHealthy() {
      driver.answers.put("v1", health("v1", entry(99, "NewThing", "")));
      driver.answers.put("v2", Status.UNIMPLEMENTED);
      for (int i = 0; i < 3; i++) {
        var reports = poller.poll(volumes, volumes);
        assertThat(reports).containsOnlyKeys("v1");
        assertThat(reports.get("v1").isUnknown()).isTrue();
      }
    }
  }

  @Nested
  class LegacyDriver {

    private static final VolumeHealthReport SLOW = abnormal("slow");
    private final List<String> volumes = List.of("v1", "v2");

    LegacyDriver() {
      driver.capabilities = List.of(OLD_CONDITION, OLD_LIST, OLD_GET);
    }

    private static VolumeHealthReport abnormal(String message) {
      return VolumeHealthReport.of(VolumeHealthCondition.abnormal(message));
    }

    @Test
    void legacyConditionsAreReadFromListVolumes() {
      driver.lists(oldPage("t1", volume("v1", "slow")), oldPage("", volume("v2", "")));
      assertThat(poller.poll(volumes, volumes)).isEqualTo(Map.of("v1", SLOW, "v2", HEALTHY));
      assertThat(driver.tokens()).containsExactly("", "t1");
      assertThat(driver.gets).isEmpty();
      assertThat(poller.problem()).isEmpty();
      assertThat(poller.lists()).isTrue();
    }

    /** Written by hand, after the specification v1.12. */
    @Test
    void aLegacyListIsParsedFromItsWireFormat() {
      String v1 = "0a06 0801 12027631  120e 0a026e31 1208 0801 1204736c6f77";
      String v2 = "0a04 12027632  1202 1200";
      String page = "0a18" + v1 + "0a0a" + v2;
      byte[] bytes = HexFormat.of().parseHex(page.replace(" ", ""));
      driver.lists(parse(ListVolumesResponse.parser(), ByteString.copyFrom(bytes)));
      assertThat(poller.poll(volumes, NONE)).isEqualTo(Map.of("v1", SLOW, "v2", HEALTHY));
    }

    @Test
    void legacyRpcsAreNotUsedIfTheDriverOffersAHealthRpc() {
      driver.capabilities = List.of(OLD_CONDITION, OLD_LIST, OLD_GET, GET);
      driver.answers.put("v1", degraded("v1", "A"));
      assertThat(poller.poll(List.of("v1"), NONE)).isEqualTo(Map.of("v1", A));
      driver.capabilities = List.of(OLD_CONDITION, OLD_LIST, OLD_GET, LIST);
      assertThat(poller.poll(List.of("v1"), NONE)).isEmpty();
      assertThat(driver.lists).isEmpty();
    }

    @Test
    void legacyPollingNeedsBothTheConditionCapabilityAndAnRpc() {
      driver.capabilities = List.of(OLD_CONDITION);
      assertThat(poller.poll(volumes, volumes)).isEmpty();
      assertThat(poller.problem()).hasValue("the driver does not offer GET_VOLUME_HEALTH");
      driver.capabilities = List.of(OLD_LIST, OLD_GET);
      assertThat(poller.poll(volumes, volumes)).isEmpty();
      assertThat(poller.problem()).hasValue("the driver does not offer GET_VOLUME_HEALTH");
    }

    @Test
    void aLegacyDriverThatCannotListGetsOneCallPerVolume() {
      driver.capabilities = List.of(OLD_CONDITION, OLD_GET);
      driver.answers.put("v1", oldAnswer(volume("v1", "slow")));
      driver.answers.put("v2", oldAnswer(volume("", ""))); // The ID is optional here.
      assertThat(poller.poll(volumes, NONE)).isEqualTo(Map.of("v1", SLOW, "v2", HEALTHY));
      assertThat(poller.lists()).isFalse();
      assertThat(poller.problem()).isEmpty();
      driver.answers.put("v1", oldAnswer(volume("v1")));
      driver.answers.put("v2", Status.NOT_FOUND);
      assertThat(poller.poll(volumes, volumes)).isEmpty();
    }

    @Test
    void omissionFromLegacyListsNeverProvesARecovery() {
      driver.capabilities = List.of(OLD_CONDITION, OLD_LIST);
      driver.lists(oldPage("", volume("v1"), volume("v3", "")));
      for (int i = 0; i < 3; i++) {
        assertThat(poller.poll(volumes, volumes)).isEqualTo(Map.of("v3", HEALTHY));
        assertThat(poller.problem()).hasValue("no report for volume v1, v2: the driver lists none");
      }
      driver.capabilities = List.of(OLD_CONDITION, OLD_LIST, OLD_GET);
      driver.answers.put("v1", Status.UNIMPLEMENTED);
      driver.answers.put("v2", Status.NOT_FOUND);
      for (int i = 0; i < 3; i++) {
        assertThat(poller.poll(volumes, volumes)).isEqualTo(Map.of("v3", HEALTHY));
        assertThat(poller.problem().orElseThrow()).contains(" for volume v2: ");
      }
    }

    @Test
    void volumesWithoutAListedConditionGetTheirOwnCall() {
      driver.lists(oldPage("", volume("v1"), volume("v2"), volume("v3", "")));
      driver.answers.put("v1", oldAnswer(volume("v1", "slow")));
      driver.answers.put("v2", oldAnswer(volume("v2", "")));
      var first = poller.poll(volumes, List.of("v2"));
      assertThat(first).isEqualTo(Map.of("v1", SLOW, "v2", HEALTHY, "v3", HEALTHY));
      assertThat(poller.lists()).as("one call for each volume").isFalse();
      assertThat(poller.poll(volumes, List.of("v1"))).isSameAs(first);
    }

    @Test
    void aFailedLegacyListClearsNoCondition() {
      driver.lists(oldPage("", volume("v1", "slow"), volume("v2", "")));
      poller.poll(volumes, NONE);
      driver.answers.putAll(Map.of("v1", Status.INTERNAL, "v2", Status.INTERNAL));
      driver.lists(oldPage("t1", volume("v1", ""), volume("v2", "full")), Status.UNAVAILABLE);
      assertThat(poller.poll(volumes, volumes))
          .isEqualTo(Map.of("v1", SLOW, "v2", abnormal("full")));
      assertThat(poller.problem().orElseThrow())
          .startsWith("ListVolumes: ")
          .contains("UNAVAILABLE");
    }

    @Test
    void aLegacyDriverChoosesThePageSizeUnlessAResponseIsOversized() {
      driver.lists(TOO_LARGE, oldPage("t1"), Status.ABORTED, oldPage(""));
      poller.poll(NONE, NONE);
      poller.poll(NONE, NONE);
      assertThat(poller.problem()).isEmpty();
      assertThat(driver.tokens()).containsExactly("", "", "t1", "", "");
      assertThat(driver.pageSizes()).containsExactly(0, 500, 500, 500, 0);
    }

    @Test
    void aLargeUnchangedLegacyListReturnsTheSameMap() {
      Entry[] many =
          IntStream.range(0, 10_000)
              .mapToObj(i -> volume("v" + i, i % 100 == 0 ? "slow" : ""))
              .toArray(Entry[]::new);
      driver.lists(oldPage("", many));
      var first = poller.poll(volumes, NONE);
      assertThat(first).hasSize(10_000);
      assertThat(poller.poll(volumes, NONE)).isSameAs(first);
    }
  }

  @Nested
  class ProblemCodes {

    @Test
    void theCodesAreThoseOfTheLastPoll() {
      assertThat(poller.problemCodes()).isEmpty();
      driver.capabilities = Status.PERMISSION_DENIED;
      poller.poll(NONE, NONE);
      var first = poller.problemCodes();
      driver.capabilities = List.of(LIST, GET);
      driver.lists(Status.RESOURCE_EXHAUSTED, page(""));
      poller.poll(NONE, NONE);
      assertThat(first).containsExactly(Status.Code.PERMISSION_DENIED);
      assertThat(poller.problemCodes()).containsExactly(Status.Code.RESOURCE_EXHAUSTED);
      poller.poll(NONE, NONE);
      assertThat(poller.problemCodes()).isEmpty();
    }

    @Test
    void aCodeCountsEvenIfTheTextIsTruncatedBeforeIt() {
      driver.capabilities = List.of(GET);
      driver.answers.put("v1", Status.INTERNAL.withDescription("long ".repeat(100)));
      driver.answers.put("v2", Status.NOT_FOUND);
      poller.poll(List.of("v1", "v2"), NONE);
      assertThat(poller.problem().orElseThrow()).doesNotContain("NOT_FOUND");
      assertThat(poller.problemCodes())
          .containsExactly(Status.Code.NOT_FOUND, Status.Code.INTERNAL);
    }

    @Test
    void aCodeThatTheDriverOnlyQuotesDoesNotCount() {
      driver.capabilities = Status.INTERNAL.withDescription("backend: UNAVAILABLE");
      poller.poll(NONE, NONE);
      assertThat(poller.problemCodes()).containsExactly(Status.Code.INTERNAL);
    }

    @Test
    void aListThatSucceedsWhenRetriedLeavesNoCode() {
      driver.lists(Status.INTERNAL, page(""));
      poller.poll(NONE, NONE);
      assertThat(driver.lists).hasSize(2);
      assertThat(poller.problemCodes()).isEmpty();
    }
  }

  @Nested
  class Capabilities {

    @Test
    void aDriverWithoutGetVolumeHealthIsNotPolled() {
      driver.capabilities = List.of(1, 999);
      assertThat(poller.poll(List.of("v1"), List.of("v1"))).isEmpty();
      assertThat(poller.problem()).hasValue("the driver does not offer GET_VOLUME_HEALTH");
      driver.capabilities = List.of(LIST);
      assertThat(poller.poll(List.of("v1"), List.of("v1"))).isEmpty();
      assertThat(poller.problem().orElseThrow()).contains("without GET_VOLUME_HEALTH");
      assertThat(driver.lists).isEmpty();
      assertThat(driver.gets).isEmpty();
    }

    @Test
    void eachPollFetchesCapabilitiesAndAFailureClearsNoCondition() {
      driver.lists(page("", degraded("v1", "A")));
      var first = poller.poll(NONE, NONE);
      assertThat(poller.isConfirmed("v1")).isTrue();
      driver.capabilities = Status.UNAVAILABLE;
      assertThat(poller.poll(NONE, NONE)).isSameAs(first);
      assertThat(poller.isConfirmed("v1")).isFalse();
      assertThat(poller.problem().orElseThrow()).contains("GetCapabilities", "UNAVAILABLE");
      assertThat(poller.lists()).isTrue();
      driver.capabilities = List.of(GET);
      poller.poll(NONE, NONE);
      assertThat(poller.lists()).isFalse();
    }
  }
}
