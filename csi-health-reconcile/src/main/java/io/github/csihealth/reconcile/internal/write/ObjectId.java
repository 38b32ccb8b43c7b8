package io.github.csihealth.reconcile.internal.write;

import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.queue.Response;

/** Identifies an object, and interprets API errors about it. Messages use its kind, such as PVC. */
public record ObjectId(String kind, String resource, String namespace, String name) {

  /** Why a write was not applied. */
  Reason reasonOf(Response response) {
    if (response.isWebPage()) {
      return Reason.UNAVAILABLE;
    }
    return switch (response.status()) {
      case 404 -> response.isNotFound(resource, name) ? Reason.GONE : Reason.UNAVAILABLE;
      case 409 -> Reason.BUSY; // A conflict with another writer is normal.
      case 422 -> response.hasCause("field", "metadata.uid") ? Reason.GONE : Reason.REFUSED;
      case 400, 413, 415 -> Reason.REFUSED;
      case 401, 403 -> Reason.FORBIDDEN;
      default -> Reason.UNAVAILABLE;
    };
  }

  /** Describes a failed write, with advice. */
  public String problem(Write write, Response response) {
    HealthPatch patch = write.patch();
    String verb = patch.body().isEmpty() ? "get on " : "patch on ";
    return response.problem(
            verb + resource + (patch.path().endsWith("/" + name + "/status") ? "/status" : ""))
        + switch (response.status()) {
          case 200 -> "; the response is not the " + kind;
          case 404 -> "; the error is not about the " + kind + ", so check the address";
          default -> "";
        };
  }

  @Override
  public String toString() {
    return kind + " " + (namespace.isEmpty() ? "" : namespace + "/") + name;
  }
}
