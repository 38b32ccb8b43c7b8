package example;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.reconciler.Cleaner;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.DeleteControl;
import io.javaoperatorsdk.operator.api.reconciler.Workflow;
import io.javaoperatorsdk.operator.api.reconciler.dependent.Dependent;
import io.javaoperatorsdk.operator.processing.dependent.kubernetes.CRUDKubernetesDependentResource;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The operator template, on its own library versions, with features that users commonly add. */
@Timeout(600)
class ExtendedOperatorTest {
  private static final String CRD = "/META-INF/fabric8/databases.example.com-v1.yml";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  public static class Settings extends CRUDKubernetesDependentResource<ConfigMap, Database> {
    @Override
    protected ConfigMap desired(Database database, Context<Database> context) {
      return new ConfigMapBuilder()
          .withNewMetadata()
          .withNamespace(database.getMetadata().getNamespace())
          .withName(database.getMetadata().getName())
          .endMetadata()
          .addToData("image", database.getSpec().image())
          .build();
    }
  }

  @Workflow(dependents = @Dependent(type = Settings.class))
  static class Extended extends DatabaseReconciler implements Cleaner<Database> {
    Extended(KubernetesClient client, HealthWatcher watcher) {
      super(client, new StorageHealth(watcher), Duration.ofMinutes(1));
    }

    @Override
    public DeleteControl cleanup(Database database, Context<Database> context) {
      return DeleteControl.defaultDelete();
    }
  }

  @Test
  void aDependentResourceIsUpdatedAndTheFinalizerIsRemoved() throws Exception {
    var config = Config.fromKubeconfig(server.kubeconfig());
    try (var client = new KubernetesClientBuilder().withConfig(config).build();
        var watcher = HealthWatcher.builder(Fabric8.api(client)).start()) {
      client.resource(Database.class.getResourceAsStream(CRD)).create();
      var operator = new Operator(options -> options.withKubernetesClient(client));
      operator.register(new Extended(client, watcher));
      operator.start();
      try {
        createUpdateAndDelete();
      } finally {
        operator.stop();
      }
    }
  }

  private void createUpdateAndDelete() {
    server.create(
        """
        {"apiVersion": "example.com/v1", "kind": "Database",
         "metadata": {"namespace": "shop", "name": "db"}, "spec": {"image": "db:1"}}
        """);
    eventually("the ConfigMap is created", () -> stored("configmaps").contains("db:1"));
    assertThat(stored("databases")).contains("databases.example.com/finalizer");

    server.patch("databases", "shop", "db", "{\"spec\": {\"image\": \"db:2\"}}");
    eventually("the ConfigMap is updated", () -> stored("configmaps").contains("db:2"));

    server.delete("databases", "shop", "db");
    eventually("the Database is gone", () -> stored("databases").isEmpty());
  }

  private String stored(String resource) {
    return server.get(resource, "shop", "db").orElse("");
  }
}
