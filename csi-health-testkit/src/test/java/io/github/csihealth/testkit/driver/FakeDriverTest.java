package io.github.csihealth.testkit.driver;

import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUMES;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.PROBE;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.driver.FakeDriver.health;
import static io.github.csihealth.testkit.driver.FakeDriver.page;
import static io.github.csihealth.testkit.internal.DriverInternals.recordedCalls;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.InvalidProtocolBufferException;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.CreateVolumeRequest;
import io.github.csihealth.csi.v1.CreateVolumeResponse;
import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.ProbeRequest;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.internal.DriverInternals.RecordedCall;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(600)
class FakeDriverTest {
  private static final int NO_LIMIT = 0;
  private static final String NO_TOKEN = "";
  private static final int DEADLINE_MINUTES = 5;
  private static final int UNDEFINED_STATUS = 99;

  private static final VolumeHealth.VolumeHealthEntry SLOW =
      entry(VolumeHealthErrorType.DEGRADED, "DiskSlow", "500 ms");
  private static final VolumeHealth.VolumeHealthEntry GONE =
      entry(VolumeHealthErrorType.INACCESSIBLE, "VolumeNotFound", "");

  @AutoClose private final FakeDriver driver = FakeDriver.start();

  // Health

  @Test
  void aVolumeHasTheHealthThatWasSetLast() {
    driver.setHealth("vol-1", SLOW).setHealth("vol-1", SLOW, GONE);
    assertThat(getHealth("vol-1")).isEqualTo(health("vol-1", SLOW, GONE));
    assertThat(getHealthOnNode("vol-1")).isEqualTo(health("vol-1", SLOW, GONE));
    assertThat(list()).containsExactly(health("vol-1", SLOW, GONE));

    driver.healthy("vol-1");
    assertThat(getHealth("vol-1")).isEqualTo(health("vol-1"));
    assertThat(list()).isEmpty();
    driver.listHealthy(true);
    assertThat(list()).containsExactly(health("vol-1"));

    driver.forget("vol-1");
    assertFails(() -> getHealth("vol-1"), Status.Code.NOT_FOUND);
    assertThat(list()).isEmpty();
  }

  @Test
  void healthIsSentAsItWasSet() {
    var odd = entry(UNDEFINED_STATUS, "no word", "x".repeat(5000));
    driver.setHealth("vol-1", odd, SLOW, SLOW);
    assertThat(getHealth("vol-1")).isEqualTo(health("vol-1", odd, SLOW, SLOW));
  }

  @Test
  void storageBackendsHaveTheirOwnHealth() {
    var unreachable =
        StorageBackendHealth.newBuilder()
            .setStatus(StorageHealthErrorType.STORAGE_UNREACHABLE)
            .setReason("TargetDown")
            .build();
    driver.setStorageHealth(unreachable);
    assertThat(getStorage()).containsExactly(unreachable);
    driver.setStorageHealth();
    assertThat(getStorage()).isEmpty();
  }

  @Test
  void healthCallsThatAreNotOfferedAreUnimplemented() {
    driver.healthy("vol-1").controllerCapabilities(/* none */ ).nodeCapabilities(/* none */ );
    assertFails(() -> getHealth("vol-1"), Status.Code.UNIMPLEMENTED);
    assertFails(this::list, Status.Code.UNIMPLEMENTED);
    assertFails(() -> getHealthOnNode("vol-1"), Status.Code.UNIMPLEMENTED);
    assertFails(this::getStorage, Status.Code.UNIMPLEMENTED);

    driver.controllerCapabilities(ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH);
    assertThat(getHealth("vol-1")).isEqualTo(health("vol-1"));
    assertThat(
            controller()
                .controllerGetCapabilities(ControllerGetCapabilitiesRequest.getDefaultInstance())
                .getCapabilitiesList())
        .extracting(capability -> capability.getRpc().getType())
        .containsExactly(ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH);
  }

