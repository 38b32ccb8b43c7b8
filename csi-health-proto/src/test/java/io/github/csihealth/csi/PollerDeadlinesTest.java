package io.github.csihealth.csi;

import static io.github.csihealth.csi.ScriptedDriver.health;
import static io.github.csihealth.csi.ScriptedDriver.page;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The deadlines with which the pollers call a driver. gRPC enforces them. */
class PollerDeadlinesTest {

  /** The deadline of the last call of each RPC. */
  private final Map<String, Deadline> deadlines = new HashMap<>();

  @Test
  void eachCallOfAControllerPluginHas15SecondsByDefault() {
    try (var driver = new ScriptedDriver()) {
      driver.lists(page(""));
      driver.answers.put("v1", health("v1"));
      Channel channel = recordingDeadlines(driver.channel);
      List<String> volumes = List.of("v1");

      assertEachCallHas(15, () -> HealthPoller.on(channel).poll(volumes, volumes));
      assertEachCallHas(
          40, () -> HealthPoller.on(channel, Duration.ofSeconds(40)).poll(volumes, volumes));
    }
    assertThat(deadlines)
        .containsOnlyKeys(
            "ControllerGetCapabilities", "ControllerListVolumeHealth", "ControllerGetVolumeHealth");
  }

  @Test
  void eachCallOfANodePluginHas15SecondsByDefault() throws IOException {
    var node =
        new NodeGrpc.NodeImplBase() {
          @Override
          public void nodeGetCapabilities(
              NodeGetCapabilitiesRequest request,
              StreamObserver<NodeGetCapabilitiesResponse> observer) {
            ScriptedDriver.answer(NodeGetCapabilitiesResponse.getDefaultInstance(), observer);
          }
        };
    var plugin =
        HealthService.on(Runnable::run)
            .nodeVolumes(request -> Optional.of(VolumeHealthReport.HEALTHY))
            .storage(request -> StorageHealthReport.HEALTHY)
            .addTo(node.bindService());
    String name = InProcessServerBuilder.generateName();
    Server server = InProcessServerBuilder.forName(name).addService(plugin).build().start();
    ManagedChannel toPlugin = InProcessChannelBuilder.forName(name).build();
    try {
      Channel channel = recordingDeadlines(toPlugin);
      var volumes = List.of(new NodeHealthPoller.Volume("v1", "", ""));

      assertEachCallHas(15, () -> NodeHealthPoller.on(channel).poll(volumes));
      assertEachCallHas(
          40, () -> NodeHealthPoller.on(channel, Duration.ofSeconds(40)).poll(volumes));
    } finally {
      toPlugin.shutdownNow();
      server.shutdownNow();
    }
    assertThat(deadlines)
        .containsOnlyKeys("NodeGetCapabilities", "NodeGetStorageHealth", "NodeGetVolumeHealth");
  }

  /** Each call starts between the start and the end of the poll, however long the poll takes. */
  private void assertEachCallHas(int seconds, Runnable poll) {
    Deadline earliest = Deadline.after(seconds, SECONDS);
    poll.run();
    Deadline latest = Deadline.after(seconds, SECONDS);
    deadlines.forEach((rpc, deadline) -> assertThat(deadline).as(rpc).isBetween(earliest, latest));
  }

  /** Returns a channel that records the deadline of each call instead of enforcing it. */
  private Channel recordingDeadlines(Channel channel) {
    return ClientInterceptors.intercept(
        channel,
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            deadlines.put(method.getBareMethodName(), options.getDeadline());
            return next.newCall(method, options.withDeadline(null));
          }
        });
  }
}
