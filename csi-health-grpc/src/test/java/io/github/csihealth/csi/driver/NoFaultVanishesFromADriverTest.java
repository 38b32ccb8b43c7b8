package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import csi.v1.Csi;
import io.github.csihealth.csi.Faults;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.internal.mapping.PartialReports;
import io.github.csihealth.csi.internal.mapping.VolumeEntries;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;

/** Each fault in a driver's report is sent, or the driver's log names its loss. */
class NoFaultVanishesFromADriverTest {
  private static final String SEED = "1432";
  private static final String ID = "vol-1";

  private enum VolumeRpc {
    GET,
    LIST,
    NODE_GET
  }

  private volatile VolumeHealthReport volumeReport;
  private volatile StorageHealthReport storageReport;
  private Map<String, String> secrets;
  private DriverLog log;
  private DriverServer driver;

  /** Each try needs a new service, because a service limits the rate of its log. */
  @BeforeTry
  void start() {
    secrets = Map.of();
    log = new DriverLog();
    var service =
        HealthService.on(Runnable::run)
            .volumes(request -> Optional.of(volumeReport))
            .list(request -> Map.of(ID, volumeReport))
            .nodeVolumes(request -> Optional.of(volumeReport))
            .storage(request -> storageReport)
            .volumeConditions();
    driver =
        new DriverServer(
            service.addTo(new FakeLegacyController().bindService()), service.addTo(emptyNode()));
  }

  @AfterTry
  void stop() {
    driver.close();
    log.close();
  }

  @Provide
  Arbitrary<List<VolumeHealthCondition>> volume() {
    return Faults.ofVolume(/* maxSize= */ 30);
  }

  @Provide
  Arbitrary<List<StorageHealthCondition>> storage() {
    return Faults.ofStorage(/* maxSize= */ 16);
  }

  @Property(seed = SEED)
  void aVolumeLosesOnlyItsMildestFaultsAndLogsThat(
      @ForAll("volume") List<VolumeHealthCondition> faults, @ForAll VolumeRpc rpc) {
    volumeReport = VolumeHealthReport.of(faults);

    List<VolumeHealthCondition> sent = conditions(call(rpc));

    Faults.assertNoMilderStays(faults, sent);
    List<VolumeHealthCondition> lost = Faults.lost(faults, sent);
    Faults.requireLossesInSomeTries(lost);
    boolean logsALoss = !logged("only the worst 16 of " + faults.size()).isEmpty();
    assertThat(logsALoss).isEqualTo(!lost.isEmpty());
  }

  @Property(seed = SEED)
  void aVolumeLosesOnlyItsMildestFaultsWhileACheckFails(
      @ForAll("volume") List<VolumeHealthCondition> faults, @ForAll VolumeRpc rpc) {
    int half = faults.size() / 2;
    volumeReport = VolumeHealthReport.of(faults.subList(0, half));
    var unused = call(rpc); // The service repeats these faults while a check fails.
    // A partial report has faults, and says that another check has failed.
    volumeReport = PartialReports.ofVolume(faults.subList(half, faults.size()));

    List<VolumeHealthCondition> sent = conditions(call(rpc));

    Faults.assertNoMilderStays(faults, sent);
    Faults.requireLossesInSomeTries(Faults.lost(faults, sent));
  }

  @Property(seed = SEED)
  void theStorageLosesOnlyItsMildestAndNarrowestFaultsAndLogsThem(
      @ForAll("storage") List<StorageHealthCondition> faults, @ForAll boolean hasFailedCheck) {
    storageReport = StorageHealthReport.of(faults);
    if (hasFailedCheck) {
      int half = faults.size() / 2;
      storageReport = StorageHealthReport.of(faults.subList(0, half));
      var unused = callStorage(); // The service repeats these faults while a check fails.
      log.lines.clear();
      storageReport = PartialReports.ofStorage(faults.subList(half, faults.size()));
    }

    List<StorageHealthCondition> sent = HealthMapping.toReport(callStorage()).faults();

    Faults.assertNoMilderStays(faults, sent);
    Faults.assertNoNarrowerStays(faults, sent);
    List<StorageHealthCondition> lost = Faults.lost(faults, sent);
    Faults.requireLossesInSomeTries(lost);
    assertThat(faults)
        .filteredOn(fault -> logged("do not fit").contains(Faults.label(fault)))
        .isEqualTo(lost);
  }

  @Property(seed = SEED)
  void volumeFaultsThatRedactionMergesAreLogged(
      @ForAll("volume") List<VolumeHealthCondition> faults, @ForAll boolean isList) {
    VolumeRpc rpc = isList ? VolumeRpc.LIST : VolumeRpc.GET; // NodeGetVolumeHealth has no secrets.
    volumeReport = VolumeHealthReport.of(faults);
    secrets = Faults.SECRETS;

    assertMergesAreLogged(volumeReport.faults(), conditions(call(rpc)));
  }

  @Property(seed = SEED)
  void storageFaultsThatRedactionMergesAreLogged(
      @ForAll("storage") List<StorageHealthCondition> faults) {
    // Without modes, all of the conditions fit into the response.
    storageReport =
        StorageHealthReport.of(
            faults.stream()
                .map(fault ->
                    new StorageHealthCondition(fault.status(), fault.reason(), fault.message()))
                .toList());
    secrets = Faults.SECRETS;

    assertMergesAreLogged(storageReport.faults(), HealthMapping.toReport(callStorage()).faults());
  }

