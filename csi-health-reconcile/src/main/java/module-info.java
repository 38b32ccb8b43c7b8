/**
 * The rules for storing volume health. This module does no I/O, reads no clock and does not depend
 * on gRPC, so it works with any Kubernetes client or framework.
 *
 * <p>Most users should start with {@code csi-health-runtime}, which runs these rules on a
 * Kubernetes client. To write health to PersistentVolumeClaims with your own I/O, use {@link
 * io.github.csihealth.reconcile.ClaimHealthController} or {@link
 * io.github.csihealth.reconcile.ClaimHealthWriter}. The package {@link
 * io.github.csihealth.reconcile} explains which type to use when.
 */
@SuppressWarnings("module") // The modules that the qualified exports name are built later.
module io.github.csihealth.reconcile {
  requires static transitive org.jspecify;
  requires static com.google.errorprone.annotations; // Comes with Guava.
  requires transitive io.github.csihealth.model;
  requires com.fasterxml.jackson.databind;
  requires com.google.common;

  exports io.github.csihealth.reconcile;
  exports io.github.csihealth.reconcile.internal.heartbeat to
      io.github.csihealth.operator;
  exports io.github.csihealth.reconcile.internal.objects to
      io.github.csihealth.operator;
  exports io.github.csihealth.reconcile.internal.queue to
      io.github.csihealth.operator,
      io.github.csihealth.runtime;
}
