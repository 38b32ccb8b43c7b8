package io.github.csihealth.reconcile.internal.write;

import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.queue.Response;

/**
 * Identifies an object, and interprets API errors about it.
 *
 * @param kind what messages call the object, such as {@code PVC}
 * @param resource the resource in API paths and RBAC rules, such as {@code persistentvolumeclaims}
 * @param namespace empty for a cluster-scoped object
 */
public record ObjectId(String kind, String resource, String namespace, String name) {

  /** Why a write was not applied. */
  Reason reasonOf(Response response) {
    if (response.isWebPage()) {
      return Reason.UNAVAILABLE;
    }
    return switch (response.status()) {
      case 404 -> response.isNotFound(resource, name) ? Reason.GONE : Reason.UNAVAILABLE;
      case 409 -> Reason.BUSY; // A conflict with another writer is normal.
      // A patch carries the UID, so the API server rejects it if the object was recreated.
      case 422 -> response.hasCause("field", "metadata.uid") ? Reason.GONE : Reason.REFUSED;
      case 400, 413, 415 -> Reason.REFUSED; // The patch is invalid, too large or of a wrong type.
      case 401, 403 -> Reason.FORBIDDEN;
      default -> Reason.UNAVAILABLE;
    };
  }

  /** Describes a failed write, with advice. */
  public String problem(Write write, Response response) {
    String problem = response.problem(requiredPermission(write.patch()));
    return switch (response.status()) {
      case 200 -> problem + "; the response is not the " + kind;
      case 404 -> problem + "; the error is not about the " + kind + ", so check the address";
      default -> problem;
    };
  }

  /** The RBAC permission that the request needs, such as {@code patch on pods/status}. */
  private String requiredPermission(HealthPatch patch) {
    boolean isGet = patch.body().isEmpty();
    boolean isStatus = patch.path().endsWith("/" + name + "/status");
    return (isGet ? "get on " : "patch on ") + resource + (isStatus ? "/status" : "");
  }

  @Override
  public String toString() {
    return kind + " " + (namespace.isEmpty() ? "" : namespace + "/") + name;
  }
}
