package io.github.csihealth.operator;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.support.NeedsTools;
import io.github.csihealth.testkit.support.Relay;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Each client recovers, with the default timeouts, after all of its connections have died silently.
 * The compatibility page has the times that this test prints.
 */
@Timeout(600)
@Tag("nightly")
@NeedsTools({"etcd", "kube-apiserver"})
class DeadConnectionRealTest {

  @ParameterizedTest
  @EnumSource
  void aWatcherSeesNewPvcsAgain(Clients.Kind kind) throws Exception {
    try (var server = new KubeApiServer()) {
      Rest admin = server.start(/* volumeHealth= */ true);
      admin.post("/api/v1/namespaces", "{\"metadata\": {\"name\": \"shop\"}}");
      try (var relay = new Relay(server.url());
          var client = open(kind, server.kubeconfig().replace(server.url(), relay.url()));
          var watcher = HealthWatcher.builder(client.api()).start()) {
        createAndAwait("before", admin, watcher);

        relay.dropConnections();
        var time = Stopwatch.createStarted();
        createAndAwait("after", admin, watcher);
        System.out.printf("%s recovered in %d s%n", kind, time.elapsed().toSeconds());
      }
    }
  }

  private static Clients.Client open(Clients.Kind kind, String kubeconfig) throws IOException {
    if (kind != Clients.Kind.FABRIC8_JDK) {
      return Clients.open(kind, kubeconfig);
    }
    // The JDK's client does not notice a dead HTTP/2 connection, so users are told to disable it.
    Config config = Config.fromKubeconfig(kubeconfig);
    config.setHttp2Disable(true);
    return Clients.open(kind, config);
  }

  private static void createAndAwait(String name, Rest admin, HealthWatcher watcher) {
    String claim =
        """
        {"metadata": {"name": "%s"},
         "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
        """;
    assertThat(admin.post(Rest.CLAIMS, claim.formatted(name)).code()).isEqualTo(201);
    eventually("the watcher sees " + name, () -> watcher.claim("shop", name).isPresent());
  }
}
