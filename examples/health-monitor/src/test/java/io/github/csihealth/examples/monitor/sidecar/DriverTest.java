package io.github.csihealth.examples.monitor.sidecar;

import static io.github.csihealth.testkit.driver.CsiMethods.PROBE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.google.common.base.Splitter;
import com.google.common.base.Ticker;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A driver that is not there yet. */
@Timeout(600)
class DriverTest {

  private static final Duration SHORT = Duration.ofMillis(300);
  private static final Duration PATIENT = Duration.ofHours(1);

  @AutoClose private final FakeDriver fake = FakeDriver.start();
  @AutoClose private final UnixChannel socket = UnixChannel.dial(fake.endpoint());
  private volatile String reason = "";

  private void awaitReason(String part) {
    eventually("it waits because of: " + part, () -> reason.contains(part));
  }

  @Test
  void waitsIndefinitelyForAStartingDriver() {
    fake.stop();
    var driver =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return new DriverConnector(socket, SHORT).connectWhenReady(why -> reason = why);
              } catch (ExitException | InterruptedException e) {
                throw new AssertionError(e);
              }
            });
    awaitReason("no driver listens on " + fake.endpoint());
    fake.fail(PROBE, Status.UNAVAILABLE).restart();
    awaitReason("does not respond as a CSI driver (UNAVAILABLE)");
    fake.recover(PROBE).ready(false);
    awaitReason("it is not ready yet");
    fake.ready(true);
    assertThat(driver.join().name()).isEqualTo(fake.name());
  }

  @Test
  void anInterruptEndsTheWait() {
    fake.stop();
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> new DriverConnector(socket, SHORT).connectWhenReady(why -> {}))
        .isInstanceOf(InterruptedException.class);
  }

  @Test
  void doesNotWaitForAServerThatIsNotADriver() {
    fake.fail(PROBE, Status.UNIMPLEMENTED);
    assertThatThrownBy(
            () -> new DriverConnector(socket, SHORT).connectWhenReady(why -> reason = why))
        .isInstanceOfSatisfying(
            ExitException.class, end -> assertThat(end.code).isEqualTo(Code.NOT_CSI));
  }

  @Test
  void aMalformedResponseIsReportedWithoutAStackTrace() {
    fake.fail(PROBE, DriverFault.garbage(0xff));
    assertThatThrownBy(
            () -> new DriverConnector(socket, SHORT).connectWhenReady(why -> reason = why))
        .isInstanceOf(ExitException.class)
        .hasMessageContaining("does not respond as a CSI driver (")
        .hasMessageNotContaining("Exception");
  }

  /** The CSI specification has two ways to say it. */
  @Test
  void failedPreconditionMeansNotReady() throws Exception {
    assertThat(new DriverConnector(socket, SHORT).connectWhenReady(why -> {}).name())
        .isEqualTo(fake.name());
    fake.fail(PROBE, Status.FAILED_PRECONDITION);
    assertThatThrownBy(() -> new DriverConnector(socket, PATIENT, timingOutWithAProbe()).connect())
        .isInstanceOfSatisfying(
            ExitException.class, end -> assertThat(end.code).isEqualTo(Code.NOT_READY));
  }

  @Test
  void exitsIfTheDriverIsNotReady() {
    fake.ready(false);
    assertThatThrownBy(() -> new DriverConnector(socket, PATIENT, timingOutWithAProbe()).connect())
        .hasMessageContainingAll(fake.endpoint().toString(), "3600000 ms", "--timeout")
        .isInstanceOfSatisfying(
            ExitException.class, end -> assertThat(end.code).isEqualTo(Code.NOT_READY));
  }

  @ParameterizedTest
  @CsvSource({"3599, 2", "3600, 1"})
  void theDriverIsProbedUntilTheTimeoutHasPassed(int secondsPerProbe, int probes) {
    fake.ready(false);
    Ticker ticker = advancingWithEachProbe(Duration.ofSeconds(secondsPerProbe));
    assertThatThrownBy(() -> new DriverConnector(socket, Duration.ofHours(1), ticker).connect())
        .hasMessageContaining("is not ready");
    assertThat(fake.calls(PROBE)).isEqualTo(probes);
  }

  /** Returns a ticker on which each Probe takes the whole timeout. */
  private Ticker timingOutWithAProbe() {
    return advancingWithEachProbe(PATIENT);
  }

  private Ticker advancingWithEachProbe(Duration time) {
    return new Ticker() {
      @Override
      public long read() {
        return fake.calls(PROBE) * time.toNanos();
      }
    };
  }

  @Test
  @EnabledOnOs({OS.LINUX, OS.MAC})
  void aSocketWithoutPermissionIsReportedWithTheFix() throws Exception {
    Path path = Path.of(fake.endpoint().path());
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("---------"));
    assumeThat(Files.isWritable(path)).as("this user may do everything").isFalse();
    assertThatThrownBy(() -> new DriverConnector(socket, SHORT).connect())
        .hasMessageContainingAll("permission", path.toString(), "fsGroup");
  }

  /** The capabilities 3, 11 and 12 are LIST_VOLUMES, VOLUME_CONDITION and GET_VOLUME. */
  @ParameterizedTest
  @CsvSource({
    "get list, false, true,",
    "get,      false, false,",
    "get,      false, true,  --missing-volume-condition has no effect",
    "get,      true,  true,",
    "11 3 12,  true,  true,",
    "11 3,     true,  false, --central-controller and --missing-volume-condition have no effect",
    "11 12,    false, true,  --central-controller and --missing-volume-condition have no effect",
    "11 12,    false, false,"
  })
  void flagsThatCannotReportADeletedVolumeAreNamed(
      String offered, boolean isCentral, boolean storesCondition, String warning) throws Exception {
    var capabilities = ControllerGetCapabilitiesResponse.newBuilder();
    for (String name : Splitter.on(' ').split(offered)) {
      int number =
          switch (name) {
            case "get" -> RPC.Type.GET_VOLUME_HEALTH_VALUE;
            case "list" -> RPC.Type.LIST_VOLUME_HEALTH_VALUE;
            default -> Integer.parseInt(name);
          };
      capabilities.addCapabilitiesBuilder().getRpcBuilder().setTypeValue(number);
    }
    fake.answer(CsiMethods.CONTROLLER_GET_CAPABILITIES, request -> capabilities.build());

    var flags = new Sidecar.DeletedVolumes(isCentral, storesCondition);
    Driver driver = new DriverConnector(socket, PATIENT).connect();
    if (warning == null) {
      assertThat(driver.whyIneffective(flags)).isEmpty();
    } else {
      assertThat(driver.whyIneffective(flags).orElseThrow())
          .startsWith(warning)
          .contains("driver " + fake.name());
    }
  }

  @Test
  void aDriverWithOnlyVolumeConditionIsToldWhatItLacks() {
    int volumeCondition = 11;
    var capabilities = ControllerGetCapabilitiesResponse.newBuilder();
    capabilities.addCapabilitiesBuilder().getRpcBuilder().setTypeValue(volumeCondition);
    fake.answer(CsiMethods.CONTROLLER_GET_CAPABILITIES, request -> capabilities.build());

    assertThatThrownBy(() -> new DriverConnector(socket, PATIENT).connect())
        .hasMessageContaining("offers VOLUME_CONDITION, but neither LIST_VOLUMES nor GET_VOLUME")
        .isInstanceOfSatisfying(
            ExitException.class, end -> assertThat(end.code).isEqualTo(Code.NO_CAPABILITY));
  }
}
