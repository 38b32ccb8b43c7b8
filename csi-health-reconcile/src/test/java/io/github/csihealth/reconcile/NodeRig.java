package io.github.csihealth.reconcile;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;
import java.util.Map;

/** A node controller on a {@link SimulatedApi}. Each pod has the volumes "data" and "logs". */
final class NodeRig extends Rig {
  static final String NODE = "node-1";

  final NodeHealthController.Builder options = NodeHealthController.builder(NODE).log(this::log);
  NodeHealthController controller = options.build();

  void createPod(String name) {
    api.createNodeObject(
        name,
        """
        {'kind': 'Pod', 'metadata': {'namespace': 'shop'}, 'status': {'phase': 'Running'},
         'spec': {'nodeName': 'node-1', 'volumes': [
           {'name': 'data', 'persistentVolumeClaim': {'claimName': 'data'}},
           {'name': 'logs', 'persistentVolumeClaim': {'claimName': 'logs'}}]}}
        """);
    deliver();
  }

  void restart() {
    controller = options.build();
    api.nodeWatch.clear();
    api.nodeObjects.values().forEach(this::observe);
  }

  void observe(JsonNode object) {
    if (object.path("kind").asText().equals("Pod")) {
      controller.observePod(object);
    } else {
      controller.observeCsiNode(object);
    }
  }

  Pod pod(String name) {
    return Pod.fromTree(api.nodeObjects.get(name));
  }

  void report(String pod, String volume, Map<String, VolumeHealthReport> checks) {
    controller.report(pod(pod).uid(), volume, checks, now);
  }

  List<VolumeHealthCondition> health(String pod, String volume) {
    return controller.health(pod(pod).uid(), volume).conditions().stream()
        .filter(VolumeHealthCondition::isKnown)
        .toList();
  }

  @Override
  HealthController controller() {
    return controller;
  }

  @Override
  void deliver() {
    while (isWatching && !api.nodeWatch.isEmpty()) {
      observe(api.nodeWatch.remove());
    }
  }
}
