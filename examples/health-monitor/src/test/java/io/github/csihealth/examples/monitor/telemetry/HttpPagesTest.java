package io.github.csihealth.examples.monitor.telemetry;

import static io.github.csihealth.testkit.driver.CsiMethods.GET_PLUGIN_INFO;
import static io.github.csihealth.testkit.driver.CsiMethods.PROBE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.examples.monitor.RunningProgram;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The probes and metrics of a sidecar, from its start to its exit. */
@Timeout(600)
@Isolated("The program configures logging for the JVM.")
class HttpPagesTest {

  private static final VolumeHealthEntry SLOW =
      FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "DiskSlow", "");

  /** What a Prometheus asks for, depending on its settings. */
  private static final List<String> MEDIA_TYPES =
      List.of(
          "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited",
          "application/openmetrics-text;version=1.0.0",
          "text/plain;version=0.0.4");

  private final HttpClient http = HttpClient.newHttpClient();
  @AutoClose private RunningProgram program;
  private int port;

  private HttpResponse<String> get(String path) {
    return get(path, "*/*");
  }

  private HttpResponse<String> get(String path, String accept) {
    try {
      URI uri = URI.create("http://127.0.0.1:" + port + path);
      return http.send(
          HttpRequest.newBuilder(uri).header("Accept", accept).build(), BodyHandlers.ofString());
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private boolean isReady(String text) {
    return get("/readyz").body().equals(text + "\n");
  }

  @Test
  void probesAndMetricsFollowTheSidecarFromStartToStop(@TempDir Path folder) throws Exception {
    try (var server = InMemoryApiServer.start();
        var driver = FakeDriver.start().ready(false)) {
      server.boundClaim("shop", "data", driver.name(), "vol-1");
      driver.setHealth("vol-1", SLOW);
      Path kubeconfig = Files.writeString(folder.resolve("config"), server.kubeconfig());
      program =
          new RunningProgram(
              "--csi-address=" + driver.endpoint(),
              "--kubeconfig=" + kubeconfig,
              "--metrics-path=/numbers");
      port = program.port;
      // While it waits for the driver, it is live but not ready.
      eventually("it serves", this::isServed);
      assertThat(get("/readyz").statusCode()).isEqualTo(503);
      assertThat(get("/readyz").body()).isEqualTo("waiting for the driver\n");
      assertThat(get("/healthz").statusCode()).isEqualTo(200);
      assertThat(get("/numbers").body())
          .contains("csi_health_monitor_leader{driver_name=\"\"} 0.0");
      driver.fail(GET_PLUGIN_INFO, Status.UNAVAILABLE).fail(PROBE, Status.UNAVAILABLE);
      String reason = "waiting for the driver: the server on " + driver.endpoint();
      eventually("it says why", () -> get("/readyz").body().startsWith(reason));
      assertThat(get("/healthz").statusCode()).isEqualTo(200);

      driver.recover(PROBE).recover(GET_PLUGIN_INFO);
      driver.ready(true);
      eventually("it is ready", () -> isReady("ok"));
      assertThat(get("/readyz").statusCode()).isEqualTo(200);
      String series =
          "csi_controller_volume_health_status{namespace=\"shop\",persistentvolumeclaim=\"data\","
              + "status=\"Degraded\"} 1.0";
      eventually("the claim has a series", () -> get("/numbers").body().contains(series));
      assertThat(get("/numbers").body())
          .contains(
              "csi_volume_health_probe_total{driver_name=\""
                  + driver.name()
                  + "\","
                  + "method=\"ControllerListVolumeHealth\",result=\"success\"} 1.0",
              "csi_volume_health_probe_duration_seconds_count{",
              "csi_volume_health_status_writes_dropped_total 0.0",
              "csi_volume_health_unknown_condition_total 0.0",
              "csi_health_monitor_build_info{version=",
              "csi_health_monitor_leader{driver_name=\"" + driver.name() + "\"} 1.0",
              "csi_sidecar_operations_seconds_count{driver_name=\""
                  + driver.name()
                  + "\",grpc_status_code=\"OK\","
                  + "method_name=\"/csi.v1.Controller/ControllerListVolumeHealth\"} 1");
      for (String mediaType : MEDIA_TYPES) {
        var answer = get("/numbers", mediaType + ";q=0.6,*/*;q=0.1");
        assertThat(answer.headers().firstValue("Content-Type").orElseThrow())
            .startsWith(mediaType.substring(0, mediaType.indexOf(';')));
        assertThat(answer.body()).contains("csi_controller_volume_health_status", "Degraded");
      }

      assertThat(program.stop().code()).isZero();
      assertThat(isServed()).isFalse();
      assertThat(program.awaitExit().err()).contains("metrics are served on /127.0.0.1:" + port);
    }
  }

  private boolean isServed() {
    try {
      new java.net.Socket("127.0.0.1", port).close();
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
