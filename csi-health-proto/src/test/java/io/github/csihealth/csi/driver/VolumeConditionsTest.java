package io.github.csihealth.csi.driver;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.common.base.Ticker;
import com.google.common.collect.ImmutableMap;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import csi.v1.ControllerGrpc;
import csi.v1.Csi;
import csi.v1.Csi.ControllerServiceCapability.RPC.Type;
import io.github.csihealth.csi.internal.calls.SourceThreads;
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
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A driver tells health to callers from before CSI v1.13, here with the classes of CSI v1.5. */
@Isolated("It captures a logger that other tests use.")
class VolumeConditionsTest {

  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(
          new VolumeHealthCondition(DEGRADED, "DiskSlow", "500 ms"),
          new VolumeHealthCondition(INACCESSIBLE, "PathLost", ""));
  private static final Csi.VolumeCondition ABNORMAL =
      Csi.VolumeCondition.newBuilder()
          .setAbnormal(true)
          .setMessage("PathLost; DiskSlow: 500 ms")
          .build();
  private static final Csi.VolumeCondition NORMAL =
      Csi.VolumeCondition.newBuilder().setMessage("healthy").build();

  private final List<String> asked = new ArrayList<>();
  private final ExecutorService threads = Executors.newSingleThreadExecutor();
  private List<Type> offered = List.of(Type.LIST_VOLUMES, Type.GET_VOLUME);

  @AfterEach
  void stop() {
    threads.shutdownNow();
  }

  private HealthService health() {
    return HealthService.on(threads).volumes(this::healthOf).volumeConditions();
  }

  private Optional<VolumeHealthReport> healthOf(HealthRequest request) {
    asked.add(request.volumeId());
    return switch (request.volumeId()) {
      case "sick" -> Optional.of(SLOW);
      case "well" -> Optional.of(VolumeHealthReport.HEALTHY);
      case "odd" -> Optional.of(VolumeHealthReport.of(new VolumeHealthCondition(UNKNOWN, "O", "")));
      case "gone" -> Optional.empty();
      default -> throw Status.UNAVAILABLE.asRuntimeException();
    };
  }

  @Test
  void theAnswersOfTheDriverSayWhetherAVolumeIsAbnormal() {
    try (var driver = driver(health())) {
      assertThat(capabilities(driver))
          .containsExactly(
              Type.LIST_VOLUMES_VALUE, Type.GET_VOLUME_VALUE, 16, Type.VOLUME_CONDITION_VALUE);
      assertThat(get(driver, "sick")).isEqualTo(ABNORMAL);
      assertThat(get(driver, "well")).isEqualTo(NORMAL);
      assertThat(list(driver, "sick", "well")).containsExactly(ABNORMAL, NORMAL);
    }
  }

