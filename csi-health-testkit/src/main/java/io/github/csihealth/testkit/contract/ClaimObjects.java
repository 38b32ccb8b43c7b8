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
  private final String driverName;
  private final String namespace;
  private final String name;
  private final String handle;
  private final VolumeVariant variant;
  private final VolumeObjects manifests;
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
    driverName = environment.driverName();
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

  /** Call this before the PV is created. */
  void setVolumeName(String volumeName) {
    this.volumeName = volumeName;
  }

  void createVolume(String driver, String phase) {
    ObjectNode volume = manifests.volume(volumeName, driver, handle, phase);
    server.create(variant.adaptVolume(volume, driver).toString());
  }

  /** Creates the PVC with its health in one write, so that a controller never sees it without. */
  void createClaim(String specVolumeName, String phase, VolumeHealthStatus health) {
    ObjectNode claim = manifests.claim(specVolumeName, phase, health);
    server.create(variant.adaptClaim(claim, driverName).toString());
  }

  /** Deletes the PVC or the PV if the variant is Terminating. A finalizer then keeps the object. */
  void beginTerminationOfVariant() {
    if (variant.state() == VolumeVariant.State.TERMINATING) {
      server.delete(PVC_RESOURCE, namespace, name);
    } else if (variant.state() == VolumeVariant.State.VOLUME_TERMINATING) {
      server.delete(PV_RESOURCE, CLUSTER_SCOPE, volumeName);
    }
  }

  /** Creates the PV and binds the Pending PVC to it, in the order of dynamic provisioning. */
  void bind() {
    createVolume(driverName, "Pending");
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

  /** Deletes an object if it exists, even if it has finalizers. */
  private void purge(String resource, String inNamespace, String object) {
    server.delete(resource, inNamespace, object);
    if (server.get(resource, inNamespace, object).isPresent()) {
      server.patch(resource, inNamespace, object, "{\"metadata\": {\"finalizers\": null}}");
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
