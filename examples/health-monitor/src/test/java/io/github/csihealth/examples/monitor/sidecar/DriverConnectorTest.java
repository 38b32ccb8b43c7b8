package io.github.csihealth.examples.monitor.sidecar;

import static io.github.csihealth.testkit.driver.CsiMethods.GET_PLUGIN_INFO;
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
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How the sidecar waits for its driver, and what it makes of the driver's capabilities. */
@Timeout(600)
class DriverConnectorTest {

  /** The controller capabilities by name. The bindings no longer have VOLUME_CONDITION. */
  private static final Map<String, Integer> CAPABILITIES =
      Map.of(
          "GET_VOLUME_HEALTH",
          RPC.Type.GET_VOLUME_HEALTH_VALUE,
          "LIST_VOLUME_HEALTH",
          RPC.Type.LIST_VOLUME_HEALTH_VALUE,
          "GET_VOLUME",
          RPC.Type.GET_VOLUME_VALUE,
          "LIST_VOLUMES",
          RPC.Type.LIST_VOLUMES_VALUE,
          "VOLUME_CONDITION",
          11);

  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);
  private static final Duration ONE_HOUR = Duration.ofHours(1);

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
        CompletableFuture.supplyAsync(() -> {
          try {
            return new DriverConnector(socket, SHORT_TIMEOUT).connectWhenReady(why -> reason = why);
          } catch (ExitException | InterruptedException e) {
            throw new AssertionError(e);
          }
        });
    awaitReason("no driver listens on " + fake.endpoint());
    fake.fail(PROBE, Status.UNAVAILABLE).fail(GET_PLUGIN_INFO, Status.UNAVAILABLE).restart();
    awaitReason("does not respond as a CSI driver (UNAVAILABLE)");
    fake.ready(false).recover(PROBE);
    awaitReason("it is not ready yet");
    fake.recover(GET_PLUGIN_INFO).ready(true);
    assertThat(driver.join().name()).isEqualTo(fake.name());
  }

  @Test
  void anInterruptEndsTheWait() {
    fake.stop();
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> new DriverConnector(socket, SHORT_TIMEOUT).connectWhenReady(why -> {}))
        .isInstanceOf(InterruptedException.class);
  }

  @Test
  void doesNotWaitForAServerThatIsNotADriver() {
    fake.fail(PROBE, Status.UNIMPLEMENTED).fail(GET_PLUGIN_INFO, Status.UNIMPLEMENTED);
    assertThatThrownBy(
            () -> new DriverConnector(socket, SHORT_TIMEOUT).connectWhenReady(why -> reason = why))
        .isInstanceOfSatisfying(
            ExitException.class, end -> assertThat(end.code).isEqualTo(Code.NOT_CSI));
  }

  @Test
  void aMalformedResponseIsReportedWithoutAStackTrace() {
    fake.fail(PROBE, DriverFault.garbage(0xff)).fail(GET_PLUGIN_INFO, DriverFault.garbage(0xff));
    assertThatThrownBy(
            () -> new DriverConnector(socket, SHORT_TIMEOUT).connectWhenReady(why -> reason = why))
        .isInstanceOf(ExitException.class)
        .hasMessageContaining("does not respond as a CSI driver (")
        .hasMessageNotContaining("Exception");
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "OK")
  void noErrorOfProbeKeepsAWorkingDriverFromBeingPolled(Status.Code code) throws Exception {
    fake.fail(PROBE, code.toStatus());
    assertThat(new DriverConnector(socket, ONE_HOUR).connect().name()).isEqualTo(fake.name());
  }

  @Test
  void aProbeThatHangsDoesNotEither() throws Exception {
    fake.fail(PROBE, DriverFault.hang());
    assertThat(new DriverConnector(socket, SHORT_TIMEOUT).connectWhenReady(why -> {}).name())
        .isEqualTo(fake.name());
  }

  /** A driver may report with this error that it is still starting. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void failedPreconditionMeansNotReadyIfTheDriverCannotBeUsed(boolean givesName) {
    fake.fail(PROBE, Status.FAILED_PRECONDITION);
    if (givesName) {
      fake.controllerCapabilities(); // None.
    } else {
      fake.fail(GET_PLUGIN_INFO, Status.INTERNAL);
    }
    assertThatThrownBy(() -> new DriverConnector(socket, ONE_HOUR, timingOutWithAProbe()).connect())
        .isInstanceOfSatisfying(
            ExitException.class, end -> assertThat(end.code).isEqualTo(Code.NOT_READY));
  }

  @Test
  void exitsIfTheDriverIsNotReady() {
    fake.ready(false);
    assertThatThrownBy(() -> new DriverConnector(socket, ONE_HOUR, timingOutWithAProbe()).connect())
        .hasMessageContainingAll(fake.endpoint().toString(), "3600000 ms", "--timeout")
        .isInstanceOfSatisfying(
            ExitException.class, end -> assertThat(end.code).isEqualTo(Code.NOT_READY));
  }

  @ParameterizedTest
  @CsvSource({
    // seconds per Probe, Probes within the hour
    "3599,                2",
    "3600,                1"
  })
  void theDriverIsProbedUntilTheTimeoutHasPassed(int secondsPerProbe, int probes) {
    fake.ready(false);
    Ticker ticker = advancingWithEachProbe(Duration.ofSeconds(secondsPerProbe));
    assertThatThrownBy(() -> new DriverConnector(socket, ONE_HOUR, ticker).connect())
        .hasMessageContaining("is not ready");
    assertThat(fake.calls(PROBE)).isEqualTo(probes);
  }

  /** Returns a ticker on which each Probe takes the whole timeout. */
  private Ticker timingOutWithAProbe() {
    return advancingWithEachProbe(ONE_HOUR);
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
    assertThatThrownBy(() -> new DriverConnector(socket, SHORT_TIMEOUT).connect())
        .hasMessageContainingAll("permission", path.toString(), "fsGroup");
  }

  @ParameterizedTest
  @CsvSource({
    // capabilities,                           is central, stores condition, warning
    "GET_VOLUME_HEALTH LIST_VOLUME_HEALTH,     false,      true,",
    "GET_VOLUME_HEALTH,                        false,      false,",
    "GET_VOLUME_HEALTH,                        false,      true,             --missing-volume-condition has no effect",
    "GET_VOLUME_HEALTH,                        true,       true,",
    "VOLUME_CONDITION LIST_VOLUMES GET_VOLUME, true,       true,",
    "VOLUME_CONDITION LIST_VOLUMES,            true,       false,            --central-controller and --missing-volume-condition have no effect",
    "VOLUME_CONDITION GET_VOLUME,              false,      true,             --central-controller and --missing-volume-condition have no effect",
    "VOLUME_CONDITION GET_VOLUME,              false,      false,"
  })
  void flagsThatCannotReportADeletedVolumeAreNamed(
      String offered, boolean isCentral, boolean storesCondition, String warning) throws Exception {
    offer(offered);

    var flags = new Sidecar.DeletedVolumes(isCentral, storesCondition);
    Driver driver = new DriverConnector(socket, ONE_HOUR).connect();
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
    offer("VOLUME_CONDITION");

    assertThatThrownBy(() -> new DriverConnector(socket, ONE_HOUR).connect())
        .hasMessageContaining("offers VOLUME_CONDITION, but neither LIST_VOLUMES nor GET_VOLUME")
        .isInstanceOfSatisfying(
            ExitException.class, end -> assertThat(end.code).isEqualTo(Code.NO_CAPABILITY));
  }

  /** Makes the driver offer these capabilities, whose names are separated by spaces. */
  private void offer(String names) {
    var capabilities = ControllerGetCapabilitiesResponse.newBuilder();
    for (String name : Splitter.on(' ').split(names)) {
      capabilities.addCapabilitiesBuilder().getRpcBuilder().setTypeValue(CAPABILITIES.get(name));
    }
    fake.answer(CsiMethods.CONTROLLER_GET_CAPABILITIES, request -> capabilities.build());
  }
}
