package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.ReportTexts.reasons;
import static io.github.csihealth.csi.mount.ServiceCalls.callAsService;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.driver.HealthSource;
import io.github.csihealth.csi.internal.calls.CurrentCall;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Context;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * How the driver's own check is combined with the mount checks. Unless a test says otherwise, the
 * mount checks report a lost mount.
 */
@Timeout(600)
class CombinedSourceTest {
  private static final HealthRequest REQUEST = new HealthRequest("id", "/target", "", Map.of());
  private static final VolumeHealthReport LOST = MountFault.MISSING.report("");
  private static final Duration NEVER = Duration.ofDays(1);

  private final CountDownLatch hang = new CountDownLatch(1);
  private volatile VolumeHealthReport mountReport = LOST;

  @AfterEach
  void endHungCalls() {
    hang.countDown();
  }

  private CombinedSource combinedWith(HealthSource<Optional<VolumeHealthReport>> driverCheck) {
    return combinedWith(driverCheck, NEVER);
  }

  /**
   * Returns a source in which no timer ends the driver's check.
   *
   * @param faultWait how long a fault of the mount waits for the driver's check if no service calls
   *     the source
   */
  private CombinedSource combinedWith(
      HealthSource<Optional<VolumeHealthReport>> driverCheck, Duration faultWait) {
    var withoutTimers = new SourceThreads(task -> new Thread(task).start(), (timer, delay) -> {});
    return new CombinedSource(driverCheck, request -> mountReport, faultWait, withoutTimers);
  }

  private static void assertLostAndIncomplete(VolumeHealthReport report) {
    assertThat(report.faults()).isEqualTo(LOST.faults());
    assertThat(report.isUnknown()).as("so that the driver's earlier conditions stay").isTrue();
  }

  private Optional<VolumeHealthReport> hangUninterruptibly() {
    Uninterruptibles.awaitUninterruptibly(hang);
    return Optional.of(HEALTHY);
  }

  @Test
  void aSourceThatReturnsNullGetsAdvice() {
    mountReport = HEALTHY;
    assertThatThrownBy(() -> combinedWith(request -> null).get(REQUEST))
        .hasMessageContaining("returned null; return Optional.empty()");
  }

  @Test
  void aLostMountIsReportedWhileTheDriversCheckHangs() throws Exception {
    Duration brief = Duration.ofMillis(50);
    // The source stops waiting by itself, shortly before the timeout of the service.
    var withService = combinedWith(request -> hangUninterruptibly());
    assertLostAndIncomplete(callAsService(Runnable::run, withService, /* serviceTimeout= */ brief));

    // Without a service, the source stops waiting after faultWait. If it waited for its default
    // timeout of two minutes instead, the ten calls would exceed the @Timeout of this test.
    var withoutService = combinedWith(request -> hangUninterruptibly(), /* faultWait= */ brief);
    for (int i = 0; i < 10; i++) {
      assertLostAndIncomplete(withoutService.get(REQUEST).get());
    }
  }

  @Test
  void aMountThatIsLostAfterTheDriversCheckHungIsReportedWithoutAnotherThread() throws Exception {
    var calls = new AtomicInteger();
    Thread caller = Thread.currentThread();
    var source =
        combinedWith(request -> {
          calls.incrementAndGet();
          caller.interrupt(); // As the timeout of the RPC does.
          return hangUninterruptibly();
        });
    mountReport = HEALTHY;
    assertThatThrownBy(() -> source.get(REQUEST)).isInstanceOf(InterruptedException.class);

    mountReport = LOST;
    for (int i = 0; i < 100; i++) {
      assertLostAndIncomplete(source.get(REQUEST).get());
    }
    assertThat(calls).hasValue(1);
  }

  /** If a service calls the source, {@code faultWait} does not apply. */
  @Test
  void aSlowCheckOfTheDriverMayUseTheTimeoutOfTheService() throws Exception {
    var dataLoss = new VolumeHealthCondition(DATA_LOSS, "DiskFailed", "");
    var source =
        combinedWith(
            request -> {
              Thread.sleep(100);
              return Optional.of(VolumeHealthReport.of(dataLoss));
            },
            /* faultWait= */ Duration.ofNanos(1));

    assertThat(callAsService(Runnable::run, source, /* serviceTimeout= */ NEVER).faults())
        .as("the lost mount and the data loss")
        .hasSize(2)
        .contains(dataLoss);
  }

