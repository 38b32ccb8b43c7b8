/**
 * Immutable values for the health that Kubernetes stores for volumes and storage backends, with
 * their JSON. This module does no I/O and needs no Kubernetes client.
 *
 * <p>To read the health of a PersistentVolumeClaim (PVC), use {@link
 * io.github.csihealth.model.Claim}. To read that of all volumes of a pod, use {@link
 * io.github.csihealth.model.PodStorageHealth}. To report health from a driver or a controller,
 * create a {@link io.github.csihealth.model.VolumeHealthReport}. The package {@link
 * io.github.csihealth.model} lists the other types by task.
 */
@SuppressWarnings("module") // The modules that the qualified export names are built later.
module io.github.csihealth.model {
  requires static transitive org.jspecify;
  requires static com.google.errorprone.annotations; // Comes with Guava.
  requires transitive com.fasterxml.jackson.databind;
  requires com.google.common;

  uses com.fasterxml.jackson.core.JsonFactory;

  exports io.github.csihealth.model;
  exports io.github.csihealth.model.internal.json to
      io.github.csihealth.operator,
      io.github.csihealth.reconcile,
      io.github.csihealth.runtime,
      io.github.csihealth.testkit;

  // For the mappers and other reflection-based tools of users.
  opens io.github.csihealth.model;
}
