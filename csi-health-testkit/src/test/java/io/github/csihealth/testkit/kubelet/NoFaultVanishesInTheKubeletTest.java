package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.testkit.TracedFaults.assertNamed;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.LoggedWarnings;
import io.github.csihealth.testkit.TracedFaults;
import io.github.csihealth.testkit.TracedFaults.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.kubelet.FakeKubelet.Problem;
import io.github.csihealth.testkit.support.TryTimeout;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AfterProperty;

/**
 * Each fault of a driver is stored, or the poll names its loss. The node has a second driver, whose
 * kubelet polls before and after.
 */
@AddLifecycleHook(TryTimeout.class)
class NoFaultVanishesInTheKubeletTest {
  private static final String CSI_NODE =
      """
      {"kind": "CSINode", "metadata": {"name": "node-a"}, "spec": {"drivers": [
        {"name": "disks", "nodeID": "a"}, {"name": "shares", "nodeID": "a"}]}}
      """;

  private final FakeDriver disks = FakeDriver.start().named("disks").healthy("disk-1");
  private final FakeDriver shares = FakeDriver.start().named("shares").healthy("share-1");

  @AfterProperty
  void stop() {
    disks.close();
    shares.close();
  }

  @Property(tries = 50, seed = "1")
  void eachVolumeFaultIsStoredOrNamed(
      @ForAll KubernetesVersion version, @ForAll("volumeEntries") List<VolumeHealthEntry> sent) {
    disks.setHealth("disk-1", sent.toArray(VolumeHealthEntry[]::new));
    try (var server = InMemoryApiServer.start(version)) {
      List<Problem> problems = pollBothDrivers(server);
      var stored = server.pod("shop", "web").volumeHealthOf("data").conditions();
      assertLossesAreNamed(TracedFaults.lostOfVolume(sent, stored), problems, "disk-1");
    }
  }

  @Property(tries = 50, seed = "1")
  void eachStorageFaultIsStoredOrNamed(
      @ForAll KubernetesVersion version,
      @ForAll("storageEntries") List<StorageBackendHealth> sent) {
    disks.setStorageHealth(sent.toArray(StorageBackendHealth[]::new));
    try (var server = InMemoryApiServer.start(version)) {
      List<Problem> problems = pollBothDrivers(server);
      var stored = server.csiNode("node-a").storageHealthOf("disks").conditions();
      // A problem with the storage names no volume.
      assertLossesAreNamed(TracedFaults.lostOfStorage(sent, stored), problems, /* volumeId= */ "");
    }
  }

  /** Returns the problems of the disks' kubelet, and asserts that nothing else is amiss. */
  private List<Problem> pollBothDrivers(InMemoryApiServer server) {
    server.create(CSI_NODE);
    server.boundClaim("shop", "data", "disks", "disk-1");
    server.boundClaim("shop", "files", "shares", "share-1");
    server.runPod("shop", "web", "node-a", "data", "files");
    var sharesKubelet = FakeKubelet.of("node-a", shares.channel(), server);
    var problems = new ArrayList<Problem>();
    List<String> warnings =
        LoggedWarnings.during(() -> {
          assertThat(sharesKubelet.poll()).isEmpty();
          problems.addAll(FakeKubelet.of("node-a", disks.channel(), server).poll());
          assertThat(sharesKubelet.poll()).isEmpty();
        });
    assertThat(warnings).isEmpty();
    return problems;
  }

  private static void assertLossesAreNamed(
      List<Fault> losses, List<Problem> problems, String volumeId) {
    List<String> notes =
        problems.stream()
            .filter(problem -> problem.volumeId().equals(volumeId))
            .map(Problem::text)
            .toList();
    if (notes.stream().anyMatch(NoFaultVanishesInTheKubeletTest::namesLossOfWholeResponse)) {
      return;
    }
    for (Fault lost : losses) {
      if (notes.contains("only the first 16 conditions are kept: send the worst first")) {
        // As a real kubelet does, this one keeps the first conditions instead of the worst.
        assertThat(lost.indexInResponse()).isGreaterThanOrEqualTo(16);
      } else {
        assertNamed(notes, lost.reason() + " is dropped");
      }
    }
  }

  private static boolean namesLossOfWholeResponse(String note) {
    return note.contains("the API server answered 422")
        // In full: "a response with 17 storage conditions is dropped: send 16 at most".
        || note.contains("storage conditions is dropped")
        || note.contains("the whole response is dropped");
  }

  @Provide
  Arbitrary<List<VolumeHealthEntry>> volumeEntries() {
    return TracedFaults.volumeEntries();
  }

  @Provide
  Arbitrary<List<StorageBackendHealth>> storageEntries() {
    return TracedFaults.storageEntries();
  }
}
