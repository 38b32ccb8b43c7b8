package io.github.csihealth.reconcile.internal.node;

import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.write.Write;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A patch of a pod or a CSINode, or the read that precedes it after a conflict.
 *
 * @param priority the priority of the transition; a patch of messages alone is always routine
 * @param patchBuilder builds the patch, which is put off until the patch is sent
 * @param readsFirst whether to send a GET instead, because the patch would be built from an
 *     outdated copy of the object
 */
record NodePatch(
    String part,
    Object content,
    HealthChange change,
    Priority priority,
    Supplier<HealthPatch> patchBuilder,
    boolean readsFirst)
    implements Write {

  NodePatch {
    if (change == HealthChange.MESSAGES) {
      priority = Priority.ROUTINE;
    }
  }

  /** Returns the patches that change something, the most urgent first. */
  static List<NodePatch> neededByUrgency(Stream<NodePatch> patches) {
    return patches
        .filter(patch -> patch.change != HealthChange.NONE)
        .sorted(Comparator.comparing(NodePatch::priority))
        .toList();
  }

  /**
   * Builds the patch for a part of an object, whatever health the object stores there.
   *
   * <p>{@link HealthPatch} rejects unknown health in place of a stored fault. The controller needs
   * such a patch if the fault has ended, and a check fails before the recovery is written.
   *
   * @param absent the status that clears the health
   * @param patchOf builds a patch from the JSON of an object, and the health to store
   */
  static <H extends Health<?>> HealthPatch overwriting(
      String object, H health, H absent, BiFunction<String, H, HealthPatch> patchOf) {
    if (health.state() != HealthState.UNKNOWN) {
      return patchOf.apply(object, health);
    }
    // The body of this patch stands in for the object without that health. It has the object's
    // resourceVersion and other entries, but not the name for the path.
    HealthPatch clearing = patchOf.apply(object, absent);
    return new HealthPatch(clearing.path(), patchOf.apply(clearing.body(), health).body());
  }

  @Override
  public boolean isRead() {
    return readsFirst;
  }

  @Override
  public HealthPatch patch() {
    HealthPatch patch = patchBuilder.get();
    return readsFirst ? asGet(patch) : patch;
  }

  /** Returns a GET of the patch's object: a request without the subresource and without a body. */
  private static HealthPatch asGet(HealthPatch patch) {
    return new HealthPatch(patch.path().replaceFirst("/status$", ""), /* body= */ "");
  }
}