  @Test
  void aDriverCanPlayTheVolumeConditionsFromBeforeCsi113() {
    HealthPoller poller = HealthPoller.on(driver.channel());
    driver.playVolumeConditions().pageSize(1).setHealth("vol-1", SLOW, GONE).healthy("vol-2");
    var slow =
        VolumeHealthReport.of(VolumeHealthCondition.abnormal("DiskSlow: 500 ms; VolumeNotFound"));
    // The poller lists, so it finds both volumes although it is given none. Each is on a page.
    assertThat(poller.poll(/* volumes= */ List.of(), /* unhealthy= */ List.of()))
        .isEqualTo(Map.of("vol-1", slow, "vol-2", VolumeHealthReport.HEALTHY));
    assertThat(driver.calls(LIST_VOLUMES)).isEqualTo(2);
    assertThat(driver.calls(GET_VOLUME)).isZero();

    // Without a list, the poller calls Get for each given volume.
    driver.controllerCapabilities(ControllerServiceCapability.RPC.Type.GET_VOLUME);
    driver.failNext(GET_VOLUME, Status.UNAVAILABLE);
    assertThat(pollVolume2(poller)).isEmpty();
    assertThat(pollVolume2(poller)).containsOnlyKeys("vol-2");
    driver.forget("vol-2");
    assertThat(pollVolume2(poller)).isEmpty();
    assertThat(poller.problem().orElseThrow()).contains("NOT_FOUND");
    assertFails(() -> getHealth("vol-1"), Status.Code.UNIMPLEMENTED);
    assertFails(this::list, Status.Code.UNIMPLEMENTED);
  }

  private static Map<String, VolumeHealthReport> pollVolume2(HealthPoller poller) {
    return poller.poll(/* volumes= */ List.of("vol-2"), /* unhealthy= */ List.of());
  }

  @Test
  void nameAndReadinessCanBeSet() {
    driver.named("disk.example.com").ready(false);
    var identity = IdentityGrpc.newBlockingStub(driver.channel());
    assertThat(identity.getPluginInfo(GetPluginInfoRequest.getDefaultInstance()).getName())
        .isEqualTo("disk.example.com")
        .isEqualTo(driver.name());
    assertThat(identity.probe(ProbeRequest.getDefaultInstance()).getReady().getValue()).isFalse();
  }

  // Lists

  @Test
  void pagesAreCutByTheSmallerLimit() {
    for (int i = 0; i < 5; i++) {
      driver.setHealth("vol-" + i, SLOW).healthy("healthy-" + i);
    }
    assertThat(pageSizes(NO_LIMIT)).containsExactly(5);
    assertThat(pageSizes(/* maxEntries= */ 2)).containsExactly(2, 2, 1);
    driver.pageSize(3);
    assertThat(pageSizes(NO_LIMIT)).containsExactly(3, 2);
    assertThat(pageSizes(/* maxEntries= */ 2)).containsExactly(2, 2, 1);
    driver.pageSize(5);
    assertThat(pageSizes(/* maxEntries= */ 9)).containsExactly(5);
  }

  @Test
  void aPageSizeOfZeroIsNoLimit() {
    driver.setHealth("a", SLOW).setHealth("b", SLOW).pageSize(1).pageSize(0);
    assertThat(listPage(NO_TOKEN, NO_LIMIT))
        .isEqualTo(FakeDriver.page(NO_TOKEN, health("a", SLOW), health("b", SLOW)));
  }

  @Test
  void aListGoesOnThoughVolumesComeAndGo() {
    driver.setHealth("b", SLOW).setHealth("d", SLOW).pageSize(1);
    driver.betweenPages(
        request -> driver.setHealth("a", SLOW).setHealth("c", SLOW).forget("b").pageSize(9));
    // The first page had "b". The list goes on after it, so it misses "a" and finds "c".
    assertThat(list()).containsExactly(health("b", SLOW), health("c", SLOW), health("d", SLOW));
  }

  @Test
  void badListRequestsAreRefused() {
    assertFails(() -> listPage("made-up", NO_LIMIT), Status.Code.ABORTED);
    assertFails(() -> listPage(NO_TOKEN, /* maxEntries= */ -1), Status.Code.INVALID_ARGUMENT);
  }

