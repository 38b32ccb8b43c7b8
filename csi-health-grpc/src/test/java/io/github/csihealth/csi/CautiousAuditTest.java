package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.NO_STATUS;
import static io.github.csihealth.csi.CsiMessages.degraded;
import static io.github.csihealth.csi.CsiMessages.entry;
import static io.github.csihealth.csi.CsiMessages.health;
import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.github.csihealth.csi.internal.poll.PollTime;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.grpc.Deadline;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * By default, each poll audits some of the volumes that a health list omits. The audit reports
 * faults and withholds confirmations, but infers no deletion. The volumes are v0000, v0001 and so
 * on, and the list is empty unless a test says otherwise.
 */
class CautiousAuditTest {
  /** A clock that stands still, so that the sample grows as it does for rapid polls. */
  private static final class FrozenTime extends Deadline.Ticker implements PollTime {
    @Override
    public long nanoTime() {
      return 0;
    }

    @Override
    public Deadline now() {
      return Deadline.after(0, NANOSECONDS, this);
    }
  }

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();
  private HealthPoller poller = VirtualPollers.ofController(driver.channel, new FrozenTime());
  private List<String> volumes = List.of();

  /** The volumes whose PVC has a condition or unknown health, as a controller would track them. */
  private final Set<String> unhealthy = new HashSet<>();

  private final Set<String> everMissing = new HashSet<>();

  private void bindHealthy(int count) {
    volumes = IntStream.range(10_000, 10_000 + count).mapToObj(CautiousAuditTest::name).toList();
    driver.scriptPages(lastPage());
    respond(CsiMessages::healthy);
  }

  private static String name(int number) {
    return "v" + String.valueOf(number).substring(1);
  }

  private void respond(Function<String, Object> response) {
    driver.scriptGets(volumes, response);
  }

  private static VolumeHealth inaccessible(String volume, String reason) {
    return health(volume, entry(VolumeHealthErrorType.INACCESSIBLE_VALUE, reason, ""));
  }

  private static boolean isEven(String volume) {
    return volume.charAt(4) % 2 == 0;
  }

  /** Polls, and returns the number of per-volume calls in each poll. */
  private List<Integer> poll(int times) {
    var calls = new ArrayList<Integer>();
    for (int i = 0; i < times; i++) {
      driver.gets.clear();
      poller
          .poll(volumes, List.copyOf(unhealthy))
          .forEach((volume, report) -> {
            if (report.isHealthy()) {
              unhealthy.remove(volume);
            } else {
              unhealthy.add(volume);
            }
          });
      everMissing.addAll(poller.missingVolumes());
      calls.add(driver.gets.size());
    }
    return calls;
  }

  private List<String> unconfirmed() {
    return volumes.stream().filter(volume -> !poller.isConfirmed(volume)).toList();
  }

  @Test
  void theSampleGrowsFromOneVolumeAndReachesEach() {
    bindHealthy(107);
    var called = new HashSet<String>();
    driver.onGet(called::add);

    assertThat(poll(10)).containsExactly(1, 2, 2, 3, 5, 8, 11, 17, 26, 32);
    assertThat(called).hasSize(107);
    assertThat(unconfirmed()).isEmpty();
    assertThat(poller.problem()).isEmpty();
    assertThat(poller.poll(volumes, List.of())).isEmpty();
  }

  @Test
  void newVolumesCauseNoBurst() {
    bindHealthy(2);
    poll(50);
    bindHealthy(100);
    assertThat(poll(2)).containsExactly(3, 4);
  }

  @ParameterizedTest
  @CsvSource({"false, 0", "false, 3", "true, 0", "true, 3"})
  void theOptionLimitsTheSample(boolean isCentral, int size) {
    poller = poller.withAuditSize(size).withCentralController(isCentral);
    bindHealthy(100);
    assertThat(poll(5)).allMatch(calls -> calls <= size).endsWith(size);
  }

