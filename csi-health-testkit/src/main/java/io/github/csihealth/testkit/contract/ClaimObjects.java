package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.TestClaim.PVC_RESOURCE;
import static io.github.csihealth.testkit.contract.TestClaim.PV_RESOURCE;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.internal.VolumeObjects;
import io.github.csihealth.testkit.internal.VolumeVariant;
import java.util.UUID;

/**
 * One PVC and its PV on the API server. This class creates, changes and deletes them as Kubernetes
 * or an administrator would, bypassing HTTP, so that none of it counts as a request of the
 * controller.
 */
final class ClaimObjects {
  /** The namespace of a PV. */
  private static final String CLUSTER_SCOPE = "";

  private final InMemoryApiServer server;

  /** The driver whose volumes the controller under test monitors. */
  private final String monitoredDriver;

  private final String namespace;
  private final String name;
  private final String handle;
  private final VolumeVariant variant;
  private final VolumeObjects manifests;

  /** The name of the PV that this class creates, changes and deletes. */
  private String volumeName;

  /**
   * Prepares the objects, without creating them.
   *
   * @param number makes the name of the PV unique, even if the PVC's name is used again
   */
  ClaimObjects(
      ContractEnvironment environment,
      String namespace,
      String name,
      String handle,
      int number,
      VolumeVariant variant) {
    server = environment.server();
    monitoredDriver = environment.driverName();
    this.namespace = namespace;
    this.name = name;
    this.handle = handle;
    this.variant = variant;
    volumeName = variant.volumeName(namespace + "-" + name + "-" + number);
    manifests = new VolumeObjects(namespace, name, UUID.randomUUID().toString());
  }

  String namespace() {
    return namespace;
  }

  String name() {
    return name;
  }

  String handle() {
    return handle;
  }

  VolumeVariant variant() {
    return variant;
  }

  String volumeName() {
    return volumeName;
  }

  /** Replaces the generated name of the PV. Call this before the PV is created. */
  void setVolumeName(String volumeName) {
    this.volumeName = volumeName;
  }

  /**
   * Creates the PV.
   *
   * @param csiDriver its {@code spec.csi.driver}, which need not be the monitored driver
   */
  void createVolume(String csiDriver, String phase) {
    ObjectNode volume = manifests.volume(volumeName, csiDriver, handle, phase);
    server.create(variant.adaptVolume(volume, csiDriver).toString());
  }

  /**
   * Creates the PVC and its health in one write, so that a controller never sees the PVC without
   * that health.
   *
   * @param requestedPv the PVC's {@code spec.volumeName}, or empty for none. It need not be this
   *     object's PV: a fixture can name the PV of another PVC, or one that does not exist
   */
  void createClaim(String requestedPv, String phase, VolumeHealthStatus health) {
    ObjectNode claim = manifests.claim(requestedPv, phase, health);
    server.create(variant.adaptClaim(claim, monitoredDriver).toString());
  }

  /**
   * Deletes the PVC or the PV, if the variant calls for that object to be Terminating. A finalizer
   * then keeps the object.
   */
  void beginTerminationOfVariant() {
    if (variant.state() == VolumeVariant.State.TERMINATING) {
      server.delete(PVC_RESOURCE, namespace, name);
    } else if (variant.state() == VolumeVariant.State.VOLUME_TERMINATING) {
      server.delete(PV_RESOURCE, CLUSTER_SCOPE, volumeName);
    }
  }

  /** Creates the PV and binds the Pending PVC to it, in the order of dynamic provisioning. */
  void bind() {
    createVolume(monitoredDriver, "Pending");
    server.patchStatus(
        PV_RESOURCE, CLUSTER_SCOPE, volumeName, "{\"status\": {\"phase\": \"Bound\"}}");
    server.patch(
        PVC_RESOURCE, namespace, name, "{\"spec\": {\"volumeName\": \"" + volumeName + "\"}}");
    patchClaimStatus("\"phase\": \"Bound\"");
  }

  /**
   * Marks the PV Released, as Kubernetes does a moment after the PVC is deleted. The claimRef
   * stays.
   */
  void releaseVolume() {
    if (server.get(PV_RESOURCE, CLUSTER_SCOPE, volumeName).isPresent()) {
      server.patchStatus(
          PV_RESOURCE, CLUSTER_SCOPE, volumeName, "{\"status\": {\"phase\": \"Released\"}}");
    }
  }

  void deleteClaim() {
    purge(PVC_RESOURCE, namespace, name);
  }

  void deleteClaimAndVolume() {
    deleteClaim();
    purge(PV_RESOURCE, CLUSTER_SCOPE, volumeName);
  }

  /**
   * Deletes an object if it exists, even if it has finalizers.
   *
   * @param scope the object's namespace, or {@link #CLUSTER_SCOPE}
   */
  private void purge(String resource, String scope, String objectName) {
    server.delete(resource, scope, objectName);
    if (server.get(resource, scope, objectName).isPresent()) {
      server.patch(resource, scope, objectName, "{\"metadata\": {\"finalizers\": null}}");
    }
  }

  void setCapacity(int gibibytes) {
    patchClaimStatus("\"capacity\": {\"storage\": \"" + gibibytes + "Gi\"}");
  }

  void eraseHealth() {
    patchClaimStatus("\"healthStatus\": null");
  }

  private void patchClaimStatus(String field) {
    server.patchStatus(PVC_RESOURCE, namespace, name, "{\"status\": {" + field + "}}");
  }
}