  // Faults and other answers

  @Test
  void responsesForTheNextCallsComeBeforeALastingFault() {
    driver
        .healthy("vol-1")
        .fail(GET_VOLUME_HEALTH, Status.UNAVAILABLE)
        .failNext(GET_VOLUME_HEALTH, Status.INTERNAL)
        .answerNext(GET_VOLUME_HEALTH, responseWith(health("other")));
    assertFails(() -> getHealth("vol-1"), Status.Code.INTERNAL);
    assertThat(getHealth("vol-1")).isEqualTo(health("other"));
    assertFails(() -> getHealth("vol-1"), Status.Code.UNAVAILABLE);
    assertFails(() -> getHealth("vol-1"), Status.Code.UNAVAILABLE);
    assertThat(list()).isEmpty(); // Other methods are not affected.

    driver.failNext(GET_VOLUME_HEALTH, Status.INTERNAL).recover(GET_VOLUME_HEALTH);
    assertThat(getHealth("vol-1")).isEqualTo(health("vol-1"));
  }

  @Test
  void aFaultCanBeOfOneVolume() {
    driver
        .healthy("vol-1")
        .healthy("vol-2")
        .fail(GET_VOLUME_HEALTH, DriverFault.status(Status.INTERNAL), FakeDriverTest::isVolume2)
        .failNext(GET_VOLUME_HEALTH, DriverFault.status(Status.ABORTED), FakeDriverTest::isVolume2);
    assertThat(getHealth("vol-1")).isEqualTo(health("vol-1"));
    assertFails(() -> getHealth("vol-2"), Status.Code.ABORTED);
    assertFails(() -> getHealth("vol-2"), Status.Code.INTERNAL);
    assertThat(getHealth("vol-1")).isEqualTo(health("vol-1"));
  }

  private static boolean isVolume2(ControllerGetVolumeHealthRequest request) {
    return request.getVolumeId().equals("vol-2");
  }

  @Test
  void answersCanBeSetForAllCsiMethods() {
    var create = ControllerGrpc.getCreateVolumeMethod();
    var request = CreateVolumeRequest.newBuilder().setName("data").build();
    assertFails(() -> controller().createVolume(request), Status.Code.UNIMPLEMENTED);

    var response = CreateVolumeResponse.newBuilder();
    response.getVolumeBuilder().setVolumeId("vol-data");
    driver.answer(
        create,
        asked -> {
          assertThat(asked).isEqualTo(request);
          return response.build();
        });
    assertThat(controller().createVolume(request)).isEqualTo(response.build());

    driver.answer(
        create,
        asked -> {
          throw Status.ALREADY_EXISTS.asRuntimeException();
        });
    assertFails(() -> controller().createVolume(request), Status.Code.ALREADY_EXISTS);
    driver.answer(
        create,
        asked -> {
          throw new IllegalStateException("with a secret");
        });
    assertThatExceptionOfType(StatusRuntimeException.class)
        .isThrownBy(() -> controller().createVolume(request))
        .withMessage("INTERNAL: the scripted response threw java.lang.IllegalStateException");
  }

  @Test
  void garbageAndInvalidTextCannotBeRead() {
    driver
        .healthy("vol-1")
        .failNext(GET_VOLUME_HEALTH, DriverFault.garbage(0xff))
        .failNext(GET_VOLUME_HEALTH, DriverFault.invalidUtf8())
        .failNext(LIST_VOLUME_HEALTH, DriverFault.invalidUtf8());
    for (ThrowingCallable call :
        List.<ThrowingCallable>of(() -> getHealth("vol-1"), () -> getHealth("vol-1"), this::list)) {
      assertThatExceptionOfType(StatusRuntimeException.class)
          .isThrownBy(call)
          .havingRootCause()
          .isInstanceOf(InvalidProtocolBufferException.class);
    }
    assertThat(getHealth("vol-1")).isEqualTo(health("vol-1"));
  }