  @Test
  void aRepeatedConditionHasNoMarker() {
    var report = new AtomicReference<>(SLOW);
    var lost = VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "PathLost", ""));
    try (var driver =
        driver(
            HealthService.on(threads)
                .volumes(request -> Optional.of(report.get()))
                .volumeConditions())) {
      assertThat(get(driver, "sick")).isEqualTo(ABNORMAL);
      report.set(VolumeHealthReport.combine(List.of(lost, VolumeHealthReport.UNKNOWN)));
      assertThat(get(driver, "sick").getMessage())
          .startsWith("PathLost; DiskSlow: 500 ms; HealthUnknown");
      assertThat(list(driver, "sick")).containsExactly(get(driver, "sick"));
    }
  }

  @Test
  void aListNeedsOneCallOfTheSourceForLists() {
    HealthService health = health().list(request -> Map.of("sick", SLOW));
    try (var driver = driver(health)) {
      assertThat(list(driver, "sick", "other")).containsExactly(ABNORMAL, NORMAL);
      assertThat(asked).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void thePagesOfAListShareOneCallOfTheSource(boolean fails) {
    var scans = new AtomicInteger();
    HealthService health =
        health()
            .list(
                request -> {
                  scans.incrementAndGet();
                  if (fails) {
                    throw Status.UNAVAILABLE.asException();
                  }
                  return Map.of("sick", SLOW);
                });
    try (var driver = driver(health)) {
      for (int lists = 1; lists <= 2; lists++) {
        assertThat(list(driver, "")).hasSize(1);
        assertThat(list(driver, "well")).hasSize(1);
        assertThat(list(driver, "sick")).containsExactly(fails ? unknown("UNAVAILABLE") : ABNORMAL);
        assertThat(scans).hasValue(lists);
      }
    }
  }

  @Test
  void aPageThatIsRequestedAMinuteLaterGetsANewScan() {
    var nanos = new AtomicLong();
    var source =
        new SourceCalls<ImmutableMap<String, VolumeHealthReport>>(
            "list",
            request -> ImmutableMap::of,
            new SourceThreads(Runnable::run),
            Duration.ofDays(1));
    var scan =
        new SharedScan(
            source,
            new Ticker() {
              @Override
              public long read() {
                return nanos.get();
              }
            });
    var first = scan.startOrReuse("");

    nanos.set(Duration.ofSeconds(60).toNanos());
    assertThat(scan.startOrReuse("next")).isSameAs(first);
    nanos.incrementAndGet();
    assertThat(scan.startOrReuse("next")).isNotSameAs(first);
  }

  @Test
  void unknownHealthNeverLooksNormal() {
    try (var driver = driver(health())) {
      assertThat(get(driver, "down")).isEqualTo(unknown("UNAVAILABLE"));
      assertThat(list(driver, "down", "odd", "gone", "sick"))
          .containsExactly(
              unknown("UNAVAILABLE"), unknown("INTERNAL"), unknown("NOT_FOUND"), ABNORMAL);
    }
    HealthService failing =
        health()
            .list(
                request -> {
                  throw Status.UNAVAILABLE.asRuntimeException();
                });
    try (var driver = driver(failing)) {
      assertThat(list(driver, "sick", "well"))
          .containsExactly(unknown("UNAVAILABLE"), unknown("UNAVAILABLE"));
    }
  }

  @Test
  void aDriverWithNeitherCallCannotTellConditions() {
    offered = List.of(Type.CREATE_DELETE_VOLUME);
    try (var driver = driver(health())) {
      assertThat(capabilities(driver)).containsExactly(Type.CREATE_DELETE_VOLUME_VALUE, 16);
    }
    var empty = ServerServiceDefinition.builder(ControllerGrpc.SERVICE_NAME).build();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> health().addTo(empty))
        .withMessage(
            "volumeConditions() needs a driver that has ListVolumes or ControllerGetVolume");
  }

  @Test
  void listsShareALimitedNumberOfThreadsThoughAllHang() {
    var hung = new CopyOnWriteArrayList<Runnable>();
    var health =
        HealthService.on(hung::add, Duration.ofMillis(1))
            .volumes(this::healthOf)
            .volumeConditions();
    try (var log = new DriverLog();
        var driver = driver(health)) {
      for (String prefix : List.of("a-", "b-")) {
        assertThat(
                list(
                    driver,
                    IntStream.range(0, 300).mapToObj(i -> prefix + i).toArray(String[]::new)))
            .hasSize(300)
            .containsOnly(unknown("DEADLINE_EXCEEDED"));
      }
      assertThat(hung).hasSize(128);
      assertThat(log.lines).hasSize(1);
      get(driver, "b-0");
      assertThat(hung).as("a single volume does not queue behind lists").hasSize(129);
    }
  }

  private static Csi.VolumeCondition unknown(String code) {
    return ABNORMAL.toBuilder()
        .setMessage("HealthUnknown: the health check failed with " + code)
        .build();
  }

  private DriverServer driver(HealthService health) {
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

  /** The conditions of these volumes, which the driver lists. */
  private static List<Csi.VolumeCondition> list(DriverServer driver, String... volumeIds) {
    return ControllerGrpc.newBlockingStub(driver.channel)
        .listVolumes(
            Csi.ListVolumesRequest.newBuilder()
                .setStartingToken(String.join(" ", volumeIds))
                .build())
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
      var answer = Csi.ControllerGetCapabilitiesResponse.newBuilder();
      offered.forEach(type -> answer.addCapabilitiesBuilder().getRpcBuilder().setType(type));
      observer.onNext(answer.build());
      observer.onCompleted();
    }

    /** The token names the volumes. */
    @Override
    public void listVolumes(
        Csi.ListVolumesRequest request, StreamObserver<Csi.ListVolumesResponse> observer) {
      var answer = Csi.ListVolumesResponse.newBuilder();
      for (String volumeId : request.getStartingToken().split(" ")) {
        answer.addEntriesBuilder().getVolumeBuilder().setVolumeId(volumeId);
      }
      observer.onNext(answer.build());
      observer.onCompleted();
    }

    @Override
    public void controllerGetVolume(
        Csi.ControllerGetVolumeRequest request,
        StreamObserver<Csi.ControllerGetVolumeResponse> observer) {
      var answer = Csi.ControllerGetVolumeResponse.newBuilder();
      answer.getVolumeBuilder().setVolumeId(request.getVolumeId());
      answer.getStatusBuilder().addPublishedNodeIds("node-1");
      observer.onNext(answer.build());
      observer.onCompleted();
    }
  }
}