  @Test
  void aFaultOfTheMountWaitsForNineTenthsOfTheServicesTimeout() {
    var call = new CurrentCall(Duration.ofSeconds(10), System.nanoTime(), Runnable::run);

    Duration timeLeft = CombinedSource.timeLeft(call);

    Duration elapsed = Duration.ofNanos(System.nanoTime() - call.startNanos());
    assertThat(timeLeft).isBetween(Duration.ofSeconds(9).minus(elapsed), Duration.ofSeconds(9));
  }

  @Test
  void aVolumeThatTheDriverDoesNotFindIsNotFoundUnlessItsMountHasAFault() throws Exception {
    var empty = combinedWith(request -> Optional.empty());
    var throwing =
        combinedWith(request -> {
          throw Status.NOT_FOUND.asException();
        });
    for (CombinedSource source : List.of(empty, throwing)) {
      assertLostAndIncomplete(source.get(REQUEST).get());
    }

    mountReport = HEALTHY;
    assertThat(empty.get(REQUEST)).isEmpty();
    assertThatThrownBy(() -> throwing.get(REQUEST)).hasMessage("NOT_FOUND");
  }

  /** The report omits the message of the exception, because a message may contain a secret. */
  @Test
  void theReportNamesTheRootCause() throws Exception {
    var source =
        combinedWith(request -> {
          throw new ExecutionException(new IOException("secret"));
        });

    assertThat(source.get(REQUEST).toString())
        .contains("java.io.IOException")
        .doesNotContain("ExecutionException", "secret");
  }

  @Test
  void theDriversCheckKeepsTheContext() throws Exception {
    Context.Key<VolumeHealthReport> key = Context.key("report");
    var source = combinedWith(request -> Optional.ofNullable(key.get()));
    mountReport = HEALTHY;

    assertThat(Context.current().withValue(key, HEALTHY).call(() -> source.get(REQUEST)))
        .contains(HEALTHY);
  }

  /** With the real mount checks, on an ext4 that has had no errors so far. */
  @Nested
  @EnabledOnOs(OS.LINUX)
  class OfMountHealth {
    private MountHealth mounts;
    private Path errorCounter;
    private HealthRequest request;

    @BeforeEach
    void mountVolume(@TempDir Path folder) throws IOException {
      var node = new RecordedNode(folder);
      mounts = node.checks();
      errorCounter = node.addExt4Device();
      Path volume = node.mount("pod/volume", "253:3 / @ rw - ext4 a rw");
      request = new HealthRequest("id", volume.toString(), "", Map.of());
    }

    @Test
    void mountChecksAreCombinedWithTheDriversOwnCheck() throws Exception {
      assertThat(mounts.and(any -> Optional.empty()).get(request)).isEmpty();
      assertThat(mounts.and(any -> Optional.of(HEALTHY)).get(request)).contains(HEALTHY);
      assertThat(mounts.and(any -> Optional.of(VolumeHealthReport.UNKNOWN)).get(request))
          .contains(VolumeHealthReport.UNKNOWN);
      Files.writeString(errorCounter, "3\n");
      var own = VolumeHealthReport.of(VolumeHealthCondition.abnormal(""));
      assertThat(mounts.and(any -> Optional.of(own)).get(request).orElseThrow().faults())
          .extracting(VolumeHealthCondition::reason)
          .containsExactly("FilesystemErrors", "VolumeConditionAbnormal");
    }

    @Test
    void aFailedCheckOfTheDriverNeitherClearsNorHidesAFault() throws Exception {
      var throwing =
          mounts.and(any -> {
            throw new IOException("secret");
          });
      assertThatThrownBy(() -> throwing.get(request)).isInstanceOf(IOException.class);
      Files.writeString(errorCounter, "3\n");
      for (var source :
          List.of(throwing, mounts.and(any -> Optional.of(VolumeHealthReport.UNKNOWN)))) {
        VolumeHealthReport report = source.get(request).orElseThrow();
        assertThat(report.faults())
            .extracting(VolumeHealthCondition::reason)
            .containsExactly("FilesystemErrors");
        assertThat(report.isUnknown()).isTrue();
        assertThat(report.toString()).doesNotContain("secret");
      }
    }

    @ParameterizedTest
    @CsvSource({
      // publish, staging
      "'', ''",
      "/no/such/target, ''",
      "'', /no/such/staging"
    })
    void onlyTheDriversCheckCountsForAVolumeWithoutMounts(String publish, String staging)
        throws Exception {
      request = new HealthRequest("id", publish, staging, Map.of());
      assertThat(reasons(mounts.and(any -> Optional.of(HEALTHY)).get(request).orElseThrow()))
          .isEqualTo("Healthy");
    }
  }
}
