package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.ArrayFixture.SLOW;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A backend that looks empty proves no deletion, but one that has other volumes does. */
class DeletionProofTest {
  private static final String DELETED = "VolumeNotFound";

  @AutoClose private final ArrayFixture array = new ArrayFixture();

  private void serve(int volumes) {
    array.create(volumes);
    array.serve(array.serviceWithRecords());
    array.list();
  }

  @Test
  void ifAllVolumesVanishTheirHealthIsUnknown() {
    serve(40);
    array.get("v0001");
    array.disks.clear();

    assertThat(array.get("v0000")).isEqualTo("UNAVAILABLE");
    for (int i = 0; i < 3; i++) {
      array.advance(Duration.ofMinutes(5));
      assertThat(array.list().values()).hasSize(40).containsOnly("HealthUnknown");
    }
    array.create(40);
    assertThat(array.listNext().values()).containsOnly("");
  }

  @Test
  void theVolumesOfAnotherAccountProveNothing() {
    serve(2);
    array.disks.clear();
    array.disks.put("foreign", HEALTHY);
    assertThat(array.get("foreign")).isEmpty();

    assertThat(array.listNext().values()).containsExactly("HealthUnknown", "HealthUnknown");
  }

  @Test
  void anOutageThatBeginsDuringAScanProvesNothing() {
    serve(40);
    array.disks.clear();
    array.inventory = () -> Map.of("v0000", HEALTHY);

    assertThat(array.listNext().values()).hasSize(39).containsOnly("HealthUnknown");
  }

  @Test
  void anOutageThatEndsAfterTheFirstLookupProvesNothing() {
    serve(2);
    array.disks.clear();
    array.duringLookup =
        request -> {
          if (request.volumeId().equals("v0001")) {
            array.create(2);
          }
        };

    assertThat(array.get("v0000")).isEmpty();
  }

  @Test
  void twoOutagesDoNotAddUpToAProofEvenIfTheSampleHasFailed() {
    serve(2);
    array.disks.clear();
    array.failLookups(Status.UNAVAILABLE, "v0001"::equals);
    assertThat(array.get("v0000")).isEqualTo("UNAVAILABLE");

    array.duringLookup = request -> {};
    array.create(2);
    array.get("v0001");
    array.disks.clear();

    assertThat(array.get("v0000")).isEqualTo("UNAVAILABLE");
  }

  @Test
  void aProofEndsWhenAScanFindsTheVolume() {
    serve(2);
    array.disks.remove("v0000");
    assertThat(array.get("v0000")).isEqualTo(DELETED);

    array.disks.clear();
    array.inventory = () -> Map.of("v0000", HEALTHY, "v0001", HEALTHY);

    assertThat(array.listNext()).containsEntry("v0000", DELETED + " LastKnownHealth HealthUnknown");
  }

  @Test
  void aProofEndsWhenALookupFindsTheVolume() {
    serve(2);
    array.disks.remove("v0000");
    assertThat(array.get("v0000")).isEqualTo(DELETED);
    array.create("v0000");
    array.get("v0000");

    array.disks.clear();

    assertThat(array.get("v0000")).isEqualTo("UNAVAILABLE");
  }

  @Test
  void aProofDoesNotPassToANewVolumeWithTheSameId() {
    serve(2);
    array.disks.remove("v0000");
    assertThat(array.get("v0000")).isEqualTo(DELETED);
    array.created.remove("v0000");
    array.listNext();

    array.create("v0000");
    array.disks.clear();

    assertThat(array.get("v0000")).isEqualTo("UNAVAILABLE");
  }

  @Test
  void aVolumeWhoseLookupsBeginToFailBlocksOnlyOneSample() {
    array.create(90);
    array.serve(array.serviceWithRecords());
    array.get("v0089");
    array.failLookups(Status.INTERNAL, "v0089"::equals);
    array.disks.remove("v0000");

    assertThat(array.get("v0000")).isEqualTo("UNAVAILABLE");
    assertThat(array.get("v0000")).isEqualTo(DELETED);
  }

  @Test
  void aForeignVolumeThatIsFoundMeanwhileProvesNothing() {
    array.create(2);
    array.disks.clear();
    array.disks.put("foreign", HEALTHY);
    array.serve(array.serviceWithRecords());
    array.duringLookup =
        request -> {
          if (request.volumeId().equals("v0001")) {
            array.get("foreign");
            throw Status.INTERNAL.asRuntimeException();
          }
        };

    assertThat(array.get("v0000")).isEqualTo("UNAVAILABLE");
  }

  @Test
  void aMissThatJoinsARunningSampleGetsAnother() throws Exception {
    array.create(3);
    array.disks.keySet().retainAll(List.of("v0002"));
    var service = array.serviceWithRecords().addTo(DriverServer.emptyController());
    array.driver = DriverServer.onCallingThread(() -> service);
    array.get("v0002");
    var joiner = new ArrayList<Future<ControllerGetVolumeHealthResponse>>();
    array.duringLookup =
        request -> {
          if (request.volumeId().equals("v0002") && joiner.isEmpty()) {
            joiner.add(
                ControllerGrpc.newFutureStub(array.driver.channel)
                    .controllerGetVolumeHealth(
                        ControllerGetVolumeHealthRequest.newBuilder()
                            .setVolumeId("v0001")
                            .build()));
          }
        };

    assertThat(array.get("v0000")).isEqualTo(DELETED);
    assertThat(joiner.getFirst().get().toString()).contains(DELETED);
  }

