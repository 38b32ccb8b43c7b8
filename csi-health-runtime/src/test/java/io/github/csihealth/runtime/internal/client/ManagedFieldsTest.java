package io.github.csihealth.runtime.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.Informer;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.TestCallers;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The library's own watches skip {@code managedFields}, but the public informer keeps them. */
@Timeout(600)
class ManagedFieldsTest {
  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final KubernetesApi api = Clients.plain(server.url());
  private final BlockingQueue<JsonNode> delivered = new LinkedBlockingQueue<>();

  @Test
  void aListWatcherCanSkipManagedFieldsInListsAndWatches() throws Exception {
    apply("listed");
    try (ListWatcher watcher =
        ListWatcher.builder(ApiPaths.CLAIMS)
            .withoutManagedFields()
            .onChange(delivered::add)
            .build(TestCallers.of(api), Supervisor.of(getClass()))) {
      watcher.start();
      apply("watched");
      for (String name : new String[] {"listed", "watched"}) {
        JsonNode claim = delivered.take();
        assertThat(claim.at("/metadata/name").asText()).isEqualTo(name);
        assertThat(claim.at("/metadata/managedFields").toString()).isEqualTo("[]");
        assertThat(claim.at("/spec/volumeName").asText()).isEqualTo("pv");
      }
    }
  }

  @Test
  void theCallbackOfAnInformerGetsManagedFields() throws Exception {
    apply("listed");
    try (var informer = Informer.builder(api, ApiPaths.CLAIMS).onChange(delivered::add).build()) {
      informer.start();
      apply("watched");
      for (String name : new String[] {"listed", "watched"}) {
        JsonNode metadata = delivered.take().path("metadata");
        assertThat(metadata.path("name").asText()).isEqualTo(name);
        assertThat(metadata.at("/managedFields/0/fieldsV1").toString()).contains("f:volumeName");
      }
    }
  }

  /** Creates a PVC by server-side apply, which gives it managed fields. */
  private void apply(String name) throws Exception {
    String claim =
        """
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "%s"},
         "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "volumeName": "pv"}}
        """
            .formatted(name);
    String path = "/api/v1/namespaces/shop/persistentvolumeclaims/" + name + "?fieldManager=helm";
    var response = api.send("PATCH", path, "application/apply-patch+yaml", claim);
    assertThat(response.status()).as(response.body()).isEqualTo(201);
  }
}
