package io.github.csihealth.runtime.internal.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.MonitorException.Reason;
import io.github.csihealth.runtime.internal.client.ApiCaller;
import io.github.csihealth.runtime.internal.client.ListWatcher;
import io.github.csihealth.runtime.internal.client.Responses;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import java.util.LinkedHashSet;
import java.util.List;

/** Checks at startup that RBAC allows what a monitor will need. */
record PermissionCheck(ApiCaller api, Supervisor supervisor) {

  private static final String REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";

  /** The attributes of a SelfSubjectAccessReview. Those that do not apply are empty. */
  private record Access(
      String verb,
      String group,
      String resource,
      String subresource,
      String namespace,
      String name) {

    static Access toClaims(String subresource, String namespace) {
      return new Access("patch", "", "persistentvolumeclaims", subresource, namespace, "");
    }

    static Access toLease(String verb, String namespace, String name) {
      return new Access(verb, "coordination.k8s.io", "leases", "", namespace, name);
    }

    String review() {
      ObjectNode review =
          ApiCaller.JSON
              .createObjectNode()
              .put("apiVersion", "authorization.k8s.io/v1")
              .put("kind", "SelfSubjectAccessReview");
      review
          .putObject("spec")
          .putObject("resourceAttributes")
          .put("verb", verb)
          .put("group", group)
          .put("resource", resource)
          .put("subresource", subresource)
          .put("namespace", namespace)
          .put("name", name);
      return review.toString();
    }
  }

  /** Tries it, because the API server may reject the reviews of a user that it does not know. */
  void requireWatches(String claimSelector) throws ApiException, InterruptedException {
    ListWatcher.builder(ApiCaller.VOLUMES).checkAccess(api, supervisor);
    ListWatcher.builder(ApiCaller.CLAIMS).labelSelector(claimSelector).checkAccess(api, supervisor);
  }

  /**
   * The permission to patch PVCs, everywhere or at least in one namespace that has some.
   *
   * @param subresource empty for the PVCs themselves
   */
  void requireClaims(String subresource) throws ApiException, MonitorFailure, InterruptedException {
    Access everywhere = Access.toClaims(subresource, "");
    if (!isAllowed(everywhere) && !isAllowedSomewhere(subresource)) {
      throw missing(everywhere);
    }
  }

  private boolean isAllowedSomewhere(String subresource) throws ApiException, InterruptedException {
    for (String namespace : namespacesOfClaims()) {
      if (isAllowed(Access.toClaims(subresource, namespace))) {
        return true;
      }
    }
    return false;
  }

  private List<String> namespacesOfClaims() throws ApiException, InterruptedException {
    var namespaces = new LinkedHashSet<String>();
    ListWatcher.Builder claims =
        ListWatcher.builder(ApiCaller.CLAIMS)
            .onChange(claim -> namespaces.add(claim.at("/metadata/namespace").asText()));
    informer(claims).list();
    return List.copyOf(namespaces);
  }

  private ListWatcher informer(ListWatcher.Builder options) {
    return options.build(api, supervisor);
  }

  /** The permissions to hold a Lease. Creating it is needed only if it does not exist. */
  void requireLease(String namespace, String name)
      throws ApiException, MonitorFailure, InterruptedException {
    for (String verb : List.of("get", "update")) {
      Access access = Access.toLease(verb, namespace, name);
      if (!isAllowed(access)) {
        throw missing(access);
      }
    }
    // No role can name what is to be created.
    Access create = Access.toLease("create", namespace, "");
    if (!isAllowed(create) && !exists(namespace, name)) {
      throw missing(create);
    }
  }

  boolean mayListEvents() throws ApiException, InterruptedException {
    return isAllowed(new Access("list", "", "events", "", "", ""));
  }

  private boolean exists(String namespace, String name) throws ApiException, InterruptedException {
    String path = ApiCaller.leases(namespace) + "/" + name;
    return api.send("GET", path, "", 404).status() != 404;
  }

  /**
   * True also if the API server or a gateway rejects the review: then the requests themselves will
   * show.
   */
  private boolean isAllowed(Access access) throws ApiException, InterruptedException {
    try {
      ApiAnswer response = api.send("POST", REVIEWS, access.review());
      JsonNode review = Responses.objectIn(response, "SelfSubjectAccessReview", "status");
      if (!review.has("status")) {
        throw ApiException.of(new IllegalStateException("the response is not an access review"));
      }
      return review.at("/status/allowed").asBoolean();
    } catch (ApiException e) {
      if (e.status() == 403 || e.status() == 404) {
        return true;
      }
      throw e.forRequest("POST", REVIEWS);
    }
  }

  private MonitorFailure missing(Access access) {
    String what = access.resource + (access.subresource.isEmpty() ? "" : "/" + access.subresource);
    String where = access.namespace.isEmpty() ? "" : " in namespace " + access.namespace;
    return new MonitorFailure(
        Reason.MISSING_PERMISSION,
        "no permission to %s %s%s at %s".formatted(access.verb, what, where, api.server()),
        "grant it to the monitor's service account",
        null);
  }
}
