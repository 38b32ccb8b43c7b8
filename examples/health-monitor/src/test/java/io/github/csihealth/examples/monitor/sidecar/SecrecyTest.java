package io.github.csihealth.examples.monitor.sidecar;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.driver.FakeDriver.health;
import static io.github.csihealth.testkit.driver.FakeDriver.page;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.examples.monitor.MetricsPage;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.RunningProgram;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.support.TestSecrets;
import io.grpc.Status;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The driver echoes its secrets in every response, and the sidecar passes none of them on. */
@Isolated("It reads all that is logged.")
@Timeout(600)
class SecrecyTest {

  private static final String CLAIMS = "persistentvolumeclaims";

  private static final String OF_VOLUME = "canary-volume-5b1c";
  private static final String OF_LISTS = "canary-lists-9d2e";

  @AutoClose private RunningProgram running;

  /** The sidecar calls ControllerGetVolumeHealth for an unhealthy volume that is not listed. */
  private static void storeOldFault(InMemoryApiServer server, String claim) {
    server.patchStatus(
        CLAIMS,
        "shop",
        claim,
        "{\"status\":{\"healthStatus\":{\"healthConditions\":[{\"status\":\"Degraded\",\"reason\":\"Old\"}]}}}");
  }

  @Test
  void secretsAppearNowhere(@TempDir Path folder) throws Exception {
    try (var server = InMemoryApiServer.start();
        var driver = FakeDriver.start()) {
      for (String claim : new String[] {"listed", "answered", "failed"}) {
        server.boundClaim("shop", claim, driver.name(), claim);
        storeOldFault(server, claim);
        TestSecrets.nameSecret(server, claim, "volume");
      }
      TestSecrets.secret(server, "volume", "key", OF_VOLUME);
      TestSecrets.secret(server, "lists", "key", OF_LISTS);
      driver.answer(
          LIST_VOLUME_HEALTH,
          (ControllerListVolumeHealthRequest list) -> {
            String secret = list.getSecretsOrThrow("key");
            return page("", health("listed", entry(DEGRADED, secret, "wrong key " + secret)));
          });
      driver.answer(
          GET_VOLUME_HEALTH,
          (ControllerGetVolumeHealthRequest get) -> {
            String secret = get.getSecretsOrThrow("key");
            if (get.getVolumeId().equals("failed")) {
              throw Status.INTERNAL.withDescription("wrong key " + secret).asRuntimeException();
            }
            return io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse.newBuilder()
                .setVolumeHealth(
                    health(get.getVolumeId(), entry(DEGRADED, secret, "wrong key " + secret)))
                .build();
          });

      Path kubeconfig = Files.writeString(folder.resolve("config"), server.kubeconfig());
      running =
          new RunningProgram(
              "--csi-address=" + driver.endpoint(),
              "--kubeconfig=" + kubeconfig,
              "--list-volumes-interval=20ms",
              "--use-volume-secrets",
              "--list-volumes-secret=storage/lists",
              "--v=10");
      eventually("two PVCs have an Event", () -> server.list("events").size() >= 2);
      eventually("more polls", () -> driver.calls(LIST_VOLUME_HEALTH) > 5);
      String metrics = MetricsPage.read(running.port);
      Program program = running.stop();
      String log = program.err();

      assertThat(log).contains("wrong key ***", "keeping the last known status");
      List<String> bodies = server.requests().stream().map(ApiRequest::body).toList();
      assertThat(bodies).anyMatch(body -> body.contains("wrong key ***"));
      String all = log + program.out() + metrics + server.requests() + bodies + server.list(CLAIMS);
      for (String secret : new String[] {OF_VOLUME, OF_LISTS}) {
        String encoded = Base64.getEncoder().encodeToString(secret.getBytes(UTF_8));
        assertThat(all + server.list("events")).doesNotContain(secret, encoded);
      }
    }
  }
}
