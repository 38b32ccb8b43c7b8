package io.github.csihealth.examples.monitor.controller;

import static io.github.csihealth.examples.monitor.Eventually.eventually;
import static io.github.csihealth.examples.monitor.controller.MonitorRig.CLAIMS;
import static io.github.csihealth.examples.monitor.controller.MonitorRig.SLOW;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.examples.monitor.controller.KnownHealth.News;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ClaimWrite;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(300)
class MonitorTest {

  private static final int CLAIMS_TO_WRITE = 12;

  /** An observer that does nothing but fail. */
  private static final class Failing implements Monitor.Observer {

    private final AtomicInteger calls = new AtomicInteger();

    @Override
    public void changed(Claim claim, News news) {
      throw new IllegalStateException("observation " + calls.incrementAndGet());
    }

    @Override
    public void written(Claim claim, ClaimWrite write, boolean isKept) {
      throw new IllegalStateException("observation " + calls.incrementAndGet());
    }

    @Override
    public void invalid(Claim claim, VolumeHealthReport report) {
      throw new IllegalStateException("observation " + calls.incrementAndGet());
    }
  }

  private MonitorRig rig;

  @BeforeEach
  void open() throws Exception {
    rig = new MonitorRig();
  }

  @AfterEach
  void close() throws Exception {
    rig.close();
  }

  /** Takes the right to write away after each number of writes. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 5, 11})
  void noWriteBeginsAfterTheLeaseWasLost(int before) {
    for (int i = 0; i < CLAIMS_TO_WRITE; i++) {
      rig.claim("claim-" + i, SLOW);
    }
    var asked = new AtomicInteger();
    rig.start("", () -> asked.incrementAndGet() <= before, new Failing());
    eventually("all claims were tried", () -> asked.get() >= CLAIMS_TO_WRITE);
    rig.awaitPolls(3);
    assertThat(rig.writes()).isEqualTo(before);
  }

  @Test
  void anObserverThatFailsStopsNothing() {
    rig.claim("data", SLOW);
    var observer = new Failing();
    rig.start("", () -> true, observer);
    rig.awaitHealth("data", "Degraded/DiskSlow");
    rig.fake.setHealth("data", FakeDriver.entry(99, "NewThing", ""), SLOW);
    eventually("both were observed", () -> observer.calls.get() >= 2);
    rig.fake.healthy("data");
    rig.awaitHealth("data");
    assertThat(rig.hasEnded()).isFalse();
  }

  @Test
  void onlyTheSelectedClaimsAndTheirVolumesAreMonitored() {
    rig.fake.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    rig.claim("chosen", SLOW);
    rig.claim("other", SLOW);
    String claim = rig.server.get(CLAIMS, "shop", "chosen").orElseThrow();
    rig.server.delete(CLAIMS, "shop", "chosen");
    rig.server.create(
        claim.replace("\"name\":\"chosen\"", "\"name\":\"chosen\",\"labels\":{\"health\":\"on\"}"));
    rig.start("health=on", () -> true, new Failing());
    rig.awaitHealth("chosen", "Degraded/DiskSlow");
    int calls = rig.fake.calls(GET_VOLUME_HEALTH);
    eventually("more polls", () -> rig.fake.calls(GET_VOLUME_HEALTH) > calls + 2);
    assertThat(rig.conditions("other")).isEmpty();
    assertThat(rig.fake.requests(GET_VOLUME_HEALTH))
        .allMatch(request -> request.getVolumeId().equals("chosen"));
  }

  @Test
  void aDriverThatIsReplacedEndsTheMonitor() {
    rig.start();
    rig.awaitPolls(1);
    rig.fake.named("other.csihealth.example");
    assertThat(rig.end())
        .isInstanceOfSatisfying(
            ExitException.class,
            e -> assertThat(e.code).isEqualTo(ExitException.Code.OTHER_DRIVER));
  }

  @Test
  void aBurstOfChangesToOneClaimIsWrittenOnce() {
    rig.claim("data", SLOW);
    rig.start();
    rig.awaitHealth("data", "Degraded/DiskSlow");
    for (int i = 0; i < 20; i++) {
      rig.server.patchStatus(
          CLAIMS, "shop", "data", "{\"status\":{\"capacity\":{\"storage\":\"" + i + "Gi\"}}}");
    }
    rig.awaitPolls(3);
    assertThat(rig.writes()).isEqualTo(1);
  }
}
