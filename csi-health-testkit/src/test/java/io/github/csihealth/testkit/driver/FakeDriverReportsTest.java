package io.github.csihealth.testkit.driver;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries;
import io.github.csihealth.testkit.support.TryTimeout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/** A fake driver with reports responds as a real {@link HealthService} with the same reports. */
@AddLifecycleHook(TryTimeout.class)
class FakeDriverReportsTest {
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", ""));

  /** Its reason and its message exceed the 128 bytes of CSI, and the message has a secret. */
  private static final VolumeHealthReport LONG_WITH_SECRET =
      VolumeHealthReport.of(
          new VolumeHealthCondition(
              DEGRADED, "R".repeat(200), HealthRpc.PASSWORD + " " + "\u20ac".repeat(99)));

  /** A change of health, or an RPC whose outcomes are compared. */
  record Step(String text, Consumer<DriverPairFixture> action) {
    @Override
    public String toString() {
      return text;
    }
  }

  @Property(tries = 60, shrinking = ShrinkingMode.OFF)
  void respondsAsAHealthServiceToAnySeries(@ForAll("series") List<Step> steps) throws IOException {
    try (var drivers = new DriverPairFixture()) {
      steps.forEach(step -> step.action().accept(drivers));
    }
  }

  @Provide
  Arbitrary<List<Step>> series() {
    Arbitrary<String> ids = Arbitraries.of("a", "b");
    Arbitrary<VolumeHealthReport> volumeChecks =
        Arbitraries.oneOf(
            HealthArbitraries.volumeReports(),
            HealthArbitraries.invalidVolumeReports(),
            Arbitraries.of(VolumeHealthReport.HEALTHY, SLOW, LONG_WITH_SECRET),
            Arbitraries.just(VolumeHealthReport.UNKNOWN));
    Arbitrary<VolumeHealthReport> volumeReports =
        Arbitraries.oneOf(volumeChecks, volumeChecks.map(FakeDriverReportsTest::withFailedCheck));
    Arbitrary<StorageHealthReport> storageChecks =
        Arbitraries.oneOf(
            HealthArbitraries.storageReports(),
            HealthArbitraries.invalidStorageReports(),
            Arbitraries.of(StorageHealthReport.HEALTHY, StorageHealthReport.UNKNOWN));
    Arbitrary<StorageHealthReport> storageReports =
        Arbitraries.oneOf(storageChecks, storageChecks.map(FakeDriverReportsTest::withFailedCheck));
    Arbitrary<Step> volumeChanges =
        Combinators.combine(ids, volumeReports)
            .as((id, report) -> new Step(id + " = " + report, both -> both.setHealth(id, report)));
    Arbitrary<Step> otherChanges =
        Arbitraries.oneOf(
            storageReports.map(
                report -> new Step("storage = " + report, both -> both.setStorageHealth(report))),
            ids.map(id -> new Step("healthy " + id, both -> both.clearHealth(id))),
            ids.map(id -> new Step("forget " + id, both -> both.forget(id))));
    Arbitrary<Step> calls =
        Combinators.combine(Arbitraries.of(HealthRpc.class), ids)
            .as((rpc, id) -> new Step(rpc + " " + id, both -> both.assertSameOutcome(rpc, id)));
    // Half of the steps are calls.
    return Arbitraries.oneOf(volumeChanges, otherChanges, calls, calls).list().ofSize(80);
  }

