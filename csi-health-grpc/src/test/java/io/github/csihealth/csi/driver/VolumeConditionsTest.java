package io.github.csihealth.csi.driver;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import csi.v1.ControllerGrpc;
import csi.v1.Csi;
import csi.v1.Csi.ControllerServiceCapability.RPC.Type;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A driver reports health to callers from before CSI v1.13, here with the classes of CSI v1.5. */
@Isolated("It captures a logger that other tests use.")
class VolumeConditionsTest {

  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(
          new VolumeHealthCondition(DEGRADED, "DiskSlow", "500 ms"),
          new VolumeHealthCondition(INACCESSIBLE, "PathLost", ""));

  /** {@link #SLOW} as a legacy condition, with its worst fault first. */
  private static final Csi.VolumeCondition ABNORMAL =
      Csi.VolumeCondition.newBuilder()
          .setAbnormal(true)
          .setMessage("PathLost; DiskSlow: 500 ms")
          .build();

  private static final Csi.VolumeCondition NORMAL =
      Csi.VolumeCondition.newBuilder().setMessage("healthy").build();

  /** The capability that the service adds. The classes of CSI v1.5 have no name for it. */
  private static final int GET_VOLUME_HEALTH = 16;

  private final List<String> checkedVolumes = new ArrayList<>();
  private final ExecutorService threads = Executors.newSingleThreadExecutor();
  private List<Type> offeredCapabilities = List.of(Type.LIST_VOLUMES, Type.GET_VOLUME);
  private volatile List<String> volumesOfPage;

  @AfterEach
  void stop() {
    threads.shutdownNow();
  }

  /** Returns a service that reports the health that {@link #healthOf} gives each volume ID. */
  private HealthService health() {
    return HealthService.on(threads).volumes(this::healthOf).volumeConditions();
  }

  private Optional<VolumeHealthReport> healthOf(HealthRequest request) {
    checkedVolumes.add(request.volumeId());
    return switch (request.volumeId()) {
      case "slow" -> Optional.of(SLOW);
      case "healthy" -> Optional.of(VolumeHealthReport.HEALTHY);
      case "unknown" ->
          Optional.of(VolumeHealthReport.of(new VolumeHealthCondition(UNKNOWN, "AnyReason", "")));
      case "gone" -> Optional.empty();
      default -> throw Status.UNAVAILABLE.asRuntimeException();
    };
  }

  @Test
  void theResponsesOfTheDriverSayWhetherAVolumeIsAbnormal() {
    try (var driver = serve(health())) {
      assertThat(capabilities(driver))
          .containsExactly(
              Type.LIST_VOLUMES_VALUE,
              Type.GET_VOLUME_VALUE,
              GET_VOLUME_HEALTH,
              Type.VOLUME_CONDITION_VALUE);
      assertThat(get(driver, "slow")).isEqualTo(ABNORMAL);
      assertThat(get(driver, "healthy")).isEqualTo(NORMAL);
      assertThat(list(driver, "slow", "healthy")).containsExactly(ABNORMAL, NORMAL);
    }
  }

