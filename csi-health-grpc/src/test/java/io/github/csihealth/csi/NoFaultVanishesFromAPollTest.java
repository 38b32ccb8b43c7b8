package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.FUTURE_STATUS;
import static io.github.csihealth.csi.CsiMessages.entry;
import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastLegacyPage;
import static io.github.csihealth.csi.CsiMessages.legacyAbnormal;
import static io.github.csihealth.csi.CsiMessages.legacyResponse;
import static io.github.csihealth.csi.CsiMessages.page;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_CONDITION;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_LIST;
import static io.github.csihealth.csi.FakeControllerPlugin.LIST;
import static io.github.csihealth.csi.FakeNodePlugin.nodeResponse;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.github.csihealth.csi.driver.DriverServer;
import io.github.csihealth.csi.internal.mapping.EntryFields;
import io.github.csihealth.csi.internal.mapping.Markers;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.ArrayList;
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

  /** The way in which a response becomes a report. */
  private enum Route {
    MAPPING,
    CONTROLLER_GET,
    LIST_OF_ONE_PAGE,
    LIST_OF_TWO_PAGES,
    NODE
  }

  /** What a response has besides its faults, and whether the poller has secrets. */
  private record Extras(boolean hasFutureStatus, boolean hasFailedCheck, boolean hasSecrets) {
    Map<String, String> secrets() {
      return hasSecrets ? Faults.SECRETS : Map.of();
    }
  }

  @Provide
  Arbitrary<List<VolumeHealthCondition>> volume() {
    return Faults.ofVolume(/* maxSize= */ 30);
  }

  /** Twelve faults can exceed a report's 16 entries, because a fault may take one per mode. */
  @Provide
  Arbitrary<List<StorageHealthCondition>> storage() {
    return Faults.ofStorage(/* maxSize= */ 12);
  }

  @Provide
  Arbitrary<Extras> extras() {
    var flags = Arbitraries.of(false, true);
    return Combinators.combine(flags, flags, flags).as(Extras::new);
  }

  @Property(seed = SEED, tries = 200)
  void eachFaultOfAVolumeIsKeptOrNamed(
      @ForAll("volume") List<VolumeHealthCondition> faults,
      @ForAll("extras") Extras extras,
      @ForAll Route route) {
    var health = VolumeHealth.newBuilder().setVolumeId(ID);
    for (VolumeHealthCondition fault : faults) {
      int status = EntryFields.toErrorType(fault.status()).getNumber();
      health.addHealthStatuses(entry(status, fault.reason(), fault.message()));
    }
    if (extras.hasFutureStatus()) {
      health.addHealthStatuses(entry(FUTURE_STATUS, "New", ""));
    }
    if (extras.hasFailedCheck()) {
      health.addHealthStatuses(Markers.CHECK_FAILED);
    }

    assertKeptOrNamed(faults, extras, poll(route, health.build(), extras.secrets()));
  }

  @Property(seed = SEED)
  void eachFaultOfTheStorageIsKeptOrNamed(
      @ForAll("storage") List<StorageHealthCondition> faults,
      @ForAll("extras") Extras extras,
      @ForAll boolean isPolled) {
    var response = NodeGetStorageHealthResponse.newBuilder();
    for (StorageHealthCondition fault : faults) {
      response.mergeFrom(HealthMapping.toMessage(StorageHealthReport.of(fault)));
    }
    if (extras.hasFutureStatus()) {
      response.addBackendHealthBuilder().setStatusValue(FUTURE_STATUS).setReason("New");
    }
    if (extras.hasFailedCheck()) {
      response.addBackendHealth(Markers.STORAGE_CHECK_FAILED);
    }

    StorageHealthReport report =
        isPolled
            ? pollNode(healthy(ID), response.build(), extras.secrets()).storage().orElseThrow()
            : HealthMapping.toReport(response.build());

    assertKeptOrNamed(faults, extras, report);
  }

  @Property(seed = SEED)
  void aLegacyConditionIsKeptWhateverItsMessage(@ForAll String text, @ForAll boolean isListed) {
    try (var driver = new FakeControllerPlugin()) {
      var volume = legacyAbnormal(ID, "Offline" + text);
      driver.offer(LEGACY_CONDITION, isListed ? LEGACY_LIST : LEGACY_GET);
      driver.scriptPages(lastLegacyPage(volume));
      driver.scriptGet(ID, legacyResponse(volume));

      var report =
          HealthPoller.on(driver.channel).poll(List.of(ID), /* unhealthy= */ List.of()).get(ID);

      assertThat(report.faults()).singleElement().asString().contains("Offline");
    }
  }

  /**
   * Asserts that a report loses only its mildest faults, and names that loss among its problems. It
   * must also name a future status, and be unknown exactly if a check has failed.
   */
  private static <C extends HealthCondition<C>> void assertKeptOrNamed(
      List<C> faults, Extras extras, HealthReport<C> report) {
    Faults.assertNoMilderStays(faults, report.faults());
    List<C> lost = Faults.lost(faults, report.faults());
    Faults.requireLossesInSomeTries(lost);
    boolean namesALoss = report.problems().toString().contains("only the worst 16");
    assertThat(namesALoss).isEqualTo(!lost.isEmpty());
    int maxProblems = 20; // The limit of HealthReport.
    boolean hasNoRoomForMoreProblems = report.problems().size() == maxProblems;
    if (extras.hasFutureStatus() && !hasNoRoomForMoreProblems) {
      assertThat(report.problems())
          .contains("unknown status or mode, not written: " + FUTURE_STATUS + "/New");
    }
    assertThat(report.isUnknown())
        .as("unknown, so that stored faults are kept")
        .isEqualTo(extras.hasFailedCheck());
  }

  private static VolumeHealthReport poll(
      Route route, VolumeHealth health, Map<String, String> secrets) {
    return switch (route) {
      case MAPPING -> HealthMapping.toReport(health);
      case CONTROLLER_GET -> pollController(List.of(health), secrets, GET);
      case LIST_OF_ONE_PAGE -> pollController(List.of(health), secrets, LIST, GET);
      case LIST_OF_TWO_PAGES -> pollController(split(health), secrets, LIST, GET);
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
    // Cuts after the first quarter, so that the second part keeps the extras (at most two, at the
    // end) and at least one fault.
    int cut = entries.size() / 4;
    var empty = healthy(ID);
    return List.of(
        empty.toBuilder().addAllHealthStatuses(entries.subList(0, cut)).build(),
        empty.toBuilder().addAllHealthStatuses(entries.subList(cut, entries.size())).build());
  }

  /** Polls a driver that lists each part on its own page, and whose call returns the first. */
  private static VolumeHealthReport pollController(
      List<VolumeHealth> parts, Map<String, String> secrets, int... capabilities) {
    try (var driver = new FakeControllerPlugin()) {
      driver.offer(capabilities);
      driver.scriptGet(ID, parts.get(0));
      var pages = new ArrayList<Object>();
      for (int page = 1; page <= parts.size(); page++) {
        String nextToken = page < parts.size() ? "after-" + page : "";
        pages.add(page(nextToken, parts.get(page - 1)));
      }
      driver.scriptPages(pages.toArray());
      return HealthPoller.on(driver.channel)
          .withSecrets(volume -> secrets)
          .withListSecrets(() -> secrets)
          .poll(List.of(ID), /* unhealthy= */ List.of())
          .get(ID);
    }
  }

  private static NodeHealthPoller.Result pollNode(
      VolumeHealth health, NodeGetStorageHealthResponse storage, Map<String, String> secrets) {
    try (var driver =
        DriverServer.onCallingThread(new FakeNodePlugin(nodeResponse(health), storage))) {
      return NodeHealthPoller.on(driver.channel)
          .withSecrets(() -> secrets)
          .poll(List.of(new NodeHealthPoller.Volume(ID, "/publish", /* stagingPath= */ "")));
    }
  }
}
