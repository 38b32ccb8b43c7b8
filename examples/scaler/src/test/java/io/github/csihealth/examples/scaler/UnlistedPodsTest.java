package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.http.BasicBuilder;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Scaling down would release a Terminating PVC that only a pod names, not the template. These tests
 * show what the scaler does if it cannot list the pods to find that out.
 */
@Timeout(600)
class UnlistedPodsTest {

  private final ManualClock clock = new ManualClock(Instant.parse("2026-12-01T12:00:00Z"));
  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start(clock);
  @AutoClose private final KubernetesClient client = TestServer.client(server.kubeconfig());

  @Test
  void aPermissionThatIsMissingAtTheStartIsAnError() {
    server.failNext(1, ApiRequest.matching("list", "pods", ""), Fault.status(403, "Forbidden"));
    assertThatThrownBy(() -> Flags.parse(RunningScaler.TRUSTING).watcher(client).start())
        .isInstanceOf(ApiException.class);
  }

  @Test
  void aPermissionThatIsRevokedLaterStopsNoSet() {
    Database database = createFailedDatabase("shop");
    forbidPodsIn("shop");
    runScalerForElevenMinutes(client);
    assertThat(database.replicas()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        // status code | body
        "200 | {}",
        "200 | ''",
        "200 | <html>Sign in</html>",
        "200 | {\"apiVersion\": \"v1\", \"kind\": \"Status\", \"metadata\": {}}",
        "403 | <html>Forbidden</html>",
        "404 | <html>Not found</html>",
        "404 | ''"
      })
  void aGatewaysResponseDoesNotHideThePod(int status, String body) throws IOException {
    Database database = createFailedDatabase("shop");
    var gateway = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    gateway.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(status, 0);
          exchange.getResponseBody().write(body.getBytes(UTF_8));
          exchange.close();
        });
    gateway.start();
    URI uri = URI.create("http://127.0.0.1:" + gateway.getAddress().getPort());
    try (KubernetesClient diverted = clientThatListsPodsAt(uri)) {
      runScalerForElevenMinutes(diverted);
    } finally {
      gateway.stop(0);
    }
    assertThat(database.replicas()).isEqualTo(2);
  }

  private KubernetesClient clientThatListsPodsAt(URI gateway) {
    var diversion =
        new Interceptor() {
          @Override
          public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
            if (request.uri().getPath().endsWith("/pods")) {
              builder.uri(gateway);
            }
          }
        };
    return new KubernetesClientBuilder()
        .withConfig(client.getConfiguration())
        .withHttpClientBuilderConsumer(http -> http.addOrReplaceInterceptor("gateway", diversion))
        .build();
  }

  /** Its PVC data-db-1 is Inaccessible, and its pod db-0 uses the Terminating PVC "archive". */
  private Database createFailedDatabase(String namespace) {
    Database database = Database.create(client, namespace);
    database.createClaims();
    database.report("data-db-1", clock.instant(), INACCESSIBLE);
    var set = client.apps().statefulSets().inNamespace(namespace).withName("db").get();
    server.create(
        """
        {"kind": "PersistentVolumeClaim",
         "metadata": {"namespace": "%s", "name": "archive", "finalizers": ["kubernetes.io/pvc-protection"]}}
        """
            .formatted(namespace));
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "%s", "name": "db-0", "ownerReferences": [
           {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "%s"}]},
         "spec": {"volumes": [{"name": "archive", "persistentVolumeClaim": {"claimName": "archive"}}]}}
        """
            .formatted(namespace, set.getMetadata().getUid()));
    database.claim("archive").delete();
    return database;
  }

  private void forbidPodsIn(String namespace) {
    server.failNext(
        Integer.MAX_VALUE,
        request -> request.resource().equals("pods") && request.namespace().equals(namespace),
        Fault.status(403, "Forbidden"));
  }

  private void runScalerForElevenMinutes(KubernetesClient scalerClient) {
    try (var scaler = new RunningScaler(client, scalerClient, clock, RunningScaler.TRUSTING)) {
      scaler.runFor(Duration.ofMinutes(11));
    }
  }
}