  @Example
  void everyRpcRepeatsAndForgetsConditionsAsAHealthServiceDoes() throws IOException {
    var pathLost =
        StorageHealthReport.of(
            new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "PathLost", ""));
    var busy =
        StorageHealthReport.of(
            new StorageHealthCondition(
                StorageHealthStatusType.STORAGE_DEGRADED, "Busy", "m".repeat(200)));
    // Each of these comes between a report of faults and a partly unknown report.
    List<Consumer<DriverPairFixture>> changes =
        List.of(
            both -> {},
            both ->
                both.setHealth("a", VolumeHealthReport.UNKNOWN)
                    .setStorageHealth(StorageHealthReport.UNKNOWN),
            both -> both.clearHealth("a").clearStorageHealth(),
            both -> both.forget("a"));
    for (HealthRpc rpc : HealthRpc.values()) {
      try (var both = new DriverPairFixture()) {
        for (Consumer<DriverPairFixture> change : changes) {
          both.setHealth("a", SLOW).setStorageHealth(pathLost).assertSameOutcome(rpc, "a");
          change.accept(both);
          both.assertSameOutcome(rpc, "a");
          both.setHealth("a", withFailedCheck(LONG_WITH_SECRET))
              .setStorageHealth(withFailedCheck(busy))
              .assertSameOutcome(rpc, "a");
        }
      }
    }
  }

  @Example
  void aCallForARecoveredVolumeForgetsWhatAHealthServiceForgets() throws IOException {
    for (HealthRpc rpc : HealthRpc.values()) {
      try (var both = new DriverPairFixture()) {
        both.setHealth("a", SLOW).assertSameOutcome(HealthRpc.GET, "a");
        both.assertSameOutcome(rpc, "a");
        both.setHealth("a", VolumeHealthReport.HEALTHY).assertSameOutcome(rpc, "a");
        both.setHealth("a", withFailedCheck(LONG_WITH_SECRET))
            .assertSameOutcome(HealthRpc.GET, "a");
      }
    }
  }

  @Example
  void reportsAndRawEntriesShareAListAndReplaceEachOther() {
    var invalid = FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "not valid", "m".repeat(200));
    try (var driver = FakeDriver.start().pageSize(1)) {
      driver.setHealth("a", invalid).setHealth("a", SLOW);
      driver.setHealth("b", SLOW).setHealth("b", invalid);
      driver.setHealth("c", invalid).setHealth("c", VolumeHealthReport.HEALTHY);

      assertThat(HealthRpc.listAllPages(driver.channel()))
          .containsExactly(HealthMapping.toMessage("a", SLOW), FakeDriver.health("b", invalid));
      assertThat(HealthRpc.listAllPages(driver.listHealthy(true).channel()))
          .hasSize(3)
          .endsWith(FakeDriver.health("c"));
    }
  }

  @Example
  void aListHasAllReportsEvenIfAHealthServiceNeedsSeveralPages() {
    // Each volume has the most conditions, with nearly the longest texts that CSI allows.
    var conditions = new ArrayList<VolumeHealthCondition>();
    for (int i = 0; i < 16; i++) {
      conditions.add(new VolumeHealthCondition(DEGRADED, "R".repeat(120) + i, "m".repeat(128)));
    }
    var large = VolumeHealthReport.of(conditions);
    int volumes = 600; // At about 4 KiB each, more than the 2 MiB at which a page ends.
    try (var driver = FakeDriver.start()) {
      for (int i = 0; i < volumes; i++) {
        driver.setHealth("vol-" + i, large);
      }
      assertThat(HealthRpc.listAllPages(driver.channel()).size()).isEqualTo(volumes);
    }
  }

  @Example
  void aNullReportIsRejected() {
    try (var driver = FakeDriver.start()) {
      assertThatNullPointerException()
          .isThrownBy(() -> driver.setHealth("a", (VolumeHealthReport) null));
      assertThatNullPointerException()
          .isThrownBy(() -> driver.setStorageHealth((StorageHealthReport) null));
    }
  }

  private static VolumeHealthReport withFailedCheck(VolumeHealthReport report) {
    return VolumeHealthReport.combine(List.of(report, VolumeHealthReport.UNKNOWN));
  }

  private static StorageHealthReport withFailedCheck(StorageHealthReport report) {
    return StorageHealthReport.combine(List.of(report, StorageHealthReport.UNKNOWN));
  }
}