  @Test
  void aDelayHoldsUpOnlyItsMethod() {
    driver.healthy("vol-1").delay(GET_VOLUME_HEALTH, NEVER);
    var delayed = getHealthAsync(driver.channel(), "vol-1");
    assertThat(list()).isEmpty();
    assertThat(delayed).isNotDone();
  }

  @Test
  void aCutBreaksOneConnectionWithAllItsCalls() {
    try (var other = UnixChannel.dial(driver.endpoint())) {
      driver
          .fail(GET_VOLUME_HEALTH, DriverFault.hang())
          .fail(GET_VOLUME_HEALTH, DriverFault.cut(), FakeDriverTest::isVolume2);
      var hung = getHealthAsync(driver.channel(), "vol-1");
      var hungElsewhere = getHealthAsync(other.channel(), "vol-1");
      eventually("both calls arrive", () -> driver.calls(GET_VOLUME_HEALTH) >= 2);
      assertFails(() -> getHealth("vol-2"), Status.Code.UNAVAILABLE);
      assertFails(() -> Futures.getUnchecked(hung), Status.Code.UNAVAILABLE);
      assertThat(list()).isEmpty();
      assertThat(hungElsewhere).isNotDone();
    }
  }

  @Test
  void okIsNotAFailure() {
    assertThatIllegalArgumentException().isThrownBy(() -> driver.fail(PROBE, Status.OK));
  }

  // Calls

  @Test
  void callsAreCountedAndRecorded() {
    driver.failNext(LIST_VOLUME_HEALTH, Status.INTERNAL);
    assertFails(this::list, Status.Code.INTERNAL);
    var request =
        ControllerListVolumeHealthRequest.newBuilder()
            .putSecrets("user", "canary")
            .putSecrets("password", "canary")
            .build();
    assertThat(controller().controllerListVolumeHealth(request)).isEqualTo(page(NO_TOKEN));

    assertThat(driver.calls(LIST_VOLUME_HEALTH)).isEqualTo(2);
    assertThat(driver.requests(LIST_VOLUME_HEALTH))
        .containsExactly(ControllerListVolumeHealthRequest.getDefaultInstance(), request);
    RecordedCall call = recordedCalls(driver).get(1);
    assertThat(call.method()).isEqualTo("csi.v1.Controller/ControllerListVolumeHealth");
    assertThat(call.authority()).isEqualTo("localhost");
    assertThat(call.timeLeft().orElseThrow())
        .isBetween(Duration.ZERO, Duration.ofMinutes(DEADLINE_MINUTES));
  }

  @Test
  void callsWithoutADeadlineAreFound() {
    assertThat(
            IdentityGrpc.newBlockingStub(driver.channel())
                .probe(ProbeRequest.newBuilder().build())
                .hasReady())
        .isTrue();
    assertThat(recordedCalls(driver).get(0).timeLeft()).isEmpty();
  }

  @Test
  void callsWithAnotherAuthorityAreFound() {
    var unused =
        ClientCalls.blockingUnaryCall(
            driver.channel(),
            CsiMethods.PROBE,
            CallOptions.DEFAULT
                .withAuthority("driver.example")
                .withDeadlineAfter(DEADLINE_MINUTES, MINUTES),
            ProbeRequest.getDefaultInstance());
    assertThat(recordedCalls(driver).get(0).authority()).isEqualTo("driver.example");
  }

  // Stop and restart

  /** It restarts many times, to catch a race between the restart and the first call. */
  @Test
  void healthOutlivesARestart() {
    driver.setHealth("vol-1", SLOW);
    for (int i = 0; i < 50; i++) {
      driver.stop();
      assertThat(Path.of(driver.endpoint().path())).doesNotExist();
      assertFails(() -> getHealth("vol-1"), Status.Code.UNAVAILABLE);
      driver.restart();
      assertThat(getHealth("vol-1")).as("restart " + i).isEqualTo(health("vol-1", SLOW));
    }
  }

