package io.github.csihealth.documentation;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.kubelet.FakeKubelet;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs the drivers that users copy through the first two stories of KEP-1432, with a monitor and a
 * kubelet that have their default settings.
 */
@Timeout(600)
class KepStoriesTest {

  enum Example {
    JAVADOC,
    FIRST_OF_THE_GUIDE,
    FOUR_SOURCES_OF_THE_GUIDE,
    EXAMPLE_DRIVER,
    TEMPLATE;

    CopiedDriver start(Path folder) throws Exception {
      return switch (this) {
        case JAVADOC -> SnippetDriver.ofJavadoc(folder);
        case FIRST_OF_THE_GUIDE -> new DriverOnFolders.FolderHealth(folder);
        case FOUR_SOURCES_OF_THE_GUIDE -> SnippetDriver.ofGuide(folder);
        case EXAMPLE_DRIVER -> new DriverOnFolders.ExampleDriver(folder);
        case TEMPLATE -> new TemplateDriver(folder);
      };
    }
  }

  @TempDir Path folder;

  @ParameterizedTest
  @EnumSource
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "It moves files that a driver is reading")
  void aDeletedVolumeIsInaccessibleUntilItIsRestored(Example example) throws Exception {
    var calls = new HealthCalls();
    try (var server = InMemoryApiServer.start();
        var driver = example.start(folder);
        var socket = UnixChannel.dial(driver.endpoint);
        var client =
            new KubernetesClientBuilder()
                .withConfig(Config.fromKubeconfig(server.kubeconfig()))
                .build()) {
      String name = driverName(socket.channel());
      server.boundClaim("shop", "data", name, driver.volumeId());
      server.boundClaim("shop", "other", name, driver.otherVolumeId());
      HealthMonitor monitor =
          HealthMonitor.builder(Fabric8.api(client), name)
              .source(CsiSource.of(ClientInterceptors.intercept(socket.channel(), calls)))
              .interval(Duration.ofMillis(10))
              .start();
      try (monitor) {
        calls.awaitSeveralPolls();
        assertThat(server.claim("shop", "data")).isHealthy();

        driver.deleteVolume();
        eventually("the PVC is unhealthy", () -> !isHealthy(server.claim("shop", "data")));
        assertThat(server.claim("shop", "data")).hasCondition(INACCESSIBLE, "VolumeNotFound");

        driver.disconnectBackend();
        calls.awaitSeveralPolls();
        assertThat(server.claim("shop", "data")).hasCondition(INACCESSIBLE, "VolumeNotFound");
        assertThat(server.claim("shop", "other")).isHealthy();

        driver.reconnectBackend();
        driver.restoreVolume();
        eventually("the PVC recovers", () -> isHealthy(server.claim("shop", "data")));
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"JAVADOC", "FOUR_SOURCES_OF_THE_GUIDE", "EXAMPLE_DRIVER"})
  void aBackendIsUnreachableOnTheCsiNodeUntilItIsBack(Example example) throws Exception {
    try (var server = InMemoryApiServer.start();
        var driver = example.start(folder);
        var socket = UnixChannel.dial(driver.endpoint)) {
      String name = driverName(socket.channel());
      server.boundClaim("shop", "data", name, driver.volumeId());
      server.runPod("shop", "web", "node-a", "data");
      FakeKubelet kubelet = FakeKubelet.of("node-a", socket.channel(), server);
      kubelet.poll();
      assertThat(storageStatuses(server, name)).isEmpty();

      driver.disconnectBackend();
      kubelet.poll();
      assertThat(storageStatuses(server, name)).containsExactly(STORAGE_UNREACHABLE);

      driver.breakStorageCheck();
      assertThat(kubelet.poll()).anyMatch(problem -> problem.text().contains("INTERNAL"));
      assertThat(storageStatuses(server, name)).containsExactly(STORAGE_UNREACHABLE);

      driver.reconnectBackend();
      kubelet.poll();
      assertThat(storageStatuses(server, name)).isEmpty();
    }
  }

  private static String driverName(Channel driver) {
    return IdentityGrpc.newBlockingStub(driver)
        .getPluginInfo(GetPluginInfoRequest.getDefaultInstance())
        .getName();
  }

  private static boolean isHealthy(Claim claim) {
    return claim.health().isHealthy();
  }

  private static List<StorageHealthStatusType> storageStatuses(
      InMemoryApiServer server, String driver) {
    return server.csiNode("node-a").storageHealthOf(driver).conditions().stream()
        .map(StorageHealthCondition::status)
        .toList();
  }

  /** Counts the monitor's health RPCs. */
  private static final class HealthCalls implements ClientInterceptor {
    /** A list, and one call for each of the two volumes. */
    private static final int MAX_CALLS_PER_POLL = 3;

    private final AtomicInteger count = new AtomicInteger();

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      if (method.getFullMethodName().endsWith("VolumeHealth")) {
        count.incrementAndGet();
      }
      return next.newCall(method, options);
    }

    void awaitSeveralPolls() {
      int target = count.get() + 5 * MAX_CALLS_PER_POLL;
      eventually("the monitor polls several times", () -> count.get() >= target);
    }
  }
}
