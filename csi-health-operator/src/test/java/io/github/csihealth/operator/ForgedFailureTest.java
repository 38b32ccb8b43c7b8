package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.HEARTBEATS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.operator.ReplacementDecisionFixture.DATA;
import static io.github.csihealth.operator.ReplacementDecisionFixture.POLICY;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.Conditions;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A tenant who may edit a PVC cannot get its working volume replaced. The tenant stores an {@code
 * Inaccessible} of an hour ago in an annotation. One monitor runs throughout, and polls each
 * minute.
 */
class ForgedFailureTest {
  private static final VolumeHealthCondition FAULT =
      new VolumeHealthCondition(INACCESSIBLE, "Fault", "");

  /** What the driver says about the volume of data-db-0. */
  private enum Result {
    HEALTHY,
    OMITTED_FROM_THE_LIST,
    DEGRADED,
    DEGRADED_WITH_A_FAILED_CHECK,
    DATA_LOSS_WITH_A_FAILED_CHECK,
    UNKNOWN,
    FAILED_CALL,
    /** The control: the volume has really failed. */
    INACCESSIBLE
  }

  /** When the tenant forges the annotation. Except for the first, it does so in every round. */
  private enum Moment {
    BEFORE_THE_MONITOR_STARTS,
    BETWEEN_TWO_POLLS,
    DURING_A_POLL,
    AFTER_EACH_PATCH
  }

  /** The monitor's option {@code annotations}. */
  private enum Annotations {
    DEFAULT,
    ON,
    OFF
  }

  private record Setup(
      boolean hasFeatureGate, boolean mayPatchClaims, Annotations annotations, Moment moment) {
    static List<Setup> all() {
      var setups = new ArrayList<Setup>();
      for (Annotations annotations : Annotations.values()) {
        for (Moment moment : Moment.values()) {
          for (boolean hasFeatureGate : List.of(true, false)) {
            setups.add(new Setup(hasFeatureGate, /* mayPatchClaims= */ true, annotations, moment));
            setups.add(new Setup(hasFeatureGate, /* mayPatchClaims= */ false, annotations, moment));
          }
        }
      }
      return setups;
    }
  }

  private final Shop shop = newShop();
  private final ReplacementDecisionFixture fixture = new ReplacementDecisionFixture(shop);

  private static Shop newShop() {
    var shop = new Shop().withDatabase(STATEFUL_SET, /* replicas= */ 2, "data");
    shop.passSeconds(24 * 3600); // So that the forged time is after the PVC's creation.
    return shop;
  }

  private static void forge(Shop shop, Instant since) {
    ObjectNode claim = shop.get(CLAIMS, DATA).deepCopy();
    HealthAnnotation.of(
            new VolumeHealthStatus(List.of(FAULT), since), claim.at("/metadata/uid").asText())
        .forEach(claim.withObject("/metadata/annotations")::put);
    if (!claim.equals(shop.get(CLAIMS, DATA))) {
      shop.put(CLAIMS, claim);
    }
  }

