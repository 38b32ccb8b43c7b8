package io.github.csihealth.csi;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.github.csihealth.csi.internal.mapping.EntryFields;
import io.github.csihealth.csi.internal.mapping.Markers;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Each fault in a driver's response is in the report, or the report's problems name its loss. */
class NoFaultVanishesFromAPollTest {
  private static final String SEED = "1432";
  private static final String ID = "vol-1";

  /** The number of a status that a later version of CSI might add. */
  private static final int NEW_STATUS = 9;

  private static final List<Integer> LIST_AND_GET =
      List.of(ScriptedDriver.LIST, ScriptedDriver.GET);

  private enum Route {
    MAPPING,
    GET,
    LIST,
    LIST_OF_TWO_PAGES,
    NODE
  }

  /** What a response has besides its faults, and whether the poller has secrets. */
  private record Extras(boolean hasNewStatus, boolean hasFailedCheck, boolean hasSecrets) {
    Map<String, String> secrets() {
      return hasSecrets ? Faults.SECRETS : Map.of();
    }
  }

  @Provide
  Arbitrary<List<VolumeHealthCondition>> volume() {
    return Faults.ofVolume(30);
  }

  @Provide
  Arbitrary<List<StorageHealthCondition>> storage() {
    return Faults.ofStorage(12);
  }

  @Provide
  Arbitrary<Extras> extras() {
    var flags = Arbitraries.of(false, true);
    return Combinators.combine(flags, flags, flags).as(Extras::new);
  }

  @Property(seed = SEED, tries = 200)
  void volumes(
      @ForAll("volume") List<VolumeHealthCondition> faults,
      @ForAll("extras") Extras extras,
      @ForAll Route route)
      throws IOException {
    var health = VolumeHealth.newBuilder().setVolumeId(ID);
    for (VolumeHealthCondition fault : faults) {
      int status = EntryFields.toErrorType(fault.status()).getNumber();
      health.addHealthStatuses(ScriptedDriver.entry(status, fault.reason(), fault.message()));
    }
    if (extras.hasNewStatus()) {
      health.addHealthStatuses(ScriptedDriver.entry(NEW_STATUS, "New", ""));
    }
    if (extras.hasFailedCheck()) {
      health.addHealthStatuses(Markers.CHECK_FAILED);
    }

    assertKeptOrNamed(faults, extras, poll(route, health.build(), extras.secrets()));
  }

  @Property(seed = SEED)
  void storageBackends(
      @ForAll("storage") List<StorageHealthCondition> faults,
      @ForAll("extras") Extras extras,
      @ForAll boolean isPolled)
      throws IOException {
    var response = NodeGetStorageHealthResponse.newBuilder();
    for (StorageHealthCondition fault : faults) {
      response.mergeFrom(HealthMapping.toMessage(StorageHealthReport.of(fault)));
    }
    if (extras.hasNewStatus()) {
      response.addBackendHealthBuilder().setStatusValue(NEW_STATUS).setReason("New");
    }
    if (extras.hasFailedCheck()) {
      response.addBackendHealth(Markers.STORAGE_CHECK_FAILED);
    }

    StorageHealthReport report =
        isPolled
            ? pollNode(ScriptedDriver.health(ID), response.build(), extras.secrets())
                .storage()
                .orElseThrow()
            : HealthMapping.toReport(response.build());

    assertKeptOrNamed(faults, extras, report);
  }

  @Property(seed = SEED)
  void theLegacyVolumeCondition(@ForAll String text, @ForAll boolean lists) {
    try (var driver = new ScriptedDriver()) {
      var volume = ScriptedDriver.volume(ID, "Offline" + text);
      driver.capabilities =
          List.of(
              ScriptedDriver.OLD_CONDITION,
              lists ? ScriptedDriver.OLD_LIST : ScriptedDriver.OLD_GET);
      driver.lists(ScriptedDriver.oldPage("", volume));
      driver.answers.put(ID, ScriptedDriver.oldAnswer(volume));

      var report = HealthPoller.on(driver.channel).poll(List.of(ID), List.of()).get(ID);

      assertThat(report.conditions()).singleElement().asString().contains("Offline");
    }
  }

