package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED_VALUE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE_VALUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.support.TryTimeout;
import java.util.List;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AfterContainer;

/**
 * Whatever a driver reports, and in whatever order, a poll stores all of it or returns a problem.
 */
@Tag("slow")
@AddLifecycleHook(TryTimeout.class)
class DroppedConditionsTest {
  private static final int UNDEFINED_STATUS = 9;
  private static final String INVALID_REASON = "path-lost";
  private static final String TOO_LONG_MESSAGE = "m".repeat(1025);

  private static final FakeDriver DRIVER = FakeDriver.start();
  private static final List<InMemoryApiServer> SERVERS =
      Stream.of(KubernetesVersion.values()).map(InMemoryApiServer::start).toList();

  static {
    SERVERS.forEach(server -> server.boundClaim("shop", "data", DRIVER.name(), "vol-1"));
  }

  @AfterContainer
  static void stop() {
    DRIVER.close();
    SERVERS.forEach(InMemoryApiServer::close);
  }

  @Property(tries = 100) // Each try polls over a socket.
  void eachConditionIsStoredOrItsLossIsExplained(
      @ForAll("histories") List<List<VolumeHealthEntry>> history) {
    SERVERS.forEach(server -> assertPollsWithoutProblemsStoreAll(history, server));
  }

  private static void assertPollsWithoutProblemsStoreAll(
      List<List<VolumeHealthEntry>> history, InMemoryApiServer server) {
    server.clearRequests();
    server.delete("pods", "shop", "web");
    server.runPod("shop", "web", "node-a", "data");
    var kubelet = FakeKubelet.of("node-a", DRIVER.channel(), server);
    for (List<VolumeHealthEntry> reported : history) {
      DRIVER.setHealth("vol-1", reported.toArray(VolumeHealthEntry[]::new));
      if (kubelet.poll().isEmpty()) {
        assertThat(
                server
                    .pod("shop", "web")
                    .volumeHealth()
                    .getOrDefault("data", VolumeHealthStatus.ABSENT)
                    .conditions())
            .containsExactlyInAnyOrderElementsOf(
                reported.stream().map(DroppedConditionsTest::condition).toList());
      }
    }
  }

  private static VolumeHealthCondition condition(VolumeHealthEntry entry) {
    return new VolumeHealthCondition(
        entry.getStatusValue() == DEGRADED_VALUE
            ? VolumeHealthStatusType.DEGRADED
            : VolumeHealthStatusType.INACCESSIBLE,
        entry.getReason(),
        entry.getMessage());
  }

  @Provide
  Arbitrary<List<List<VolumeHealthEntry>>> histories() {
    return Combinators.combine(
            Arbitraries.of(DEGRADED_VALUE, INACCESSIBLE_VALUE, UNDEFINED_STATUS),
            Arbitraries.of("Slow", "Full", INVALID_REASON),
            Arbitraries.of("", "first", "second", TOO_LONG_MESSAGE))
        .as(FakeDriver::entry)
        .list()
        .ofMaxSize(3)
        .list()
        .ofMinSize(1)
        .ofMaxSize(5);
  }
}