  @Test
  void aNegativeSizeIsRejected() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> poller = poller.withAuditSize(-1))
        .withMessage("the audit size must not be negative: -1");
  }

  @Test
  void aDeletedVolumeIsUnconfirmedInEachPollButNotMissing() {
    bindHealthy(200);
    poll(20);
    driver.scriptGet("v0150", Status.NOT_FOUND);
    poll(7);

    for (int i = 0; i < 20; i++) {
      poll(1);
      assertThat(unconfirmed()).containsExactly("v0150");
      assertThat(poller.problem().orElseThrow())
          .startsWith("no report for volume v0150: the driver does not find it.")
          .contains("--central-controller");
    }
    assertThat(everMissing).isEmpty();
    assertThat(unhealthy).isEmpty();
  }

  @Test
  void aVolumeThatWasNotFoundIsConfirmedByAList() {
    bindHealthy(1);
    respond(volume -> Status.NOT_FOUND);
    poll(1);
    respond(volume -> Status.UNAVAILABLE);
    poll(1);
    assertThat(unconfirmed()).containsExactly("v0000");

    driver.scriptPages(lastPage(healthy("v0000")));
    poll(1);
    assertThat(unconfirmed()).isEmpty();
    assertThat(poller.problem()).isEmpty();
  }

  @Test
  void aVolumeThatLosesItsPvcIsForgotten() {
    bindHealthy(1);
    respond(volume -> Status.NOT_FOUND);
    poll(1);
    volumes = List.of();

    assertThat(poll(1)).containsExactly(0);
    assertThat(poller.problem()).isEmpty();
  }

  @Test
  void aNewVolumeThatIsNotFoundOnceIsConfirmedInTheNextPoll() {
    bindHealthy(1000);
    driver.scriptGet("v0001", Status.NOT_FOUND);
    poll(2);
    assertThat(unconfirmed()).containsExactly("v0001");

    respond(CsiMessages::healthy);
    poll(1);
    assertThat(unconfirmed()).isEmpty();
  }

  @Test
  void samplesOfOneVolumeAlternateBetweenRepeatedAndNewCalls() {
    poller = poller.withAuditSize(1);
    bindHealthy(10);
    driver.scriptGet("v0000", Status.NOT_FOUND);
    var called = new ArrayList<String>();
    driver.onGet(called::add);

    poll(5);

    assertThat(called).containsExactly("v0000", "v0001", "v0000", "v0002", "v0000");
  }

  @Test
  void aFaultThatTheListOmitsIsReportedUntilItEnds() {
    bindHealthy(3);
    driver.scriptGet("v0001", degraded("v0001", "Slow"));
    poll(2);
    assertThat(unhealthy).containsExactly("v0001");
    assertThat(poller.problem())
        .contains("the list for volume v0001: it omits an unhealthy volume");
    assertThat(unconfirmed()).isEmpty();

    respond(CsiMessages::healthy);
    poll(1);
    assertThat(unhealthy).isEmpty();
  }

  @Test
  void anInaccessibleVolumeIsReportedIfTheControllerHadIt() {
    bindHealthy(3);
    poll(2);
    driver.scriptGet("v0001", inaccessible("v0001", "PathLost"));
    poll(2);
    assertThat(unhealthy).containsExactly("v0001");
  }

  @ParameterizedTest
  @ValueSource(strings = {"NOT_FOUND", "VolumeNotFound", "NotOnThisNode"})
  void theVolumesOfOtherNodesTurnUnconfirmedAndGetNoFault(String response) {
    bindHealthy(300);
    driver.scriptGets(
        volumes.subList(10, 300),
        volume -> response.equals("NOT_FOUND") ? Status.NOT_FOUND : inaccessible(volume, response));

    assertThat(poll(26)).allMatch(calls -> calls <= 32);

    assertThat(unconfirmed()).isEqualTo(volumes.subList(10, 300));
    assertThat(unhealthy).isEmpty();
    assertThat(everMissing).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    // reason, hasOtherNodeAVolume
    "VolumeNotFound, false",
    "NotOnThisNode,  true"
  })
  void aVolumeThatMovesToAnotherNodeGetsNoFault(String reason, boolean hasOtherNodeAVolume) {
    bindHealthy(3);
    if (hasOtherNodeAVolume) {
      driver.scriptGet("v0002", inaccessible("v0002", reason));
    }
    poll(2);
    driver.scriptGet("v0001", inaccessible("v0001", reason));
    poll(5);
    assertThat(unconfirmed()).contains("v0001");
    assertThat(unhealthy).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    // volumes, pollsBefore, isTotal, listsAFault
    "200, 12, true,  false",
    "200, 12, true,  true",
    "200, 12, false, false",
    "200, 12, false, true",
    "3,   1,   true,  false"
  })
  void anOutageThatShowsAsNotFoundDeletesNothingAndEnds(
      int count, int pollsBefore, boolean isTotal, boolean listsAFault) {
    bindHealthy(count);
    if (listsAFault) {
      driver.scriptPages(lastPage(degraded("v0001", "Slow")));
    }
    poll(pollsBefore);

    respond(volume -> isTotal || isEven(volume) ? Status.NOT_FOUND : healthy(volume));
    assertThat(poll(6)).allMatch(calls -> calls <= 32);
    assertThat(unconfirmed()).isNotEmpty();

    respond(CsiMessages::healthy);
    poll(8);
    assertThat(unconfirmed()).isEmpty();
    assertThat(everMissing).isEmpty();
  }

  /** Without the audit, the poll would find no volume, and so assume an outage. */
  @Test
  void theVolumesThatTheAuditFindsDoNotRuleOutAnOutage() {
    bindHealthy(10);
    driver.scriptPages(lastPage(degraded("v0000", "Slow"), degraded("v0002", "Slow")));
    poll(1);

    driver.scriptPages(lastPage());
    respond(volume -> isEven(volume) ? Status.NOT_FOUND : healthy(volume));
    poll(20);

    assertThat(everMissing).isEmpty();
  }

  @Test
  void withoutAListAPartialOutageDeletesNothing() {
    bindHealthy(200);
    driver.offer(GET);
    poll(1);
    respond(volume -> isEven(volume) ? Status.NOT_FOUND : healthy(volume));
    poll(6);
    assertThat(everMissing).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    // auditSize, notFound, unconfirmed
    "32, 32, 32",
    "32, 33, 0",
    "0,  1,  0"
  })
  void notFoundInPlaceOfAFailedListCountsUnlessItIsAnOutage(int size, int notFound, int expected) {
    poller = poller.withAuditSize(size);
    bindHealthy(100);
    driver.scriptGets(volumes.subList(100 - notFound, 100), volume -> Status.NOT_FOUND);
    driver.scriptPages(Status.INTERNAL, Status.INTERNAL, lastPage());

    poll(2);

    assertThat(unconfirmed()).hasSize(expected);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void volumesAreConfirmedAtOnceAfterAnOutageThatAlsoBreaksTheList(boolean isTotal) {
    bindHealthy(30);
    poll(10);
    respond(volume -> isTotal || isEven(volume) ? Status.NOT_FOUND : healthy(volume));
    driver.scriptPages(Status.INTERNAL, Status.INTERNAL, lastPage());
    poll(1);

    respond(CsiMessages::healthy);
    poll(1);

    assertThat(unconfirmed()).isEmpty();
  }

  @Test
  void callsInPlaceOfAFailedListThatFindNoVolumeDoNotCount() {
    bindHealthy(30);
    respond(volume -> Status.NOT_FOUND);
    driver.scriptPages(Status.INTERNAL, Status.INTERNAL, lastPage());
    poll(1);

    respond(CsiMessages::healthy);
    poll(1);

    assertThat(unconfirmed()).isEmpty();
  }

  @Test
  void anUnknownResponseDoesNotConfirmAVolumeThatWasNotFound() {
    bindHealthy(1);
    respond(volume -> Status.NOT_FOUND);
    poll(1);
    respond(volume -> health(volume, entry(NO_STATUS, "BackendDown", "")));
    poll(3);
    assertThat(unconfirmed()).containsExactly("v0000");
  }

  @Test
  void aTransientFailureOfTheFirstCallDoesNotPauseTheAudit() {
    bindHealthy(10);
    driver.scriptGet("v0000", Status.UNAVAILABLE);
    assertThat(poll(2)).containsExactly(1, 1);
  }

  /** The driver lists healthy volumes too. Only a call that finds one rules out an outage. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aListedFaultDoesNotRuleOutAnOutage(boolean isOutage) {
    bindHealthy(4);
    driver.scriptPages(lastPage(healthy("v0000"), healthy("v0001"), degraded("v0002", "Slow")));
    poll(1);

    driver.scriptPages(lastPage(degraded("v0002", "Slow")));
    respond(volume -> !isOutage && volume.equals("v0003") ? healthy(volume) : Status.NOT_FOUND);
    poll(10);

    assertThat(everMissing).isEqualTo(isOutage ? Set.of() : Set.of("v0000", "v0001"));
  }

  @Test
  void aCallInPlaceOfAFailedListFindsAVolumeAgain() {
    bindHealthy(100);
    driver.scriptGet("v0000", Status.NOT_FOUND);
    poll(1);
    respond(CsiMessages::healthy);
    driver.scriptPages(Status.INTERNAL, Status.INTERNAL, lastPage());

    poll(2);

    assertThat(unconfirmed()).isEmpty();
  }

  @Test
  void whollyUnknownResponsesChangeNothing() {
    bindHealthy(600);
    respond(volume -> health(volume, entry(NO_STATUS, "NoCredentials", "")));

    assertThat(poll(30)).allMatch(calls -> calls <= 32);

    assertThat(unhealthy).isEmpty();
    assertThat(unconfirmed()).isEmpty();
  }

  @Test
  void callsThatNeverWorkAreTriedOnceIn61Polls() {
    bindHealthy(300);
    respond(volume -> Status.INVALID_ARGUMENT);

    List<Integer> calls = poll(130);

    assertThat(IntStream.range(0, 130).filter(i -> calls.get(i) > 0)).containsExactly(0, 61, 122);
    assertThat(unconfirmed()).isEmpty();
  }

  @Test
  void callsThatStopWorkingBackOffAndResume() {
    bindHealthy(300);
    poll(3);
    respond(volume -> Status.UNAVAILABLE);
    assertThat(poll(16)).containsExactly(3, 1, 0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1);
    assertThat(unconfirmed()).isEmpty();

    respond(CsiMessages::healthy);
    assertThat(poll(10)).endsWith(0, 1, 1, 1);
  }

  @Test
  void aQuotaHalvesTheSampleForEightPolls() {
    bindHealthy(300);
    var granted = new AtomicInteger();
    driver.onList(() -> granted.set(10));
    driver.onGet(volume ->
        driver.scriptGet(
            volume, granted.getAndDecrement() > 0 ? healthy(volume) : Status.RESOURCE_EXHAUSTED));

    assertThat(poll(7)).endsWith(8, 11);
    assertThat(poll(8)).containsOnly(5, 6);
    assertThat(poll(3)).containsExactly(8, 13, 6);
    assertThat(unconfirmed()).isEmpty();
  }

  @Test
  void aFailedListRestartsTheSampleOnlyIfTheLastAuditHadAFailureToo() {
    bindHealthy(32);
    poll(10);
    driver.scriptPages(Status.INTERNAL, lastPage()); // The retry succeeds.
    assertThat(poll(1)).containsExactly(32);

    driver.scriptGet("v0007", Status.INTERNAL);
    poll(1);
    respond(CsiMessages::healthy);
    driver.scriptPages(Status.INTERNAL, lastPage());
    assertThat(poll(11)).containsExactly(1, 1, 1, 1, 1, 1, 1, 1, 1, 3, 3);
  }

  @Test
  void afterAThrottledListTheSampleGrowsVerySlowly() {
    bindHealthy(300);
    poll(10);
    driver.scriptPages(Status.RESOURCE_EXHAUSTED, lastPage());
    poll(1);

    assertThat(poll(140)).containsOnly(1, 2);
    assertThat(poll(80)).containsOnly(2, 3);
  }

  @Test
  void ifOneCallIsFollowedByAThrottledListTheAuditPausesLongerEachTime() {
    bindHealthy(300);
    poll(10);
    driver.scriptPages(Status.RESOURCE_EXHAUSTED, lastPage());
    assertThat(poll(2)).containsExactly(0, 1);

    for (int pause : List.of(60, 120)) {
      driver.scriptPages(Status.RESOURCE_EXHAUSTED, lastPage());
      assertThat(poll(1 + pause)).containsOnly(0);
      assertThat(poll(1)).containsExactly(1);
    }
  }

  @Test
  void aListThatIsThrottledBeforeAnyAuditDoesNotSlowItDown() {
    bindHealthy(300);
    driver.scriptPages(Status.RESOURCE_EXHAUSTED, lastPage());

    assertThat(poll(4)).containsExactly(0, 1, 2, 2);
  }
}
