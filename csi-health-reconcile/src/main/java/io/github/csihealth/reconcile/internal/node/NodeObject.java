package io.github.csihealth.reconcile.internal.node;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.ControllerLog;
import io.github.csihealth.reconcile.internal.write.ObjectWriter;
import io.github.csihealth.reconcile.internal.write.WriteTask;
import java.util.List;

/** A pod or a CSINode, which schedules its own writes. */
public abstract class NodeObject<T> extends ObjectWriter<T, NodePatch> {
  final NodeContext context;
  final ControllerLog log;
  private final WriteTask<NodePatch> task;

  /** Creates a writer, whose copy of the object is {@code empty} until the first is observed. */
  NodeObject(String uid, T empty, NodeContext context) {
    super(uid, empty, context.patches().time());
    this.context = context;
    log = context.patches().log();
    task = new WriteTask<>(this, context.patches(), reason -> refresh());
  }

  public void observe(JsonNode json) {
    observe(ObjectFields.uid(json), ObjectFields.resourceVersion(json), read(json));
    refresh();
  }

  /**
   * Returns the writes that {@link #newest} lacks, the most urgent first. Unlike {@link
   * #prepareWrites}, this must not change any state, because queries call it too.
   */
  abstract List<NodePatch> planWrites();

  @Override
  protected final List<NodePatch> prepareWrites() {
    return planWrites();
  }

  /** Schedules or cancels the next write, after a change of the object or of its desired health. */
  void refresh() {
    List<NodePatch> mostUrgentFirst = planWrites();
    if (mostUrgentFirst.isEmpty()) {
      task.cancel();
    } else {
      task.schedule(mostUrgentFirst.get(0).priority());
    }
  }

  /** Whether a transition is not stored yet. A change of messages alone does not count. */
  public boolean hasPendingWrite() {
    return planWrites().stream().anyMatch(write -> write.change() != HealthChange.MESSAGES);
  }
}