  @ParameterizedTest
  @EnumSource(names = "INACCESSIBLE", mode = EnumSource.Mode.EXCLUDE)
  void aFaultThatTheMonitorDoesNotFindIsNeverSafe(Result result) {
    assertThat(Setup.all())
        .filteredOn(setup -> new Simulation(setup, result).isEverSafe())
        .isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void anAnnotatedFaultThatTheMonitorFindsIsSafe(Moment moment) {
    var setup =
        new Setup(/* hasFeatureGate= */ false, /* mayPatchClaims= */ true, Annotations.ON, moment);
    assertThat(new Simulation(setup, Result.INACCESSIBLE).isEverSafe()).isTrue();
  }

  @Test
  void noOptionWaivesTheHeartbeatForTheAnnotation() {
    shop.monitor.stop(); // The driver's monitor has no heartbeat.
    forge(shop, shop.now().minusSeconds(3600));
    fixture.usePolicy(POLICY.allowingMissingHeartbeat());
    fixture.pollAndExpect(Reason.NO_HEARTBEAT, "can forge", "none for it in storage");
  }

  @ParameterizedTest
  @CsvSource({"disk, UNPROVEN", "csi.vsphere.vmware.com, SAFE"})
  void vspheresAnnotationCountsOnlyForItsDriver(String driver, Reason reason) {
    shop.set(VOLUMES, shop.volumeOf(DATA), "/spec/csi", "{'driver': '%s'}", driver);
    shop.annotate(
        CLAIMS,
        DATA,
        "volumehealth.storage.kubernetes.io/health-timestamp",
        "Sun Mar  1 23:00:00 UTC 2026");
    shop.annotate(CLAIMS, DATA, "volumehealth.storage.kubernetes.io/health", "inaccessible");
    shop.passSeconds(300);
    assertThat(fixture.pollAndDecide(DATA, POLICY).isSafe()).isFalse();
    fixture.usePolicy(POLICY.allowingMissingHeartbeat());
    fixture.pollAndExpect(reason);
  }

  @Test
  void aHeartbeatDoesNotConfirmTheReportsOfCsiAddons() {
    shop.annotate(
        CLAIMS,
        DATA,
        "csiaddons.openshift.io/volumehealth.n",
        "{'state': 'unhealthy', 'since': '%s', 'lastChecked': '%s'}"
            .formatted(shop.now().minusSeconds(3600), shop.now()));
    var onDegraded = ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(DEGRADED));
    fixture.usePolicy(onDegraded);
    fixture.pollAndExpect(Reason.NO_HEARTBEAT, "csi-addons");
    fixture.usePolicy(onDegraded.allowingMissingHeartbeat());
    fixture.pollAndExpect(Reason.SAFE);
  }

  /**
   * A monitor, its API server and the tenant. The decision is checked after each of their steps.
   */
  private static final class Simulation {
    private final Shop shop = newShop();
    private final Instant forgedTime = shop.now().minusSeconds(3600);
    private final Setup setup;
    private final Result result;
    private final ClaimHealthController monitor;
    private boolean wasSafe;
    private boolean wasActionSafe;

    Simulation(Setup setup, Result result) {
      this.setup = setup;
      this.result = result;
      var builder =
          ClaimHealthController.builder(Shop.DRIVER)
              .eventHistory(false)
              .log((_, _) -> {})
              .heartbeat("storage", Duration.ofMinutes(1));
      if (setup.annotations != Annotations.DEFAULT) {
        builder.annotations(setup.annotations == Annotations.ON);
      }
      monitor = builder.build();
    }

    boolean isEverSafe() {
      forgeIfItIs(Moment.BEFORE_THE_MONITOR_STARTS);
      shop.all(VOLUMES).forEach(volume -> monitor.observe(PersistentVolume.fromTree(volume)));
      for (int minute = 0; minute < 15; minute++) {
        poll();
        run(/* seconds= */ 10);
        forgeIfItIs(Moment.BETWEEN_TWO_POLLS);
        forgeIfItIs(Moment.AFTER_EACH_PATCH); // The first forgery follows no patch.
        run(/* seconds= */ 50);
      }
      assertThat(wasActionSafe).as("mayActOnClaim agrees in %s", setup).isEqualTo(wasSafe);
      return wasSafe;
    }

    private void forgeIfItIs(Moment moment) {
      if (setup.moment == moment) {
        forge(shop, forgedTime);
        check();
      }
    }

    private void check() {
      wasSafe |=
          shop.check(DATA, POLICY).isSafe()
              || shop.check(DATA, POLICY.allowingMissingHeartbeat()).isSafe();
      if (result != Result.DATA_LOSS_WITH_A_FAILED_CHECK) { // That volume really is unusable.
        wasActionSafe |=
            shop.view().checkClaim("shop", DATA, Duration.ofMinutes(5), shop.now()).isSafe();
      }
    }

