package io.github.csihealth.examples.remediator;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.testkit.support.StorageAccidents;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The whole remediator, with a StatefulSet whose pods have two volumes each. */
@Timeout(600) // On a busy machine, one history can take more than two minutes.
@Tag("nightly")
class RemediatorPropertyTest {
  private static final String TEMPLATE =
      """
      {"metadata": {"name": "%s", "annotations": {"csihealth.github.io/replace-after": "5m"}},
       "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
      """;

  @ParameterizedTest
  @MethodSource("io.github.csihealth.testkit.support.StorageAccidents#seeds")
  void failedVolumesAreReplacedAndNoneIsDestroyed(int seed) {
    try (var accidents = new StorageAccidents(seed);
        var client = Clients.withoutRetries(accidents.server)) {
      accidents.server.create(
          """
          {"kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "db"},
           "spec": {"replicas": 3, "volumeClaimTemplates": [%s, %s]}}
          """
              .formatted(TEMPLATE.formatted("data"), TEMPLATE.formatted("log")));
      accidents.play(() -> startRemediator(client, accidents));
    }
  }

  private static StorageAccidents.Controller startRemediator(
      KubernetesClient client, StorageAccidents accidents) throws Exception {
    Flags flags = Flags.parse("--act", "--heartbeat-namespace=storage");
    HealthWatcher health = flags.watcher(client).clock(accidents.clock).start();
    var safe = new Decision(Reason.SAFE, "", Optional.empty());
    // Some histories skip the safety check, to show that the replacer alone destroys no volume.
    Remediator remediator =
        accidents.isReckless
            ? new Remediator(
                health,
                claim -> safe,
                new Events(client, /* isDryRun= */ false),
                /* resync= */ Duration.ZERO)
            : Remediator.of(client, health, flags, /* resync= */ Duration.ZERO);
    return new StorageAccidents.Controller() {
      @Override
      public void reconcile() {
        for (String volume : accidents.server.list("persistentvolumes")) {
          remediator.reconcile(client.getKubernetesSerialization().unmarshal(volume));
        }
      }

      @Override
      public Optional<Claim> watched(String namespace, String name) {
        return health.claim(namespace, name);
      }

      @Override
      public void stop() {
        health.close();
      }
    };
  }
}
