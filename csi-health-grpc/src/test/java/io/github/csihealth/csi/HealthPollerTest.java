package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.FUTURE_STATUS;
import static io.github.csihealth.csi.CsiMessages.degraded;
import static io.github.csihealth.csi.CsiMessages.entry;
import static io.github.csihealth.csi.CsiMessages.health;
import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.CsiMessages.page;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LIST;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DATA_LOSS_VALUE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED_VALUE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE_VALUE;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.grpc.Status;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The reports of a poll, for a driver with the health RPCs of CSI v1.13. Such a list may omit
 * healthy volumes, so an omitted volume gets its own call only if it is passed as unhealthy.
 *
 * <p>A poll retries a failed list at once, unless the list was throttled, or the list before it had
 * failed too. After two failed lists in a row, the poll calls each volume instead.
 *
 * <p>The fake driver repeats the last response that a test has scripted for a page.
 */
class HealthPollerTest {

  private static final List<String> NO_VOLUMES = List.of();
  private static final List<String> NONE_UNHEALTHY = List.of();
  private static final VolumeHealthReport HEALTHY = VolumeHealthReport.HEALTHY;
  private static final Status TOKEN_EXPIRED = Status.ABORTED;
  private static final Status TOO_LARGE =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "grpc: trying to send message larger than max (5000000 vs. 4194304)");
  private static final VolumeHealthReport A = degradedReport("A");
  private static final VolumeHealthReport B = degradedReport("B");

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();
  private final HealthPoller poller = HealthPoller.on(driver.channel);

  private static VolumeHealthReport degradedReport(String... reasons) {
    return VolumeHealthReport.of(
        Stream.of(reasons)
            .map(reason -> new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, reason, ""))
            .toList());
  }

  @Nested
  class ListingDriver {

    @Test
    void aPollFetchesAllPages() {
      driver.scriptPages(
          page("t1", degraded("v1", "A")), page("t2"), lastPage(degraded("v2", "B")));
      assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY)).isEqualTo(Map.of("v1", A, "v2", B));
      assertThat(driver.tokens()).containsExactly("", "t1", "t2");
      assertThat(poller.problem()).isEmpty();
      assertThat(poller.needsListInterval()).isTrue();
    }

    @Test
    void aVolumeWithUnknownHealthIsNotConfirmed() {
      var unknown =
          VolumeHealth.newBuilder()
              .setVolumeId("unknown")
              .addHealthStatuses(
                  VolumeHealth.VolumeHealthEntry.newBuilder().setReason("HealthUnknown"))
              .build();
      driver.scriptPages(lastPage(degraded("listed", "A"), unknown));
      var volumes = List.of("listed", "unknown");

      assertThat(poller.poll(volumes, NONE_UNHEALTHY)).containsKey("unknown");
      assertThat(volumes).filteredOn(poller::isConfirmed).containsExactly("listed");
    }

    @Test
    void onlyVolumesThatTheLastPollCheckedAreConfirmed() {
      driver.scriptGet("unproven", Status.INTERNAL);
      driver.scriptPages(lastPage(degraded("listed", "A")), Status.RESOURCE_EXHAUSTED);
      var volumes = List.of("listed", "omitted", "unproven");
      var first = poller.poll(volumes, /* unhealthy= */ List.of("unproven"));
      assertThat(volumes).filteredOn(poller::isConfirmed).containsExactly("listed", "omitted");

      // The second list is throttled, so that poll only repeats the earlier reports.
      assertThat(poller.poll(volumes, NONE_UNHEALTHY)).isEqualTo(first);
      assertThat(volumes).noneMatch(poller::isConfirmed);
    }

    @Test
    void listEntriesForTheSameVolumeAreMerged() {
      driver.scriptPages(
          page("t1", degraded("v1", "A")), lastPage(healthy("v1"), degraded("v1", "B")));
      assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY))
          .isEqualTo(Map.of("v1", degradedReport("A", "B")));
    }

    @Test
    void aRepeatedPageTokenEndsTheList() {
      driver.scriptGet("v2", Status.INTERNAL);
      driver.scriptPages(page("a", degraded("v1", "A")), page("b"), page("a"));
      assertThat(poller.poll(NO_VOLUMES, /* unhealthy= */ List.of("v2")))
          .isEqualTo(Map.of("v1", A));
      assertThat(driver.tokens())
          .as("the list, and its retry in the same poll")
          .containsExactly("", "a", "b", "", "a");
      assertThat(driver.gets).containsExactly("v2");
      assertThat(poller.problem().orElseThrow()).contains("pagination does not terminate");
    }

    @Test
    void aListRestartsIfItsTokenExpires() {
      driver.scriptPages(
          page("t1", degraded("v1", "A")), TOKEN_EXPIRED, lastPage(degraded("v2", "B")));
      assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY)).isEqualTo(Map.of("v2", B));
      assertThat(driver.tokens()).containsExactly("", "t1", "");
      assertThat(poller.problem()).isEmpty();
    }

    @Test
    void aListFailsIfItsTokenExpiresTwice() {
      driver.scriptPages(page("t1"), TOKEN_EXPIRED, page("t1"), TOKEN_EXPIRED);
      poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      assertThat(driver.tokens())
          .as("two pages, two after the restart, and a retry that fails at its first page")
          .containsExactly("", "t1", "", "t1", "");
      assertThat(poller.problem().orElseThrow()).contains("ABORTED");
    }

    @Test
    void thePageSizeShrinksAfterAnOversizedResponseAndGrowsBack() {
      driver.scriptPages(
          page("t1"), TOO_LARGE, TOO_LARGE, page("t1"), lastPage(degraded("v1", "A")));
      assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY)).isEqualTo(Map.of("v1", A));
      assertThat(driver.tokens())
          .as("each oversized page restarts the list")
          .containsExactly("", "t1", "", "", "t1");
      poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      // An oversized page halves the size, and each later poll doubles it, up to 1,000.
      assertThat(driver.pageSizes()).containsExactly(1000, 1000, 500, 250, 250, 500, 1000, 1000);
    }

    /** With smaller pages, a list could exceed the limit on the number of pages. */
    @Test
    void thePageSizeNeverShrinksBelow125() {
      driver.scriptPages(TOO_LARGE);
      poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      // The poll retries the failed list once. Each list starts with twice the last page size.
      assertThat(driver.pageSizes()).containsExactly(1000, 500, 250, 125, 250, 125);
      assertThat(poller.problem().orElseThrow()).contains("RESOURCE_EXHAUSTED", "larger than max");
      driver.scriptPages(Status.UNAVAILABLE);
      poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      // The last list of the first poll, and one list in each later poll. Those polls do not
      // retry, because the list before theirs had failed too.
      assertThat(driver.pageSizes()).endsWith(125, 250, 500);
    }

    @Test
    void aThrottledListIsNotRetriedUntilTheNextPoll() {
      var busy = Status.RESOURCE_EXHAUSTED.withDescription("too many requests");
      driver.scriptPages(page("t1", degraded("v1", "A")), busy, lastPage(degraded("v2", "B")));
      assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY)).isEqualTo(Map.of("v1", A));
      assertThat(poller.problem())
          .hasValue("ControllerListVolumeHealth: RESOURCE_EXHAUSTED: too many requests");
      assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY)).isEqualTo(Map.of("v2", B));
      assertThat(driver.pageSizes())
          .as("throttling does not shrink the default page size")
          .containsExactly(1000, 1000, 1000);
    }

    @Test
    void aListEntryOfUnknownHealthDoesNotAffectTheOthers() {
      var unknown = health("v1", entry(FUTURE_STATUS, "NewThing", ""));
      var withoutId = health("", entry(DEGRADED_VALUE, "A", ""));
      driver.scriptPages(lastPage(unknown, withoutId, degraded("v2", "B")));
      var reports = poller.poll(NO_VOLUMES, /* unhealthy= */ List.of("v1", "v2"));
      assertThat(reports).containsEntry("v2", B);
      assertThat(reports.get("v1").isUnknown()).isTrue();
      assertThat(poller.problem()).isEmpty();
    }

    @Test
    void unhealthyVolumesThatTheListOmitsGetTheirOwnCall() {
      driver.scriptPages(lastPage(degraded("v1", "A")));
      driver.scriptGet("healthy", healthy("healthy"));
      driver.scriptGet("faulty", degraded("faulty", "B"));
      driver.scriptGet("deleted", Status.NOT_FOUND);
      // "healthy" is passed twice, and must get only one call.
      var unhealthy = List.of("v1", "healthy", "faulty", "deleted", "healthy");
      assertThat(poller.poll(/* volumes= */ unhealthy, unhealthy))
          .isEqualTo(Map.of("v1", A, "healthy", HEALTHY, "faulty", B));
      assertThat(driver.gets).containsExactly("healthy", "faulty", "deleted");
      assertThat(poller.problem().orElseThrow()).contains("volume deleted: ", "NOT_FOUND");
    }

    @Test
    void anOmittedVolumeIsNotClearedWhileItsCallsFail() {
      driver.scriptPages(lastPage());
      driver.scriptGet("v1", Status.UNAVAILABLE);
      for (int i = 0; i < 10; i++) {
        assertThat(poller.poll(List.of("v1"), /* unhealthy= */ List.of("v1"))).isEmpty();
        assertThat(poller.problem()).isPresent();
      }
    }

    @Test
    void twoConsecutiveListsProveARecoveryIfGetIsUnimplemented() {
      driver.scriptGet("v1", Status.UNIMPLEMENTED);
      driver.scriptPages(lastPage(), Status.UNAVAILABLE, lastPage());
      assertThat(poller.poll(NO_VOLUMES, /* unhealthy= */ List.of("v1"))).isEmpty();
      assertThat(poller.poll(NO_VOLUMES, /* unhealthy= */ List.of("v1")))
          .as("a list fails in between, so its retry is again the first of two in a row")
          .isEmpty();
      assertThat(poller.poll(NO_VOLUMES, /* unhealthy= */ List.of("v1")))
          .isEqualTo(Map.of("v1", HEALTHY));
    }

    @Test
    void listsProveNoRecoveryOfAListedFaultWhileItsGetFails() {
      driver.scriptGet("v1", Status.INTERNAL);
      driver.scriptPages(lastPage(degraded("v1", "A")), lastPage());
      assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY)).isEqualTo(Map.of("v1", A));
      for (int i = 0; i < 3; i++) {
        assertThat(poller.poll(NO_VOLUMES, /* unhealthy= */ List.of("v1"))).isEmpty();
      }
    }

    @Test
    void anUnknownResponseKeepsTheFaultOfAFailedList() {
      driver.scriptGet("v1", health("v1", entry(FUTURE_STATUS, "NewThing", "")));
      driver.scriptPages(page("t1", degraded("v1", "A")), Status.UNAVAILABLE);
      VolumeHealthReport report = poller.poll(List.of("v1"), NONE_UNHEALTHY).get("v1");
      assertThat(report.isUnknown()).isTrue();
      assertThat(report.faults()).isEqualTo(A.faults());
    }

    @Test
    void aFailedListClearsNoCondition() {
      driver.scriptGet("v1", Status.INTERNAL);
      driver.scriptGet("v2", Status.INTERNAL);
      driver.scriptPages(lastPage(degraded("v1", "A"), degraded("v2", "A")));
      poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      driver.scriptPages(page("t1", degraded("v1", "B"), degraded("v3", "B")), Status.UNAVAILABLE);
      assertThat(poller.poll(NO_VOLUMES, /* unhealthy= */ List.of("v1", "v2")))
          .isEqualTo(Map.of("v1", degradedReport("A", "B"), "v2", A, "v3", B));
      assertThat(poller.problem().orElseThrow()).contains("UNAVAILABLE");
    }
  }

  @Nested
  class ReturnedMap {

    @Test
    void unchangedHealthReturnsTheSameMapInAnyListOrder() {
      // v1 has two conditions, v2 is listed twice, and the reason of v3 is not valid.
      var v1 = health("v1", entry(DEGRADED_VALUE, "A", "m"), entry(DATA_LOSS_VALUE, "B", "n"));
      var v1OtherOrder =
          health("v1", entry(DATA_LOSS_VALUE, "B", "n"), entry(DEGRADED_VALUE, "A", "m"));
      var v2 = degraded("v2", "A");
      var v2More = degraded("v2", "B");
      var v3 = degraded("v3", "not valid");
      var v4 = healthy("v4");
      driver.scriptPages(page("t1", v1, v2, v2More), lastPage(v3, v4));
      var first = poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      for (var order :
          List.of(
              List.of(v1, v2, v2More, v3, v4),
              List.of(v1OtherOrder, v2, v2More, v3, v4),
              List.of(v4, v3, v2More, v2, v1OtherOrder),
              List.of(v1, v2More, v4, v3, v2))) {
        driver.scriptPages(lastPage(order.toArray(VolumeHealth[]::new)));
        assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY)).isSameAs(first);
      }
    }

    @Test
    void anyChangeInHealthReturnsADifferentMap() {
      var v1 = health("v1", entry(DEGRADED_VALUE, "A", ""));
      var v2 = health("v2", entry(DEGRADED_VALUE, "A", ""));
      for (var changed :
          List.of(
              List.of(v1),
              List.of(v2),
              List.of(v1, v2, healthy("v3")),
              List.of(v1, healthy("v2")),
              List.of(v1, health("v2", entry(INACCESSIBLE_VALUE, "A", ""))),
              List.of(v1, health("v2", entry(DEGRADED_VALUE, "B", ""))),
              List.of(v1, health("v2", entry(DEGRADED_VALUE, "A", "m"))))) {
        driver.scriptPages(lastPage(v1, v2));
        var before = poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
        assertThat(before).isEqualTo(Map.of("v1", A, "v2", A));
        driver.scriptPages(lastPage(changed.toArray(VolumeHealth[]::new)));
        assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY))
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

    /**
     * Polls 65,536 volumes. The ID, reason and message of each spell its number in 16 bits, with
     * these two texts as the digits.
     */
    @CanIgnoreReturnValue
    private Duration cpuTimeOfPoll(String zero, String one) {
      var entries = new ArrayList<VolumeHealth>();
      for (int i = 0; i < 1 << 16; i++) {
        int number = i;
        String text =
            IntStream.range(0, 16)
                .mapToObj(bit -> (number >> bit & 1) == 0 ? zero : one)
                .collect(joining());
        entries.add(health(text, entry(DEGRADED_VALUE, text, text)));
      }
      driver.scriptPages(lastPage(entries.toArray(VolumeHealth[]::new)));
      HealthPoller newPoller = HealthPoller.on(driver.channel, Duration.ofDays(1));
      // The poll runs on this thread, whose CPU time does not depend on the load of the machine.
      var threads = ManagementFactory.getThreadMXBean();
      long start = threads.getCurrentThreadCpuTime();
      assertThat(newPoller.poll(NO_VOLUMES, NONE_UNHEALTHY)).hasSize(1 << 16);
      return Duration.ofNanos(threads.getCurrentThreadCpuTime() - start);
    }
  }

  @Nested
  class GetOnlyDriver {

    private final List<String> volumes = List.of("v1", "v2");

    GetOnlyDriver() {
      driver.offer(GET);
    }

    @Test
    void eachVolumeGetsItsOwnCallIfTheDriverCannotList() {
      driver.scriptGet("v1", degraded("v1", "A"));
      driver.scriptGet("v2", healthy("v2"));
      var first = poller.poll(volumes, NONE_UNHEALTHY);
      assertThat(first).isEqualTo(Map.of("v1", A, "v2", HEALTHY));
      assertThat(poller.needsListInterval()).isFalse();
      assertThat(poller.problem()).isEmpty();
      assertThat(poller.poll(volumes, NONE_UNHEALTHY)).isSameAs(first);
    }

    @Test
    void aResponseForNoVolumeOrAnotherOneGivesNoReport() {
      driver.scriptGet("v1", ControllerGetVolumeHealthResponse.getDefaultInstance());
      driver.scriptGet("v2", healthy("v1"));
      assertThat(poller.poll(volumes, /* unhealthy= */ volumes)).isEmpty();
      assertThat(poller.problem().orElseThrow()).contains("no volume or another one");
    }

    @Test
    void anUnrecognizedStatusOrUnimplementedCallIsNeverHealthy() {
      driver.scriptGet("v1", health("v1", entry(FUTURE_STATUS, "NewThing", "")));
      driver.scriptGet("v2", Status.UNIMPLEMENTED);
      for (int i = 0; i < 3; i++) {
        var reports = poller.poll(volumes, /* unhealthy= */ volumes);
        assertThat(reports).containsOnlyKeys("v1");
        assertThat(reports.get("v1").isUnknown()).isTrue();
      }
    }
  }

  @Nested
  class Capabilities {

    @Test
    void aDriverWithoutGetVolumeHealthIsNotPolled() {
      int unknownCapability = 999;
      driver.offer(RPC.Type.CREATE_DELETE_VOLUME_VALUE, unknownCapability);
      assertThat(poller.poll(List.of("v1"), /* unhealthy= */ List.of("v1"))).isEmpty();
      assertThat(poller.problem()).hasValue("the driver does not offer GET_VOLUME_HEALTH");
      driver.offer(LIST);
      assertThat(poller.poll(List.of("v1"), /* unhealthy= */ List.of("v1"))).isEmpty();
      assertThat(poller.problem().orElseThrow()).contains("without GET_VOLUME_HEALTH");
      assertThat(driver.listRequests).isEmpty();
      assertThat(driver.gets).isEmpty();
    }

    @Test
    void eachPollFetchesCapabilitiesAndAFailureClearsNoCondition() {
      driver.scriptPages(lastPage(degraded("v1", "A")));
      var first = poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      assertThat(poller.isConfirmed("v1")).isTrue();
      driver.failGetCapabilities(Status.UNAVAILABLE);
      assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY)).isSameAs(first);
      assertThat(poller.isConfirmed("v1")).isFalse();
      assertThat(poller.problem().orElseThrow()).contains("GetCapabilities", "UNAVAILABLE");
      assertThat(poller.needsListInterval()).as("unchanged since the first poll").isTrue();
      driver.offer(GET);
      poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      assertThat(poller.needsListInterval()).isFalse();
    }
  }

  @Test
  @Timeout(600)
  void extremeOptionsWork() {
    var volumes = List.of("v1", "v2");
    driver.scriptGet("v1", degraded("v1", "A"));
    driver.scriptGet("v2", healthy("v2"));
    driver.scriptPages(Status.INTERNAL); // The lists fail, so the polls call each volume.
    Duration forever = ChronoUnit.FOREVER.getDuration();
    var extreme =
        HealthPoller.on(driver.channel, forever)
            .withMaxCalls(Integer.MAX_VALUE)
            .spreadOver(forever);
    // pollNow does not spread its calls. In poll, the call for a second volume would never be due.
    assertThat(extreme.pollNow(volumes, NONE_UNHEALTHY)).containsOnlyKeys(volumes);
    assertThat(extreme.poll(List.of("v1"), NONE_UNHEALTHY)).containsOnlyKeys("v1");
  }
}