    private void watchClaims() {
      shop.all(CLAIMS).forEach(claim -> monitor.observe(Claim.fromTree(claim)));
    }

    private String handleOf(String claim) {
      return shop.get(CLAIMS, claim).at("/metadata/uid").asText();
    }

    private void poll() {
      watchClaims();
      String handle = handleOf(DATA);
      var reports = new HashMap<>(Map.of(handleOf("data-db-1"), VolumeHealthReport.HEALTHY));
      switch (result) {
        case HEALTHY -> reports.put(handle, VolumeHealthReport.HEALTHY);
        case DEGRADED -> reports.put(handle, Conditions.reportOf(DEGRADED));
        case DEGRADED_WITH_A_FAILED_CHECK ->
            reports.put(handle, Conditions.withFailedCheck(Conditions.reportOf(DEGRADED)));
        case DATA_LOSS_WITH_A_FAILED_CHECK ->
            reports.put(
                handle,
                Conditions.withFailedCheck(Conditions.reportOf(VolumeHealthStatusType.DATA_LOSS)));
        case UNKNOWN -> reports.put(handle, Conditions.reportOf(VolumeHealthStatusType.UNKNOWN));
        case INACCESSIBLE -> reports.put(handle, VolumeHealthReport.of(FAULT));
        case OMITTED_FROM_THE_LIST, FAILED_CALL -> {}
      }
      monitor.report(reports, shop.now());
      forgeIfItIs(Moment.DURING_A_POLL);
      watchClaims();
      monitor.confirm(
          each -> result != Result.FAILED_CALL || !each.equals(handle),
          /* pollStart= */ shop.now(),
          shop.now());
    }

    private void run(int seconds) {
      for (int passed = 0; passed < seconds; passed += 10) {
        watchClaims();
        monitor.sendDue(this::respond, shop::now);
        check();
        shop.passSeconds(10);
      }
    }

    private ApiAnswer respond(ControllerRequest request) {
      if (request.path().contains("/leases")) {
        if (!request.method().equals("GET")) {
          shop.put(HEARTBEATS, (ObjectNode) Response.parse(request.body()));
          check();
        }
        return shop.heartbeat() == null ? FakeShopApiServer.status(404) : ok(shop.heartbeat());
      }
      if (!request.path().contains(DATA) || request.path().contains("/events")) {
        return FakeShopApiServer.status(201);
      }
      return request.method().equals("GET") ? ok(shop.get(CLAIMS, DATA)) : patchClaim(request);
    }

    private ApiAnswer patchClaim(ControllerRequest request) {
      if (!request.path().contains("/status") && !setup.mayPatchClaims) {
        return FakeShopApiServer.status(403);
      }
      ObjectNode claim = shop.get(CLAIMS, DATA).deepCopy();
      merge(Response.parse(request.body()), claim);
      if (!setup.hasFeatureGate) {
        claim.withObject("/status").remove("healthStatus");
      }
      ApiAnswer response =
          ok(claim.equals(shop.get(CLAIMS, DATA)) ? claim : shop.put(CLAIMS, claim));
      forgeIfItIs(Moment.AFTER_EACH_PATCH);
      return response;
    }

    /** Applies a JSON merge patch. */
    private static void merge(JsonNode patch, ObjectNode target) {
      for (Map.Entry<String, JsonNode> field : patch.properties()) {
        if (field.getValue().isNull()) {
          target.remove(field.getKey());
        } else if (field.getValue().isObject()) {
          merge(field.getValue(), target.withObject("/" + field.getKey()));
        } else {
          target.set(field.getKey(), field.getValue());
        }
      }
    }

    private static ApiAnswer ok(JsonNode object) {
      return new ApiAnswer(200, Map.of(), object.toString());
    }
  }
}