  private static <C extends HealthCondition<C>> void assertKeptOrNamed(
      List<C> faults, Extras extras, HealthReport<C> report) {
    Faults.assertNoMilderStays(faults, report.conditions());
    List<C> lost = Faults.lost(faults, report.conditions());
    Faults.requireSomeLosses(lost);
    assertThat(report.problems().toString().contains("only the worst 16"))
        .isEqualTo(!lost.isEmpty());
    boolean hasNoRoomForMoreProblems = report.problems().size() == 20;
    if (extras.hasNewStatus() && !hasNoRoomForMoreProblems) {
      assertThat(report.problems()).contains("unknown status or mode, not written: 9/New");
    }
    assertThat(report.isUnknown()).as("keeps stored faults").isEqualTo(extras.hasFailedCheck());
  }

  private static VolumeHealthReport poll(
      Route route, VolumeHealth health, Map<String, String> secrets) throws IOException {
    return switch (route) {
      case MAPPING -> HealthMapping.toReport(health);
      case GET -> pollController(List.of(ScriptedDriver.GET), List.of(health), secrets);
      case LIST -> pollController(LIST_AND_GET, List.of(health), secrets);
      case LIST_OF_TWO_PAGES -> pollController(LIST_AND_GET, split(health), secrets);
      case NODE ->
          Iterables.getOnlyElement(
              pollNode(health, NodeGetStorageHealthResponse.getDefaultInstance(), secrets)
                  .volumes()
                  .values());
    };
  }

  /** Returns two parts of a message, of which the second has a fault and all of the extras. */
  private static List<VolumeHealth> split(VolumeHealth health) {
    var entries = health.getHealthStatusesList();
    int cut = entries.size() / 4;
    var empty = ScriptedDriver.health(ID);
    return List.of(
        empty.toBuilder().addAllHealthStatuses(entries.subList(0, cut)).build(),
        empty.toBuilder().addAllHealthStatuses(entries.subList(cut, entries.size())).build());
  }

  private static VolumeHealthReport pollController(
      List<Integer> capabilities, List<VolumeHealth> parts, Map<String, String> secrets) {
    try (var driver = new ScriptedDriver()) {
      driver.capabilities = capabilities;
      driver.answers.put(ID, parts.get(0));
      for (int page = 1; page <= parts.size(); page++) {
        String nextToken = page < parts.size() ? "after-" + page : "";
        driver.pages.add(ScriptedDriver.page(nextToken, parts.get(page - 1)));
      }
      return HealthPoller.on(driver.channel)
          .withSecrets(volume -> secrets)
          .withListSecrets(() -> secrets)
          .poll(List.of(ID), List.of())
          .get(ID);
    }
  }

  private static NodeHealthPoller.Result pollNode(
      VolumeHealth health, NodeGetStorageHealthResponse storage, Map<String, String> secrets)
      throws IOException {
    String name = InProcessServerBuilder.generateName();
    Server server =
        InProcessServerBuilder.forName(name)
            .directExecutor()
            .addService(new NodePlugin(health, storage))
            .build()
            .start();
    ManagedChannel channel = InProcessChannelBuilder.forName(name).directExecutor().build();
    try {
      return NodeHealthPoller.on(channel)
          .withSecrets(() -> secrets)
          .poll(List.of(new NodeHealthPoller.Volume(ID, "/publish", "")));
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }

  private static final class NodePlugin extends NodeGrpc.NodeImplBase {
    private final VolumeHealth health;
    private final NodeGetStorageHealthResponse storage;

    NodePlugin(VolumeHealth health, NodeGetStorageHealthResponse storage) {
      this.health = health;
      this.storage = storage;
    }

    @Override
    public void nodeGetCapabilities(
        NodeGetCapabilitiesRequest request, StreamObserver<NodeGetCapabilitiesResponse> observer) {
      var response = NodeGetCapabilitiesResponse.newBuilder();
      response
          .addCapabilitiesBuilder()
          .getRpcBuilder()
          .setType(NodeServiceCapability.RPC.Type.GET_VOLUME_HEALTH);
      response
          .addCapabilitiesBuilder()
          .getRpcBuilder()
          .setType(NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH);
      ScriptedDriver.answer(response.build(), observer);
    }

    @Override
    public void nodeGetVolumeHealth(
        NodeGetVolumeHealthRequest request, StreamObserver<NodeGetVolumeHealthResponse> observer) {
      ScriptedDriver.answer(
          NodeGetVolumeHealthResponse.newBuilder().setVolumeHealth(health).build(), observer);
    }

    @Override
    public void nodeGetStorageHealth(
        NodeGetStorageHealthRequest request,
        StreamObserver<NodeGetStorageHealthResponse> observer) {
      ScriptedDriver.answer(storage, observer);
    }
  }
}
