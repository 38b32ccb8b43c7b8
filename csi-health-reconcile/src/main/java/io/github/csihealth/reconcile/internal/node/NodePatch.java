package io.github.csihealth.reconcile.internal.node;

import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.write.Write;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A patch of a pod or a CSINode, or the read that precedes it after a conflict. */
record NodePatch(
    String part,
    Object content,
    HealthChange change,
    Priority priority,
    Supplier<HealthPatch> source,
    boolean isRead)
    implements Write {

  NodePatch {
    priority = change == HealthChange.MESSAGES ? Priority.ROUTINE : priority;
  }

  /** Returns the patches that change something, the most urgent first. */
  static List<NodePatch> inOrder(Stream<NodePatch> patches) {
    return patches
        .filter(patch -> patch.change != HealthChange.NONE)
        .sorted(Comparator.comparing(NodePatch::priority))
        .toList();
  }

  @Override
  public HealthPatch patch() {
    HealthPatch patch = source.get();
    return isRead ? new HealthPatch(patch.path().replaceFirst("/status$", ""), "") : patch;
  }
}
