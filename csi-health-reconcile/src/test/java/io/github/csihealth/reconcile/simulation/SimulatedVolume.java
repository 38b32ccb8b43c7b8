package io.github.csihealth.reconcile.simulation;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A PVC, or one volume of a pod, for the checks that both controllers share.
 *
 * @param object the name of the PVC or the pod
 * @param fieldPath the part of the object that the volume's Events name; empty for a PVC
 * @param messagePrefix the start of the messages of the volume's Events
 * @param reporter passes a report about the volume to the controller
 * @param stored reads the conditions that the object stores for the volume
 */
record SimulatedVolume(
    String object,
    String fieldPath,
    String messagePrefix,
    Consumer<VolumeHealthReport> reporter,
    Supplier<List<VolumeHealthCondition>> stored) {

  @Override
  public String toString() {
    return object + fieldPath;
  }
}
