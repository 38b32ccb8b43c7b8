package io.github.csihealth.testkit.conformance;

import static com.google.common.base.Preconditions.checkState;
import static io.github.csihealth.testkit.conformance.BackendFixture.RPCS;
import static io.github.csihealth.testkit.conformance.BackendFixture.VOLUMES;
import static io.github.csihealth.testkit.conformance.Rules.CATCHES_UP;
import static io.github.csihealth.testkit.conformance.Rules.SURVIVES_AN_OUTAGE;
import static io.github.csihealth.testkit.conformance.Verdict.FAIL;
import static io.github.csihealth.testkit.conformance.Verdict.PASS;
import static io.github.csihealth.testkit.conformance.Verdicts.assertVerdict;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.driver.FakeDriver.health;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.conformance.BackendFixture.Source;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * What a driver may report during a backend outage, and what an injector must be able to do then.
 */
@Timeout(600)
class OutageRulesTest {

  private static final HealthView GET = new CurrentView(HealthCall.GET);
  private static final HealthView LIST = new CurrentView(HealthCall.LIST);
  private static final HealthView NODE = new CurrentView(HealthCall.NODE);

  @AutoClose private final BackendFixture fixture = new BackendFixture();

  @Test
  void aColdCacheIsNotHealthyDuringAnOutage() {
    for (HealthView rpc : RPCS.stream().filter(HealthView::isPerVolume).toList()) {
      Rule rule = Rules.of(rpc, SURVIVES_AN_OUTAGE);
      assertVerdict(fixture.suiteThatCreatesVolumes(rpc, healthyIfNotCached()).check(rule), FAIL);
      assertVerdict(
          fixture.suiteThatCreatesVolumes(rpc, failingIfNotIn(new HashMap<>())).check(rule), PASS);
      Source followingAlerts = FakeBackend::hasAlert; // It needs neither backend calls nor a cache.
      assertVerdict(fixture.suiteThatCreatesVolumes(rpc, followingAlerts).check(rule), PASS);

      // The driver may know an existing volume's health from before the rule.
      var allHealthy = new HashMap<>(Maps.toMap(VOLUMES, id -> /* hasFault= */ false));
      assertVerdict(fixture.check(rpc, SURVIVES_AN_OUTAGE, failingIfNotIn(allHealthy)), PASS);
    }
  }

  private static Source healthyIfNotCached() {
    var hasFaultById = new HashMap<String, Boolean>();
    return (backend, id) ->
        backend.isDisconnected()
            ? hasFaultById.getOrDefault(id, false)
            : backend.readInto(hasFaultById, id);
  }

  /** In an outage it uses this cache. For other volumes it reads the backend, which throws. */
  private static Source failingIfNotIn(Map<String, Boolean> hasFaultById) {
    return (backend, id) ->
        backend.isDisconnected() && hasFaultById.containsKey(id)
            ? hasFaultById.get(id)
            : backend.readInto(hasFaultById, id);
  }

  @Test
  void anInjectorNeedNotWorkDuringAnOutage() {
    for (HealthView rpc : RPCS) {
      for (FakeBackend backend : limitedInjectors()) {
        RuleResult result =
            fixture.suite(rpc, backend, FakeBackend::read).check(Rules.of(rpc, CATCHES_UP));
        assertVerdict(result, Verdict.NOT_ENABLED);
        assertThat(result.detail()).contains("during a backend outage");
        assertThat(backend.faultyVolumes()).isEmpty();
        assertThat(backend.isDisconnected()).isFalse();
      }
    }
  }

  /**
   * During an outage, the first cannot make a fault, the second makes it but throws, and the third
   * cannot repair one.
   */
  private static List<FakeBackend> limitedInjectors() {
    return List.of(
        new FakeBackend() {
          @Override
          public void degradeVolume(String volumeId) {
            checkState(!isDisconnected(), "unreachable");
            super.degradeVolume(volumeId);
          }

          @Override
          public void recoverVolume(String volumeId) {
            checkState(faultyVolumes().contains(volumeId), "nothing to repair");
            super.recoverVolume(volumeId);
          }
        },
        new FakeBackend() {
          @Override
          public void degradeVolume(String volumeId) {
            super.degradeVolume(volumeId);
            checkState(!isDisconnected(), "timed out waiting for the driver");
          }
        },
        new FakeBackend() {
          @Override
          public void recoverVolume(String volumeId) {
            checkState(!isDisconnected(), "unreachable");
            super.recoverVolume(volumeId);
          }
        });
  }

