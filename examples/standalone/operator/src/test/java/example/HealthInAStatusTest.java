package example;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.crdv2.generator.CRDGenerator;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Version;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.StatusCondition;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Health values fit into the status of a custom resource. */
class HealthInAStatusTest {

  @Group("example.com")
  @Version("v1")
  public static class Report extends CustomResource<Void, Report.Status> implements Namespaced {
    public record Status(
        PodStorageHealth storage,
        VolumeHealthStatus volume,
        StorageHealthStatus backend,
        VolumeHealthReport lastCheck,
        StatusCondition condition) {}
  }

  private static final Instant THEN = Instant.parse("2026-03-01T10:00:00Z");
  private static final VolumeHealthCondition OFFLINE =
      new VolumeHealthCondition(INACCESSIBLE, "PoolOffline", "pool 3 is offline");
  private static final StorageHealthCondition BUSY =
      new StorageHealthCondition(
          STORAGE_DEGRADED, "Busy", "", AccessMode.READ_WRITE_ONCE, VolumeMode.FILESYSTEM, THEN);

  @Test
  void healthFitsTheGeneratedSchemaAndIsReadBack(@TempDir Path folder) throws Exception {
    try (var server = InMemoryApiServer.start();
        var api =
            new KubernetesClientBuilder()
                .withConfig(Config.fromKubeconfig(server.kubeconfig()))
                .build()) {
      server.boundClaim("shop", "data", "disk", "vol-1");
      server.runPod("shop", "db-0", "n1", "data");
      server.create(
          """
          {"kind": "CSINode", "metadata": {"name": "n1"}, "spec": {"drivers": [{"name": "disk"}]}}
          """);
      assertTrue(storageOf(server).isHealthy());

      var volume = server.setHealth("shop", "data", THEN, OFFLINE).health();
      var backend = server.setStorageHealth("n1", "disk", BUSY).storageHealth().get("disk");
      var storage = storageOf(server);
      assertFalse(storage.isHealthy());
      assertEquals(Optional.of(THEN), storage.since());

      new CRDGenerator()
          .customResourceClasses(Report.class)
          .inOutputDir(folder.toFile())
          .generate();
      api.resource(Files.readString(folder.resolve("reports.example.com-v1.yml"))).create();
      var report = new Report();
      report.getMetadata().setNamespace("shop");
      report.getMetadata().setName("db");
      report = api.resource(report).create();
      var status =
          new Report.Status(
              storage,
              volume,
              backend,
              VolumeHealthReport.UNKNOWN,
              new WorkloadHealth(Map.of("db-0", storage), /* unusedClaims= */ Map.of(), THEN)
                  .toCondition("StorageHealthy", /* generation= */ 1, /* previous= */ null));
      report.setStatus(status);
      api.resource(report).updateStatus();
      assertEquals(status, api.resource(report).get().getStatus());

      var json = new ObjectMapper();
      assertFits(
          json.readTree(server.list("reports").getFirst()).get("status"),
          json.readTree(server.list("customresourcedefinitions").getFirst())
              .at("/spec/versions/0/schema/openAPIV3Schema/properties/status"));
    }
  }

  private static PodStorageHealth storageOf(InMemoryApiServer server) {
    return PodStorageHealth.of(
        server.pod("shop", "db-0"),
        List.of(server.claim("shop", "data")),
        server.list("persistentvolumes").stream().map(PersistentVolume::parse).toList(),
        server.csiNode("n1"));
  }

  /** A real API server prunes or rejects what the schema does not describe. */
  private static void assertFits(JsonNode value, JsonNode schema) {
    String type = schema.path("type").asText().replace("integer", "number");
    assertTrue(value.getNodeType().name().equalsIgnoreCase(type), value + " against " + schema);
    if (value.isArray()) {
      value.forEach(item -> assertFits(item, schema.path("items")));
    }
    for (var field : value.properties()) {
      assertFits(field.getValue(), schema.path("properties").path(field.getKey()));
    }
  }
}
