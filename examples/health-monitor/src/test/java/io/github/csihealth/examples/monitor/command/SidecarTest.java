package io.github.csihealth.examples.monitor.command;

import static io.github.csihealth.csi.v1.ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH;
import static io.github.csihealth.examples.monitor.Eventually.eventually;
import static io.github.csihealth.examples.monitor.controller.MonitorRig.CLAIMS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.RunningProgram;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A monitor that starts before all is there that it needs. */
@Timeout(120)
class SidecarTest {

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final FakeDriver driver = FakeDriver.start();
  @TempDir private Path folder;
  private RunningProgram monitor;

  @AfterEach
  void close() {
    driver.close();
    server.close();
  }

  private void start(String url) throws IOException {
    Path kubeconfig =
        Files.writeString(folder.resolve("config"), server.kubeconfig().replace(server.url(), url));
    monitor =
        new RunningProgram(
            "--kubeconfig=" + kubeconfig,
            "--csi-address=" + driver.endpoint(),
            "--wait-for-health",
            "--monitor-interval=50ms");
  }

  private String readiness() {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + monitor.port + "/readyz"));
    try {
      return HttpClient.newHttpClient().send(request.build(), BodyHandlers.ofString()).body();
    } catch (IOException | InterruptedException e) {
      return "";
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {429, 500, 503})
  void aBusyServerIsWaitedFor(int status) throws Exception {
    server.failNext(
        Integer.MAX_VALUE,
        request -> true,
        Fault.status(status, "Busy").withMessage("too many requests"));
    start(server.url());
    eventually("it tells", () -> readiness().contains(status + " too many requests"));
    server.clearFaults();
    server.failNext(2, ApiRequest.matching("list", CLAIMS, ""), Fault.status(status, "Busy"));
    eventually("it is ready", () -> readiness().startsWith("ok"));
    Program program = monitor.stop();
    assertThat(program.code()).isZero();
    assertThat(program.err().lines().filter(line -> line.contains("waiting for the API server")))
        .hasSize(1);
  }

  @Test
  void aServerThatIsAwayIsWaitedFor() throws Exception {
    start("http://127.0.0.1:" + RunningProgram.freePort());
    eventually("it tells", () -> readiness().contains("waiting for the API server: "));
    assertThat(monitor.stop().code()).isZero();
  }

  @Test
  void aRefusedReviewIsNoReasonToEnd() throws Exception {
    server.failNext(
        1, ApiRequest.matching("create", ApiRequest.ANY, ""), Fault.status(403, "Forbidden"));
    start(server.url());
    eventually("it is ready", () -> readiness().startsWith("ok"));
    assertThat(monitor.stop().code()).isZero();
  }

  @Test
  void aDriverThatDoesNotReportHealthIsWaitedFor() throws Exception {
    driver.controllerCapabilities();
    start(server.url());
    eventually("it tells", () -> readiness().contains("waiting for a driver that reports health"));
    driver.controllerCapabilities(GET_VOLUME_HEALTH);
    eventually("it is ready", () -> readiness().startsWith("ok"));
    assertThat(monitor.stop().code()).isZero();
  }
}
