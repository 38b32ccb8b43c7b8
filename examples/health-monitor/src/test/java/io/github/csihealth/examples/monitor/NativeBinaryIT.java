package io.github.csihealth.examples.monitor;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.support.Ports;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the native binary with the jar. If GraalVM's reachability metadata lacks an entry, the
 * binary's output can change without any error.
 */
@Timeout(600)
@Tag("nightly")
@EnabledIfSystemProperty(named = Launcher.NATIVE_PROPERTY, matches = "true")
class NativeBinaryIT {
  private static final int EXIT_ON_OUT_OF_MEMORY = 3;
  private static final List<Launcher> BOTH = List.of(Launcher.JAR, Launcher.BINARY);

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  @AutoClose private final FakeDriver driver = FakeDriver.start();

  private static Program run(Launcher launcher, String line) {
    return Program.spawn(launcher.command(List.of(), line.split(" ")));
  }

  private static String assertSameOutput(String line) {
    Program expected = run(Launcher.JAR, line);
    assertThat(run(Launcher.BINARY, line)).isEqualTo(expected);
    return expected.out();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--version",
        "--help",
        "run --help",
        "node --help",
        "status --help",
        "check --help",
        "check -o json /proc /proc/sys/kernel"
      })
  void aCommandPrintsTheSame(String line) {
    assertThat(assertSameOutput(line)).isNotEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"table", "wide", "json", "yaml"})
  void statusPrintsTheSame(String format, @TempDir Path folder) throws Exception {
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    server.setHealth(
        "shop",
        "data",
        Instant.now().minus(Duration.ofDays(30)),
        new VolumeHealthCondition(DATA_LOSS, "Lost", "Größe"));
    server.runPod("shop", "web", "node", "data");
    Path kubeconfig = Files.writeString(folder.resolve("config"), server.kubeconfig());

    assertThat(assertSameOutput("status -o " + format + " --kubeconfig " + kubeconfig))
        .contains("DataLoss", "Größe", "web");
  }

  @ParameterizedTest
  @ValueSource(strings = {"demo", "demo --today"})
  void theDemoRunsWithoutAWarning(String line) {
    Program demo = run(Launcher.BINARY, line);

    assertThat(demo.err()).isEmpty();
    assertThat(demo.code()).as(demo.out()).isZero();
  }

  @Test
  void aFileNameNeedNotBeAscii(@TempDir Path folder) {
    // The shell makes the name, so that the locale of this JVM does not matter.
    String script =
        "path=$1/$(printf 'gr\\303\\274n'); ln -s /proc $path; $0 check $path; rm $path";

    Program check =
        Program.spawn(
            List.of("sh", "-c", script, Launcher.BINARY.file().toString(), folder.toString()));

    assertThat(check.out()).as(check.err()).contains("grün", "Healthy");
  }

  /** It is repeated, because the exit runs concurrently with the shutdown hooks. */
  @RepeatedTest(20)
  void aFailureKeepsItsExitCode() throws Exception {
    server.failNext(Integer.MAX_VALUE, request -> true, Fault.status(401, "Unauthorized"));

    var monitor =
        MonitorProcess.start(server.kubeconfig(), driver.endpoint(), Duration.ofSeconds(1));

    assertThat(monitor.exitCode()).as(monitor.output()).isEqualTo(Code.NO_PERMISSION.number);
  }

  @Test
  void bothHaveDebugLogsAndMetricsInEachFormat() throws Exception {
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    driver.setHealth("vol-1", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "Slow", ""));
    for (Launcher launcher : BOTH) {
      String endpoint = "127.0.0.1:" + Ports.free();
      MonitorProcess monitor =
          MonitorProcess.start(
              launcher,
              server.kubeconfig(),
              driver.endpoint(),
              Duration.ofMillis(100),
              "-v=4",
              "--logging-format=json",
              "--http-endpoint=" + endpoint);
      try {
        monitor.until("a decision is logged", () -> monitor.output().contains("UP_TO_DATE"));
        assertServes(endpoint, "text/plain");
        assertServes(endpoint, "application/openmetrics-text");
        assertServes(
            endpoint,
            "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited");
      } finally {
        monitor.stop();
      }
      assertThat(monitor.exitCode()).as("128 + SIGTERM").isEqualTo(143);
      assertThat(monitor.output().lines()).allMatch(line -> line.startsWith("{"));
    }
  }

  private static void assertServes(String endpoint, String mediaType) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + endpoint + "/metrics"))
            .header("Accept", mediaType);
    var response =
        HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString(UTF_8));

    assertThat(response.headers().firstValue("Content-Type").orElseThrow())
        .startsWith(mediaType.split(";")[0]);
    assertThat(response.body())
        .contains("csi_sidecar_operations_seconds")
        .as("the version in build_info comes from the manifest")
        .doesNotContain("not packaged");
  }

  /**
   * The heap fills up on a thread of the monitor, which would otherwise log the error and retry.
   */
  @Test
  void bothExitWhenMemoryRunsOut() throws Exception {
    // A name of 15 MiB, which the heap of 32 MiB below has no room to parse.
    server.create(
        """
        {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "huge"},
         "spec": {"volumeName": "%s"}}
        """
            .formatted("x".repeat(15 << 20)));
    for (Launcher launcher : BOTH) {
      List<String> command =
          launcher.command(List.of("-Xmx32m"), "run", "--csi-address=" + driver.endpoint());
      MonitorProcess monitor = MonitorProcess.start(command, server.kubeconfig());
      try {
        assertThat(monitor.exitCode()).as(monitor.output()).isEqualTo(EXIT_ON_OUT_OF_MEMORY);
        assertThat(monitor.output()).contains("Terminating due to java.lang.OutOfMemoryError");
      } finally {
        monitor.kill();
      }
    }
  }
}
