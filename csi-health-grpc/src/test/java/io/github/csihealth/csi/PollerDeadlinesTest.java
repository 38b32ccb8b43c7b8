package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.driver.DriverServer;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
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
    try (var driver = new FakeControllerPlugin()) {
      driver.scriptPages(lastPage());
      driver.scriptGet("v1", healthy("v1"));
      Channel channel = recordingDeadlines(driver.channel);
      List<String> volumes = List.of("v1"); // Unhealthy and unlisted, so it gets a call.

      assertDeadlinesInSeconds(
          15, () -> HealthPoller.on(channel).poll(volumes, /* unhealthy= */ volumes));
      assertDeadlinesInSeconds(
          40,
          () ->
              HealthPoller.on(channel, Duration.ofSeconds(40))
                  .poll(volumes, /* unhealthy= */ volumes));
    }
    assertThat(deadlines)
        .containsOnlyKeys(
            "ControllerGetCapabilities", "ControllerListVolumeHealth", "ControllerGetVolumeHealth");
  }

  @Test
  void eachCallOfANodePluginHas15SecondsByDefault() {
    var plugin =
        HealthService.on(Runnable::run)
            .nodeVolumes(request -> Optional.of(VolumeHealthReport.HEALTHY))
            .storage(request -> StorageHealthReport.HEALTHY)
            .addTo(emptyNode());
    try (var driver = new DriverServer(plugin)) {
      Channel channel = recordingDeadlines(driver.channel);
      var volumes =
          List.of(new NodeHealthPoller.Volume("v1", /* publishPath= */ "", /* stagingPath= */ ""));

      assertDeadlinesInSeconds(15, () -> NodeHealthPoller.on(channel).poll(volumes));
      assertDeadlinesInSeconds(
          40, () -> NodeHealthPoller.on(channel, Duration.ofSeconds(40)).poll(volumes));
    }
    assertThat(deadlines)
        .containsOnlyKeys("NodeGetCapabilities", "NodeGetStorageHealth", "NodeGetVolumeHealth");
  }

  /**
   * Runs a poll, and asserts that its calls had this timeout. Each call starts between the start
   * and the end of the poll, which bounds its deadline however long the poll takes.
   */
  private void assertDeadlinesInSeconds(int seconds, Runnable poll) {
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
