package example;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.operator.ReplacementStep;
import io.github.csihealth.operator.VolumeReplacer;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.support.StorageAccidents;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The whole operator with three databases, on the testkit's cluster. */
@Timeout(600)
class OperatorPropertyTest {

  @ParameterizedTest
  @MethodSource("io.github.csihealth.testkit.support.StorageAccidents#seeds")
  void failedVolumesAreReplacedAndNoneIsDestroyed(int seed) {
    try (var accidents = new StorageAccidents(seed);
        var client = client(accidents.server)) {
      accidents.play(() -> start(client, accidents));
    }
  }

  private static KubernetesClient client(InMemoryApiServer server) {
    Config config = Config.fromKubeconfig(server.kubeconfig());
    config.setRequestRetryBackoffLimit(0);
    return new KubernetesClientBuilder().withConfig(config).build();
  }

  private static StorageAccidents.Controller start(
      KubernetesClient client, StorageAccidents accidents) throws Exception {
    HealthWatcher watcher =
        HealthWatcher.builder(Fabric8.api(client))
            .trustHeartbeatsIn(FakeCluster.MONITOR_NAMESPACE)
            .clock(accidents.clock)
            .start();
    StorageHealth health = accidents.isReckless ? reckless(watcher) : new StorageHealth(watcher);
    var reconciler = new DatabaseReconciler(client, health, Duration.ZERO);
    return new StorageAccidents.Controller() {
      @Override
      public void reconcile() {
        try {
          for (String name : List.of("db-0", "db-1", "db-2")) {
            reconciler.reconcile(database(name), /* context= */ null);
          }
        } catch (KubernetesClientException e) {
          // The accidents simulate a crash by cutting connections, which gives no HTTP status.
          assertThat(e.getStatus()).as("the server rejects no request").isNull();
        }
      }

      @Override
      public Optional<Claim> watched(String namespace, String name) {
        return watcher.claim(namespace, name);
      }

      @Override
      public void stop() {
        watcher.close();
      }
    };
  }

  /** Takes each replacement for safe, so that only the replacer itself protects the data. */
  private static StorageHealth reckless(HealthWatcher watcher) {
    var safe = new Decision(Reason.SAFE, "", Optional.empty());
    return new StorageHealth(watcher) {
      @Override
      ReplacementStep replaceFailedVolume(Database database) {
        String claim = Manifests.claim(database).getMetadata().getName();
        return VolumeReplacer.on(watcher).reconcile("shop", claim, () -> safe);
      }
    };
  }

  private static Database database(String name) {
    var database = new Database();
    database.getMetadata().setNamespace("shop");
    database.getMetadata().setName(name);
    database.getMetadata().setUid("uid-of-" + name);
    database.getMetadata().setGeneration(1L);
    database.setSpec(
        new Database.Spec(/* image= */ "db", /* replaceAfterSeconds= */ null, /* standby= */ null));
    return database;
  }
}
