package example;

import static example.Uses.show;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.github.csihealth.csi.mount.StorageLayer;
import io.github.csihealth.model.*;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.runtime.Informer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.json.JsonMapper;

class JsonUses {
  private static final String CLAIM =
      """
      {"metadata": {"namespace": "shop", "name": "data", "managedFields": [{"fieldsV1": %s}]},
       "status": {"healthStatus": {"healthConditions": [{"status": "DataLoss", "reason": "Lost"}]}}}
      """;

  private static final String POD =
      """
      {"metadata": {"namespace": "shop", "name": "db"},
       "spec": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}}
      """;

  private static final String POLICY =
      """
      kind: CSIDriver
      metadata: {name: disk.example.com}
      spec: {healthSchedulingPolicy: {rules: [{status: StorageUnreachable}]}}
      """;

  static void print() {
    var two = new ObjectMapper();
    var three = new JsonMapper();
    for (Object value : values()) {
      show("Jackson 2 writes", () -> two.writeValueAsString(value));
      show("Jackson 2 reads", () -> two.readValue(two.writeValueAsString(value), value.getClass()));
      show("Jackson 3 writes", () -> three.writeValueAsString(value));
      show(
          "Jackson 3 reads",
          () -> three.readValue(three.writeValueAsString(value), value.getClass()));
    }
    show("a value of the engine", () -> three.writeValueAsString(new ApiAnswer(200, Map.of(), "")));
    show("an alias", () -> two.readValue("\"DataLoss\"", VolumeHealthStatusType.class));
    show("an alias", () -> three.readValue("\"ReadWriteOnce\"", AccessMode.class));
    show("a long key", () -> claim("{\"" + "k".repeat(60_000) + "\": {}}").health());
    show("deep nesting", () -> claim("{\"a\":".repeat(2000) + "1" + "}".repeat(2000)).health());
    show("a YAML policy", () -> HealthSchedulingPolicy.parse(POLICY));
  }

  private static Claim claim(String fields) {
    return Claim.parse(CLAIM.formatted(fields));
  }

  private static List<Object> values() {
    var lost = new VolumeHealthCondition(DATA_LOSS, "Lost", "3 blocks");
    var slow = new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "");
    return List.of(
        lost,
        slow,
        VolumeHealthReport.of(lost),
        StorageHealthReport.of(slow),
        HealthReconciler.reconcile(
            VolumeHealthStatus.ABSENT, VolumeHealthReport.of(lost), Instant.EPOCH),
        new StorageHealthStatus(List.of(slow)),
        PodStorageHealth.of(Pod.parse(POD), List.of(claim("{}")), List.of(), (CsiNode) null),
        new StatusCondition("StorageHealthy", "False", 1, "", "Lost", ""),
        new StorageLayer("sda", "disk", "", List.of()),
        new Informer.ObjectId("shop", "data", "1"));
  }
}