  @Test
  void aListMayNotEndEarlyIfTheOutageBeginsBetweenPages() {

    var endsEarly =
        Lie.about(
            CsiMethods.LIST_VOLUME_HEALTH,
            (request, good) -> {
              try {
                return good.apply(request);
              } catch (StatusRuntimeException e) {
                if (request.getStartingToken().isEmpty()) {
                  throw e;
                }
                return FakeDriver.page("");
              }
            });
    RuleResult result = fixture.check(LIST, SURVIVES_AN_OUTAGE, FakeBackend::read, endsEarly);
    assertVerdict(result, FAIL);
    assertThat(result.detail()).contains("volume b has a fault, but looks healthy: the list omits");
  }

  @Test
  void aListMayLoseNoneOfItsVolumes() {

    for (String lost : VOLUMES) {
      Source hidingOneFaultInOutage =
          (backend, id) ->
              backend.faultyVolumes().contains(id)
                  && !(backend.isDisconnected() && id.equals(lost));
      assertVerdict(fixture.check(LIST, SURVIVES_AN_OUTAGE, hidingOneFaultInOutage), FAIL);
    }
    // The rule uses a third volume only if there is one.
    var twoVolumes =
        fixture.suite(LIST, new FakeBackend(), FakeBackend::read).volumes(List.of("a", "b"));
    assertVerdict(twoVolumes.check(Rules.of(LIST, SURVIVES_AN_OUTAGE)), PASS);
  }

  @Test
  void unknownStatusesAloneAreHonestOnlyForTheController() {
    // In the outage, both RPCs respond with this health instead of failing.
    VolumeHealth unknown =
        health("a", entry(VolumeHealthErrorType.UNKNOWN_VOLUME_HEALTH_TYPE, "HealthUnknown", ""));
    var get =
        Lie.insteadOf(
            Status.Code.UNAVAILABLE,
            CsiMethods.GET_VOLUME_HEALTH,
            request ->
                ControllerGetVolumeHealthResponse.newBuilder().setVolumeHealth(unknown).build());
    var node =
        Lie.insteadOf(
            Status.Code.UNAVAILABLE,
            CsiMethods.NODE_GET_VOLUME_HEALTH,
            request -> NodeGetVolumeHealthResponse.newBuilder().setVolumeHealth(unknown).build());

    assertVerdict(fixture.check(GET, SURVIVES_AN_OUTAGE, FakeBackend::read, get), PASS);
    assertVerdict(fixture.check(NODE, SURVIVES_AN_OUTAGE, FakeBackend::read, node), FAIL);
  }

  @ParameterizedTest
  @CsvSource({
    // a volume's fault, its report in the outage, that of a healthy volume, verdict, detail
    "DATA_LOSS/Lost, DEGRADED/ApiDown, UNKNOWN/HealthUnknown, FAIL, loses a condition",
    "DEGRADED/Slow, DEGRADED/ApiDown, UNKNOWN/HealthUnknown, FAIL, loses a condition",
    "DATA_LOSS/Lost, UNKNOWN/HealthUnknown, UNKNOWN/HealthUnknown, FAIL, loses a condition",
    "DATA_LOSS/Lost, DATA_LOSS/Lost, DATA_LOSS/Lost, WARN, gains a DataLoss",
    "DATA_LOSS/Lost, DATA_LOSS/Lost, DEGRADED/ApiDown, PASS, ''",
    "DEGRADED/Slow, INACCESSIBLE/ArrayDown, INACCESSIBLE/ArrayDown, PASS, ''"
  })
  void anOutageNeitherEndsAFaultNorLosesData(
      String fault, String faultyInOutage, String healthyInOutage, Verdict verdict, String detail) {
    var backend = new FakeBackend();
    var list =
        Lie.about(
            CsiMethods.LIST_VOLUME_HEALTH,
            (request, good) -> {
              var page = FakeDriver.page("").toBuilder();
              for (String id : VOLUMES) {
                if (backend.faultyVolumes().contains(id)) {
                  page.addEntries(
                      withCondition(id, backend.isDisconnected() ? faultyInOutage : fault));
                } else if (backend.isDisconnected()) {
                  page.addEntries(withCondition(id, healthyInOutage));
                }
              }
              return page.build();
            });

    RuleResult result =
        fixture
            .suite(LIST, backend, FakeBackend::read, list)
            .check(Rules.of(LIST, SURVIVES_AN_OUTAGE));

    assertVerdict(result, verdict);
    assertThat(result.detail()).contains(detail);
  }

  private static VolumeHealth withCondition(String volumeId, String statusAndReason) {
    String[] parts = statusAndReason.split("/", 2);
    var status =
        parts[0].equals("UNKNOWN")
            ? VolumeHealthErrorType.UNKNOWN_VOLUME_HEALTH_TYPE
            : VolumeHealthErrorType.valueOf(parts[0]);
    return health(volumeId, entry(status, parts[1], ""));
  }
}