  @Test
  void aRepeatedConditionIsNotMarkedAsLastKnownHealth() {
    var report = new AtomicReference<>(SLOW);
    var lost = VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "PathLost", ""));
    try (var driver =
        serve(
            HealthService.on(threads)
                .volumes(request -> Optional.of(report.get()))
                .volumeConditions())) {
      assertThat(get(driver, "slow")).isEqualTo(ABNORMAL);
      report.set(VolumeHealthReport.combine(List.of(lost, VolumeHealthReport.UNKNOWN)));
      // The check fails in part, so the service repeats DiskSlow. The marker LastKnownHealth,
      // which follows repeated conditions in the health RPCs, is not in the message.
      assertThat(get(driver, "slow").getMessage())
          .startsWith("PathLost; DiskSlow: 500 ms; HealthUnknown");
      assertThat(list(driver, "slow")).containsExactly(get(driver, "slow"));
    }
  }

  @Test
  void aListNeedsOneCallOfTheSourceForLists() {
    HealthService health = health().list(request -> Map.of("slow", SLOW));
    try (var driver = serve(health)) {
      // A volume that the source for lists omits is healthy.
      assertThat(list(driver, "slow", "other")).containsExactly(ABNORMAL, NORMAL);
      assertThat(checkedVolumes).as("calls of the source for single volumes").isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void thePagesOfAListShareOneCallOfTheSource(boolean fails) {
    var scans = new AtomicInteger();
    HealthService health =
        health()
            .list(request -> {
              scans.incrementAndGet();
              if (fails) {
                throw Status.UNAVAILABLE.asException();
              }
              return Map.of("slow", SLOW);
            });
    try (var driver = serve(health)) {
      for (int lists = 1; lists <= 2; lists++) {
        assertThat(listPage(driver, /* token= */ "", "any")).hasSize(1);
        assertThat(listPage(driver, /* token= */ "page-2", "healthy")).hasSize(1);
        assertThat(listPage(driver, /* token= */ "page-3", "slow"))
            .containsExactly(fails ? unknown("UNAVAILABLE") : ABNORMAL);
        assertThat(scans).hasValue(lists);
      }
    }
  }

  @Test
  void unknownHealthNeverLooksNormal() {
    try (var driver = serve(health())) {
      assertThat(get(driver, "unreachable")).isEqualTo(unknown("UNAVAILABLE"));
      assertThat(list(driver, "unreachable", "unknown", "gone", "slow"))
          .containsExactly(
              unknown("UNAVAILABLE"), unknown("INTERNAL"), unknown("NOT_FOUND"), ABNORMAL);
    }
    HealthService failing =
        health()
            .list(request -> {
              throw Status.UNAVAILABLE.asRuntimeException();
            });
    try (var driver = serve(failing)) {
      assertThat(list(driver, "slow", "healthy"))
          .containsExactly(unknown("UNAVAILABLE"), unknown("UNAVAILABLE"));
    }
  }

  @Test
  void aDriverWithNeitherRpcCannotReportConditions() {
    offeredCapabilities = List.of(Type.CREATE_DELETE_VOLUME);
    try (var driver = serve(health())) {
      assertThat(capabilities(driver))
          .containsExactly(Type.CREATE_DELETE_VOLUME_VALUE, GET_VOLUME_HEALTH);
    }
    var empty = ServerServiceDefinition.builder(ControllerGrpc.SERVICE_NAME).build();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> health().addTo(empty))
        .withMessage(
            "volumeConditions() needs a driver that has ListVolumes or ControllerGetVolume");
  }

  @Test
  void listsShare128ThreadsThoughAllHang() {
    var hung = new CopyOnWriteArrayList<Runnable>(); // The executor never runs its tasks.
    var health =
        HealthService.on(hung::add, Duration.ofMillis(1))
            .volumes(this::healthOf)
            .volumeConditions();
    try (var log = new DriverLog();
        var driver = serve(health)) {
      // Two lists of different volumes, each with more volumes than there are threads.
      for (String prefix : List.of("a-", "b-")) {
        assertThat(
                list(
                    driver,
                    IntStream.range(0, 300).mapToObj(i -> prefix + i).toArray(String[]::new)))
            .hasSize(300)
            .containsOnly(unknown("DEADLINE_EXCEEDED"));
      }
      assertThat(hung).hasSize(128);
      assertThat(log.lines).as("one line for all failures").hasSize(1);
      get(driver, "b-0");
      assertThat(hung).as("a single volume does not queue behind lists").hasSize(129);
    }
  }

  private static Csi.VolumeCondition unknown(String code) {
    return ABNORMAL.toBuilder()
        .setMessage("HealthUnknown: the health check failed with " + code)
        .build();
  }

  private DriverServer serve(HealthService health) {
    return new DriverServer(health.addTo(new OldController().bindService()));
  }

  private static List<Integer> capabilities(DriverServer driver) {
    return ControllerGrpc.newBlockingStub(driver.channel)
        .controllerGetCapabilities(Csi.ControllerGetCapabilitiesRequest.getDefaultInstance())
        .getCapabilitiesList()
        .stream()
        .map(capability -> capability.getRpc().getTypeValue())
        .toList();
  }

  /**
   * Returns the condition from ControllerGetVolume, and asserts that the driver's own status stays.
   */
  @CanIgnoreReturnValue
  private static Csi.VolumeCondition get(DriverServer driver, String volumeId) {
    var status =
        ControllerGrpc.newBlockingStub(driver.channel)
            .controllerGetVolume(
                Csi.ControllerGetVolumeRequest.newBuilder().setVolumeId(volumeId).build())
            .getStatus();
    assertThat(status.getPublishedNodeIdsList()).containsExactly("node-1");
    return status.getVolumeCondition();
  }

  private List<Csi.VolumeCondition> list(DriverServer driver, String... volumeIds) {
    return listPage(driver, /* token= */ "", volumeIds);
  }

  /** Requests a page, on which the driver lists these volumes, and returns their conditions. */
  private List<Csi.VolumeCondition> listPage(
      DriverServer driver, String token, String... volumeIds) {
    volumesOfPage = List.of(volumeIds);
    return ControllerGrpc.newBlockingStub(driver.channel)
        .listVolumes(Csi.ListVolumesRequest.newBuilder().setStartingToken(token).build())
        .getEntriesList()
        .stream()
        .map(entry -> entry.getStatus().getVolumeCondition())
        .toList();
  }

  private final class OldController extends ControllerGrpc.ControllerImplBase {

    @Override
    public void controllerGetCapabilities(
        Csi.ControllerGetCapabilitiesRequest request,
        StreamObserver<Csi.ControllerGetCapabilitiesResponse> observer) {
      var response = Csi.ControllerGetCapabilitiesResponse.newBuilder();
      offeredCapabilities.forEach(
          type -> response.addCapabilitiesBuilder().getRpcBuilder().setType(type));
      observer.onNext(response.build());
      observer.onCompleted();
    }

    @Override
    public void listVolumes(
        Csi.ListVolumesRequest request, StreamObserver<Csi.ListVolumesResponse> observer) {
      var response = Csi.ListVolumesResponse.newBuilder();
      for (String volumeId : volumesOfPage) {
        response.addEntriesBuilder().getVolumeBuilder().setVolumeId(volumeId);
      }
      observer.onNext(response.build());
      observer.onCompleted();
    }

    @Override
    public void controllerGetVolume(
        Csi.ControllerGetVolumeRequest request,
        StreamObserver<Csi.ControllerGetVolumeResponse> observer) {
      var response = Csi.ControllerGetVolumeResponse.newBuilder();
      response.getVolumeBuilder().setVolumeId(request.getVolumeId());
      response.getStatusBuilder().addPublishedNodeIds("node-1");
      observer.onNext(response.build());
      observer.onCompleted();
    }
  }
}