  private <C extends HealthCondition<C>> void assertMergesAreLogged(
      List<C> reported, List<C> sent) {
    List<C> lost = Faults.lost(reported, sent);
    Faults.requireLossesInSomeTries(lost);
    for (C fault : lost) {
      // A reason with a secret becomes "Redacted", so the fault has merged into a condition with
      // that reason and its own status. compareTo ignores the message.
      C redacted = fault.with("Redacted", /* message= */ "");
      assertThat(sent).anyMatch(condition -> condition.compareTo(redacted) == 0);
    }
    if (lost.isEmpty()) {
      assertThat(logged("are not sent")).isEmpty();
    } else {
      assertThat(logged("are not sent"))
          .contains(lost.size() + " of " + reported.size() + " conditions");
    }
    assertThat(sent.toString() + log.lines).doesNotContain(secrets.values());
  }

  /** The other properties thus hold for the responses of {@link HealthResponses} too. */
  @Property(seed = SEED)
  void healthResponsesSendsWhatTheServiceSends(
      @ForAll("volume") List<VolumeHealthCondition> faults,
      @ForAll("storage") List<StorageHealthCondition> storageFaults,
      @ForAll boolean hasSecrets) {
    volumeReport = VolumeHealthReport.of(faults);
    storageReport = StorageHealthReport.of(storageFaults);
    secrets = hasSecrets ? Faults.SECRETS : Map.of();

    assertThat(HealthResponses.volume(getRequest(), Optional.of(volumeReport)).getVolumeHealth())
        .isEqualTo(call(VolumeRpc.GET));
    assertThat(HealthResponses.list(listRequest(), Map.of(ID, volumeReport)).getEntries(0))
        .isEqualTo(call(VolumeRpc.LIST));
    assertThat(
            HealthResponses.nodeVolume(nodeRequest(), Optional.of(volumeReport)).getVolumeHealth())
        .isEqualTo(call(VolumeRpc.NODE_GET));
    assertThat(HealthResponses.storage(storageRequest(), storageReport)).isEqualTo(callStorage());
  }

  @Property(seed = SEED)
  void aLegacyConditionStartsWithTheWorstFaultAndLogsItsTruncation(
      @ForAll("volume") List<VolumeHealthCondition> faults) throws IOException {
    volumeReport = VolumeHealthReport.of(faults);

    var response =
        driver
            .controller()
            .controllerGetVolume(ControllerGetVolumeRequest.newBuilder().setVolumeId(ID).build());

    Csi.VolumeCondition sent =
        Csi.ControllerGetVolumeResponse.parseFrom(response.toByteString())
            .getStatus()
            .getVolumeCondition();
    assertThat(sent.getAbnormal()).isTrue();
    VolumeHealthCondition worst = volumeReport.faults().get(0);
    assertThat(sent.getMessage()).startsWith(Faults.label(worst));
    List<String> lost =
        faults.stream()
            .map(Faults::label)
            .filter(label -> !sent.getMessage().contains(label))
            .toList();
    Faults.requireLossesInSomeTries(lost);
    if (!lost.isEmpty()) {
      assertThat(logged("the message of the VolumeCondition")).contains("truncated");
    }
  }

  /** Returns the lines of the log that contain a text, joined. */
  private String logged(String text) {
    return String.join("\n", log.lines.stream().filter(line -> line.contains(text)).toList());
  }

  private static List<VolumeHealthCondition> conditions(VolumeHealth health) {
    return VolumeEntries.toReport(health).faults();
  }

  private VolumeHealth call(VolumeRpc rpc) {
    var controller = driver.controller();
    var node = driver.node();
    return switch (rpc) {
      case GET -> controller.controllerGetVolumeHealth(getRequest()).getVolumeHealth();
      case LIST ->
          Iterables.getOnlyElement(
              controller.controllerListVolumeHealth(listRequest()).getEntriesList(),
              VolumeHealth.getDefaultInstance()); // A list omits a healthy volume.
      case NODE_GET -> node.nodeGetVolumeHealth(nodeRequest()).getVolumeHealth();
    };
  }

  private NodeGetStorageHealthResponse callStorage() {
    return driver.node().nodeGetStorageHealth(storageRequest());
  }

  private ControllerGetVolumeHealthRequest getRequest() {
    return ControllerGetVolumeHealthRequest.newBuilder()
        .setVolumeId(ID)
        .putAllSecrets(secrets)
        .build();
  }

  private ControllerListVolumeHealthRequest listRequest() {
    return ControllerListVolumeHealthRequest.newBuilder().putAllSecrets(secrets).build();
  }

  private static NodeGetVolumeHealthRequest nodeRequest() {
    return NodeGetVolumeHealthRequest.newBuilder().setVolumeId(ID).build();
  }

  private NodeGetStorageHealthRequest storageRequest() {
    return NodeGetStorageHealthRequest.newBuilder().putAllSecrets(secrets).build();
  }
}
