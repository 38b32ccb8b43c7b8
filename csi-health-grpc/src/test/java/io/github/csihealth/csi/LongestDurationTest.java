package io.github.csihealth.csi;

import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.unix.ShortTempDir;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Channel;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.Executable;

/** Each public method that takes a {@link Duration} works with the longest one. */
class LongestDurationTest {

  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

  /** For the durations that a row does not test, and as the timeout of each dynamic test. */
  private static final Duration TEN_MINUTES = Duration.ofMinutes(10);

  // These match the lines of docs/api that declare a type, and a method with a Duration.
  private static final Pattern TYPE = Pattern.compile("\\w[\\w ]* io\\.github\\.[\\w.]*\\.(\\w+)");
  private static final Pattern METHOD_WITH_DURATION = Pattern.compile("(\\w+)\\(.*\\bDuration\\b");

  private static final VolumeHealthReport LOST =
      VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "Lost", ""));

  /** Returns a check for each public method that takes a duration, by the name of the method. */
  private Map<String, Executable> table() {
    return Map.of(
        "HealthPoller.on", () -> assertPolls(channel -> HealthPoller.on(channel, FOREVER)),
        "HealthPoller.spreadOver",
            () -> assertPolls(channel -> HealthPoller.on(channel, TEN_MINUTES).spreadOver(FOREVER)),
        "NodeHealthPoller.on", this::nodePollerPolls,
        "HealthService.of", () -> assertCallsItsSource(HealthService.of(FOREVER)),
        "HealthService.on",
            () -> assertCallsItsSource(HealthService.on(task -> new Thread(task).start(), FOREVER)),
        "HealthService.scanInBackground", this::serviceServesItsScan,
        "UnixServer.stop", this::serverWaitsForARunningCall);
  }

  @Test
  void theTableHasEachPublicMethodThatTakesADuration() throws IOException {
    var methods = new HashSet<String>();
    String type = "";
    for (String line : Files.readAllLines(Path.of("../docs/api/csi-health-grpc.txt"))) {
      Matcher declaration = TYPE.matcher(line);
      Matcher method = METHOD_WITH_DURATION.matcher(line);
      if (declaration.lookingAt()) {
        type = declaration.group(1);
      } else if (method.find()) {
        methods.add(type + "." + method.group(1));
      }
    }
    assertThat(table().keySet()).hasSameElementsAs(methods);
  }

  @TestFactory
  Stream<DynamicTest> eachMethodHandlesTheLongestDuration() {
    return table().entrySet().stream()
        .map(row ->
            dynamicTest(
                row.getKey(), () -> assertTimeoutPreemptively(TEN_MINUTES, row.getValue())));
  }

  private static void assertPolls(Function<Channel, HealthPoller> pollerOn) throws Exception {
    var service =
        HealthService.on(Runnable::run, TEN_MINUTES).volumes(request -> Optional.of(LOST));
    try (var driver = new Driver(service.addTo(emptyController()))) {
      assertThat(pollerOn.apply(driver.channel()).poll(List.of("v1"), /* unhealthy= */ List.of()))
          .isEqualTo(Map.of("v1", LOST));
    }
  }

  private void serviceServesItsScan() throws Exception {
    var service =
        HealthService.on(Runnable::run, TEN_MINUTES)
            .volumes(request -> Optional.empty())
            .list(request -> Map.of("v1", LOST))
            .createdVolumes(() -> List.of("v1", "v2"))
            .scanInBackground(FOREVER);
    try (var driver = new Driver(service.addTo(emptyController()))) {
      var poller = HealthPoller.on(driver.channel(), TEN_MINUTES);
      assertThat(poller.poll(List.of("v1", "v2"), /* unhealthy= */ List.of()))
          .containsEntry("v1", LOST)
          .containsKey("v2");
    }
  }

  private void nodePollerPolls() throws Exception {
    var service =
        HealthService.on(Runnable::run, TEN_MINUTES).nodeVolumes(request -> Optional.of(LOST));
    try (var driver = new Driver(service.addTo(emptyNode()))) {
      var volume = new NodeHealthPoller.Volume("v1", /* publishPath= */ "", /* stagingPath= */ "");
      assertThat(NodeHealthPoller.on(driver.channel(), FOREVER).poll(List.of(volume)).volumes())
          .isEqualTo(Map.of(volume, LOST));
    }
  }

  private static void assertCallsItsSource(HealthService withoutSources) throws Exception {
    var service = withoutSources.volumes(request -> Optional.of(LOST));
    try (var driver = new Driver(service.addTo(emptyController()))) {
      var poller = HealthPoller.on(driver.channel(), TEN_MINUTES);
      assertThat(poller.poll(List.of("v1"), /* unhealthy= */ List.of()))
          .isEqualTo(Map.of("v1", LOST));
    }
  }

  private void serverWaitsForARunningCall() throws Exception {
    var called = new CountDownLatch(1);
    var mayReturn = new CountDownLatch(1);
    var service =
        HealthService.on(Runnable::run, TEN_MINUTES)
            .volumes(request -> {
              called.countDown();
              mayReturn.await();
              return Optional.of(LOST);
            });
    try (var driver = new Driver(service.addTo(emptyController()))) {
      var response =
          ControllerGrpc.newFutureStub(driver.channel())
              .controllerGetVolumeHealth(
                  ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("v1").build());
      called.await();
      var stop = new FutureTask<Void>(() -> driver.server.stop(FOREVER), /* result= */ null);
      new Thread(stop).start();
      try {
        assertThatThrownBy(() -> stop.get(100, MILLISECONDS))
            .as("stop() waits while the call runs")
            .isInstanceOf(TimeoutException.class);
      } finally {
        mayReturn.countDown();
      }
      assertThat(response.get().hasVolumeHealth()).isTrue();
      assertThatCode(stop::get).doesNotThrowAnyException();
    }
  }

  /** A driver on a Unix socket, so that deadlines are sent as they are in production. */
  private static final class Driver implements AutoCloseable {

    private final Path directory = ShortTempDir.create();
    private final UnixServer server;
    private final UnixChannel client;

    Driver(ServerServiceDefinition service) throws IOException {
      var endpoint = UnixEndpoint.parse("unix://" + directory.resolve("csi.sock"));
      server = UnixServer.builder(endpoint).service(service).start();
      client = UnixChannel.dial(endpoint);
    }

    Channel channel() {
      return client.channel();
    }

    @Override
    public void close() throws IOException {
      client.close();
      server.close();
      Files.delete(directory);
    }
  }
}