  @Test
  void allLookupsOfAProofRunInTheContextOfTheRpc() {
    Context.Key<String> trace = Context.key("trace");
    var traces = new CopyOnWriteArrayList<String>();
    array.create(2);
    array.disks.remove("v0000");
    var tasks = new LinkedBlockingQueue<Runnable>();
    array.runner = tasks::add;
    array.duringLookup = request -> traces.add(trace.get());
    var interceptor =
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            Context traced = Context.current().withValue(trace, "42");
            return Contexts.interceptCall(traced, call, headers, next);
          }
        };
    var service = array.serviceWithRecords().addTo(DriverServer.emptyController());
    array.driver =
        DriverServer.onCallingThread(() -> ServerInterceptors.intercept(service, interceptor));

    var _ =
        ControllerGrpc.newFutureStub(array.driver.channel)
            .controllerGetVolumeHealth(
                ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("v0000").build());
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }

    assertThat(traces).containsExactly("42", "42", "42");
  }

  @Test
  void aProofEndsWhenTheBackendLooksEmpty() {
    serve(3);
    array.disks.remove("v0000");
    assertThat(array.get("v0000")).isEqualTo(DELETED);

    array.disks.clear();
    array.get("v0001");

    assertThat(array.get("v0000")).isEqualTo("UNAVAILABLE");
  }

  @Test
  void anEmptyBackendGetsOneSampleInTenSeconds() {
    serve(40);
    array.get("v0039");
    array.disks.clear();
    array.lookups.clear();
    array.get("v0000");
    assertThat(array.lookups).hasSize(1 + 4);

    array.advance(Duration.ofSeconds(10).minusNanos(1));
    array.get("v0000");
    assertThat(array.lookups).hasSize(5 + 1);
    array.advance(Duration.ofNanos(1));
    array.get("v0000");
    assertThat(array.lookups).hasSize(6 + 1 + 3);
  }

  @Test
  void aDeletionIsReportedAsSoonAsAScanEndsAnOutage() {
    serve(2);
    array.disks.clear();
    array.listNext();

    array.create("v0001");

    assertThat(array.listNext()).containsEntry("v0000", DELETED);
  }

  @Test
  void theOnlyVolumeIsReportedAsDeleted() {
    serve(1);
    array.disks.clear();

    assertThat(array.get("v0000")).isEqualTo(DELETED);
    assertThat(array.listNext()).isEqualTo(Map.of("v0000", DELETED));
  }

  @Test
  void aDeletedPoolIsReportedBesideOneVolumeThatWorksBadly() {
    array.create(50);
    array.disks.clear();
    array.create("working");
    array.disks.put("working", SLOW);
    array.serve(array.serviceWithRecords());

    assertThat(array.list().values()).hasSize(51).filteredOn(DELETED::equals).hasSize(50);
  }

  @Test
  void aDeletedPoolIsReportedWithoutAnyList() {
    array.create(100);
    array.disks.keySet().removeIf(id -> id.compareTo("v0060") < 0);
    array.serve(array.serviceWithRecords());

    assertThat(array.get("v0000")).isEqualTo(DELETED);
  }

  @Test
  void aProvenDeletionCostsOneLookup() {
    serve(2);
    array.disks.remove("v0000");
    array.listNext();
    array.lookups.clear();

    assertThat(array.listNext()).containsEntry("v0000", DELETED);
    assertThat(array.lookups).containsExactly("v0000");
  }

  @Test
  void aDeletionIsReportedIfEachVolumeHasItsOwnSecret() {
    array.create("a", "b");
    array.disks.remove("a");
    array.serve(
        array
            .serviceWithRecords()
            .volumes(request ->
                Optional.ofNullable(array.disks.get(request.volumeId()))
                    .filter(_ -> request.secrets().containsKey(request.volumeId()))));

    assertThatThrownBy(() -> getWithOwnSecret("a")).hasMessageStartingWith("UNAVAILABLE");
    assertThat(getWithOwnSecret("b").getHealthStatusesList()).isEmpty();
    assertThat(getWithOwnSecret("a").getHealthStatuses(0).getReason()).isEqualTo(DELETED);
  }

  private VolumeHealth getWithOwnSecret(String id) {
    var request = ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(id);
    request.putSecrets(id, "s3cret-of-" + id);
    return array.driver.controller().controllerGetVolumeHealth(request.build()).getVolumeHealth();
  }

  @Test
  void theLegacyRpcProvesADeletionToo() {
    array.created.add("vol-1");
    array.create("working");
    var health = array.serviceWithRecords().volumeConditions();
    array.serve(health.addTo(new FakeLegacyController().bindService()));

    var response =
        array
            .driver
            .controller()
            .controllerGetVolume(ControllerGetVolumeRequest.getDefaultInstance());

    assertThat(response.toString()).contains(DELETED);
  }
}
