package io.github.csihealth.examples.monitor.kubernetes;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.examples.monitor.telemetry.ExitException.Code;
import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * Asks the API server at the start for what the monitor needs to write. What it lists shows by
 * itself whether that is allowed.
 */
public record Rights(KubernetesClient client) {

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
          ApiClient.JSON
              .createObjectNode()
              .put("apiVersion", "authorization.k8s.io/v1")
              .put("kind", "SelfSubjectAccessReview");
      review
          .withObject("/spec/resourceAttributes")
          .put("verb", verb)
          .put("group", group)
          .put("resource", resource)
          .put("subresource", subresource)
          .put("namespace", namespace)
          .put("name", name);
      return review.toString();
    }
  }

  /**
   * The right to patch claims, everywhere or at least in one namespace that has some.
   *
   * @param subresource empty for the claims themselves
   */
  public void requireClaims(String subresource) throws ExitException, InterruptedException {
    Access everywhere = Access.toClaims(subresource, "");
    if (!isAllowed(everywhere) && !isAllowedSomewhere(subresource)) {
      throw missing(everywhere);
    }
  }

  private boolean isAllowedSomewhere(String subresource)
      throws ExitException, InterruptedException {
    for (String namespace : namespacesOfClaims()) {
      if (isAllowed(Access.toClaims(subresource, namespace))) {
        return true;
      }
    }
    return false;
  }

  private List<String> namespacesOfClaims() throws ExitException, InterruptedException {
    var namespaces = new LinkedHashSet<String>();
    try (var claims =
        Informer.ofClaims(
            client,
            "",
            claim -> namespaces.add(claim.at("/metadata/namespace").asText()),
            deleted -> {})) {
      claims.list();
      return List.copyOf(namespaces);
    } catch (RuntimeException | IOException e) {
      throw Cluster.failure(client, e);
    }
  }

  /** The rights to hold a lease. To create it is needed only if it is not there. */
  public void requireLease(String namespace, String name)
      throws ExitException, InterruptedException {
    for (String verb : List.of("get", "update")) {
      Access right = Access.toLease(verb, namespace, name);
      if (!isAllowed(right)) {
        throw missing(right);
      }
    }
    // No role can name what is to be created.
    Access create = Access.toLease("create", namespace, "");
    if (!isAllowed(create) && !exists(namespace, name)) {
      throw missing(create);
    }
  }

  public boolean mayListEvents() throws ExitException, InterruptedException {
    return isAllowed(new Access("list", "", "events", "", "", ""));
  }

  private boolean exists(String namespace, String name) throws ExitException {
    try {
      return client.leases().inNamespace(namespace).withName(name).get() != null;
    } catch (RuntimeException e) {
      throw Cluster.failure(client, e);
    }
  }

  /** True also if the API server does not let us ask: then the requests themselves will tell. */
  private boolean isAllowed(Access right) throws ExitException, InterruptedException {
    try {
      ApiAnswer response =
          new ApiClient(client).sendOrThrow("POST", REVIEWS, right.review(), 403, 404);
      if (response.status() / 100 != 2) {
        return true;
      }
      return ApiClient.JSON
          .readTree(response.body())
          .required("status")
          .path("allowed")
          .asBoolean();
    } catch (IOException | RuntimeException e) {
      throw Cluster.failure(client, e);
    }
  }

  private ExitException missing(Access right) {
    String what = right.resource + (right.subresource.isEmpty() ? "" : "/" + right.subresource);
    String where = right.namespace.isEmpty() ? "" : " in namespace " + right.namespace;
    return new ExitException(
        Code.NO_PERMISSION,
        "no permission to %s %s%s at %s: see deploy/sidecar/rbac.yaml"
            .formatted(right.verb, what, where, client.getMasterUrl()));
  }
}