  @Test
  void theSocketCanBeGiven(@TempDir Path directory) throws Exception {
    UnixEndpoint endpoint = UnixEndpoint.parse("unix://" + directory.resolve("given.sock"));
    try (FakeDriver given = FakeDriver.start(endpoint)) {
      assertThat(given.endpoint()).isEqualTo(endpoint);
      assertThatExceptionOfType(UncheckedIOException.class)
          .isThrownBy(() -> FakeDriver.start(endpoint));
    }
    assertThat(Files.exists(directory.resolve("given.sock"))).isFalse();
  }

  @Test
  void theChannelSurvivesAFailedRestart() {
    driver.setHealth("vol-1", SLOW).stop();
    try (FakeDriver other = FakeDriver.start(driver.endpoint())) {
      assertThat(other.endpoint()).isEqualTo(driver.endpoint());
      assertThatExceptionOfType(UncheckedIOException.class).isThrownBy(driver::restart);
    }
    driver.restart();
    assertThat(getHealth("vol-1")).isEqualTo(health("vol-1", SLOW));
  }

  @Test
  void aClosedDriverLeavesNothing() {
    Path directory = Path.of(driver.endpoint().path()).getParent();
    assertThat(directory).isDirectory();
    driver.close();
    assertThat(directory).doesNotExist();
  }

  private ControllerGrpc.ControllerBlockingStub controller() {
    return ControllerGrpc.newBlockingStub(driver.channel())
        .withDeadlineAfter(DEADLINE_MINUTES, MINUTES);
  }

  private NodeGrpc.NodeBlockingStub node() {
    return NodeGrpc.newBlockingStub(driver.channel()).withDeadlineAfter(DEADLINE_MINUTES, MINUTES);
  }

  private VolumeHealth getHealth(String volumeId) {
    return controller().controllerGetVolumeHealth(request(volumeId)).getVolumeHealth();
  }

  private static ListenableFuture<?> getHealthAsync(Channel channel, String volumeId) {
    return ControllerGrpc.newFutureStub(channel).controllerGetVolumeHealth(request(volumeId));
  }

  private static ControllerGetVolumeHealthRequest request(String volumeId) {
    return ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(volumeId).build();
  }

  private static ControllerGetVolumeHealthResponse responseWith(VolumeHealth health) {
    return ControllerGetVolumeHealthResponse.newBuilder().setVolumeHealth(health).build();
  }

  private VolumeHealth getHealthOnNode(String volumeId) {
    return node()
        .nodeGetVolumeHealth(NodeGetVolumeHealthRequest.newBuilder().setVolumeId(volumeId).build())
        .getVolumeHealth();
  }

  private List<StorageBackendHealth> getStorage() {
    return node()
        .nodeGetStorageHealth(NodeGetStorageHealthRequest.getDefaultInstance())
        .getBackendHealthList();
  }

  private ControllerListVolumeHealthResponse listPage(String token, int maxEntries) {
    return controller()
        .controllerListVolumeHealth(
            ControllerListVolumeHealthRequest.newBuilder()
                .setStartingToken(token)
                .setMaxEntries(maxEntries)
                .build());
  }

  private List<ControllerListVolumeHealthResponse> pages(int maxEntries) {
    var pages = new ArrayList<ControllerListVolumeHealthResponse>();
    String token = NO_TOKEN;
    do {
      pages.add(listPage(token, maxEntries));
      token = pages.get(pages.size() - 1).getNextToken();
    } while (!token.isEmpty());
    return pages;
  }

  private List<VolumeHealth> list() {
    return pages(NO_LIMIT).stream().flatMap(page -> page.getEntriesList().stream()).toList();
  }

  private List<Integer> pageSizes(int maxEntries) {
    return pages(maxEntries).stream()
        .map(ControllerListVolumeHealthResponse::getEntriesCount)
        .toList();
  }

  private static void assertFails(ThrowingCallable call, Status.Code code) {
    assertThatExceptionOfType(Exception.class)
        .isThrownBy(call)
        .satisfies(e -> assertThat(Status.fromThrowable(e).getCode()).isEqualTo(code));
  }
}
