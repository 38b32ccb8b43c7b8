package io.github.csihealth.reconcile.internal.node;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.ControllerLog;
import io.github.csihealth.reconcile.internal.write.ObjectWriter;
import io.github.csihealth.reconcile.internal.write.WriteTask;
import java.time.Duration;

/** A pod or a CSINode, which schedules its own writes. */
public abstract class NodeObject<T> extends ObjectWriter<T, NodePatch> {
  final NodeContext node;
  final ControllerLog log;
  private final WriteTask<NodePatch> task;

  NodeObject(String uid, T empty, NodeContext node) {
    super(uid, empty, node.patches().time, Duration.ZERO);
    this.node = node;
    log = node.patches().log;
    task = new WriteTask<>(this, node.patches(), reason -> refresh());
  }

  public void observe(JsonNode json) {
    observe(ObjectFields.uid(json), ObjectFields.resourceVersion(json), read(json));
    refresh();
  }

  /** Schedules or cancels the next write, after a change of the object or of its desired health. */
  void refresh() {
    missingWrites().stream()
        .findFirst()
        .map(NodePatch::priority)
        .ifPresentOrElse(task::schedule, task::cancel);
  }

  public boolean hasPendingWrite() {
    return missingWrites().stream().anyMatch(write -> write.change() != HealthChange.MESSAGES);
  }
}
