package io.github.csihealth.reconcile.controller;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.NodeHealthController;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EarlierWarningTest {

  @Test
  void aDriversTextIsNotReadAsACondition() throws Exception {
    var controller = NodeHealthController.builder("node").build();
    controller.observePod(
        new JsonMapper()
            .readTree(
                """
                {"metadata": {"namespace": "shop", "name": "db", "uid": "1", "resourceVersion": "1"}, "status": {"phase": "Running"},
                 "spec": {"nodeName": "node", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]}}
                """));
    controller.loadEventHistory();
    String events =
        """
        {"items": [{"metadata": {"namespace": "shop", "name": "e", "annotations": {"csihealth.github.io/conditions": "DataLoss/Corrupt"}},
          "involvedObject": {"kind": "Pod", "name": "db", "uid": "1", "fieldPath": "spec.volumes{data}"},
          "reason": "VolumeHealthAbnormal", "message": "Volume data has DataLoss/Corrupt: it was, Inaccessible/MountHung: once"}]}
        """;
    controller.sendDue(
        request -> new ApiAnswer(200, Map.of(), events),
        () -> Instant.parse("2026-03-01T10:00:00Z"));

    assertThat(controller.earlierWarning("1", "data").conditions())
        .extracting(VolumeHealthCondition::reason)
        .containsExactly("Corrupt");
  }
}
