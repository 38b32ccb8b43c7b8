package io.github.csihealth.operator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.net.UrlEscapers;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.internal.client.ApiCaller;
import io.github.csihealth.runtime.internal.client.ApiPaths;
import io.github.csihealth.runtime.internal.client.Json;
import io.github.csihealth.runtime.internal.client.ListWatcher;
import io.github.csihealth.runtime.internal.client.Responses;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Knows the API paths of the resources of a {@link ClusterView}, and lists their objects.
 *
 * @param namespaces the namespaces whose PVCs and pods are watched, or only {@link #ALL_NAMESPACES}
 * @param trustedNamespaces the namespaces whose heartbeats are trusted
 */
record ClusterReader(
    ApiCaller api, Set<String> namespaces, Set<String> trustedNamespaces, Supervisor supervisor) {

  /** The namespace of a cluster-wide list or watch, as in the Kubernetes API. */
  static final String ALL_NAMESPACES = "";

  /** Whether only some namespaces are watched. */
  boolean isNamespaceScoped() {
    return !namespaces.contains(ALL_NAMESPACES);
  }

  /** Returns a builder for a resource. A cluster-scoped resource ignores the namespace. */
  ListWatcher.Builder informer(Resource resource, String namespace) {
    String scope =
        namespace.equals(ALL_NAMESPACES)
            ? ""
            : "namespaces/" + UrlEscapers.urlPathSegmentEscaper().escape(namespace) + "/";
    String path =
        switch (resource) {
          case HEARTBEATS -> "/apis/coordination.k8s.io/v1/" + scope + "leases";
          case PODS -> "/api/v1/" + scope + "pods";
          case STATEFUL_SETS -> "/apis/apps/v1/" + scope + "statefulsets";
          case DISRUPTION_BUDGETS -> "/apis/policy/v1/" + scope + "poddisruptionbudgets";
          case CSI_NODES -> "/apis/storage.k8s.io/v1/csinodes";
          case CLAIMS -> "/api/v1/" + scope + "persistentvolumeclaims";
          case VOLUMES -> ApiPaths.VOLUMES;
        };
    ListWatcher.Builder informer = ListWatcher.builder(path);
    return resource == Resource.HEARTBEATS ? informer.labelSelector(Heartbeat.LABEL) : informer;
  }

  /**
   * Lists the objects of a resource that a decision about a PVC in this namespace needs. Heartbeats
   * and PVCs are also listed in other namespaces, so the argument is ignored for them. Of each PVC,
   * only the metadata that identifies it is returned.
   */
  List<JsonNode> list(Resource resource, String namespace)
      throws ApiException, InterruptedException {
    if (resource == Resource.HEARTBEATS) {
      return listHeartbeats();
    }
    if (resource == Resource.CLAIMS) {
      return listClaimIdentities();
    }
    var objects = new ArrayList<JsonNode>();
    forEachObject(resource, namespace, objects::add);
    return objects;
  }

  void logFailedList(Resource resource, ApiException error) {
    String problem = "cannot list " + resource;
    supervisor
        .log()
        .warnThrottled(/* topic= */ problem + error.status(), problem + ": " + error.getMessage());
  }

  /**
   * Returns why a list has failed, for the message of a decision. A failed connection gets a fixed
   * text, because its own message varies from call to call.
   */
  static String causeOf(ApiException error) {
    return Responses.hasNoStatus(error)
        ? "the API server does not respond"
        : String.valueOf(error.getMessage());
  }

  /** Lists the PVCs of all watched namespaces. */
  private List<JsonNode> listClaimIdentities() throws ApiException, InterruptedException {
    var identities = new ArrayList<JsonNode>();
    for (String namespace : namespaces) {
      forEachObject(Resource.CLAIMS, namespace, claim -> identities.add(identityOf(claim)));
    }
    return identities;
  }

  /**
   * Lists the heartbeats of the trusted namespaces. It skips a namespace that RBAC forbids, and
   * fails for that reason only if all are forbidden.
   *
   * <p>If no namespace is trusted, it lists the heartbeats of the watched namespaces. Those may be
   * forged, so a decision never takes them as proof that health is fresh. They can still show that
   * health is stale, which blocks a replacement.
   */
  private List<JsonNode> listHeartbeats() throws ApiException, InterruptedException {
    var heartbeats = new ArrayList<JsonNode>();
    Set<String> scopes = trustedNamespaces.isEmpty() ? namespaces : trustedNamespaces;
    int forbidden = 0;
    for (String scope : scopes) {
      try {
        forEachObject(Resource.HEARTBEATS, scope, heartbeats::add);
      } catch (ApiException e) {
        if (!Responses.isForbidden(e)) {
          throw e;
        }
        forbidden++;
        if (forbidden == scopes.size()) {
          throw e;
        }
        supervisor
            .log()
            .warnThrottled(
                "no permission to list Leases in " + scope + ", which counts as no heartbeat");
      }
    }
    return heartbeats;
  }

  private void forEachObject(Resource resource, String namespace, Consumer<JsonNode> action)
      throws ApiException, InterruptedException {
    informer(resource, namespace).onChange(action).build(api, supervisor).list();
  }

  /**
   * Keeps only the metadata that identifies a PVC, because the whole PVCs of a large cluster would
   * take much memory.
   */
  private static JsonNode identityOf(JsonNode object) {
    ObjectNode identity = Json.MAPPER.createObjectNode();
    ObjectNode metadata = identity.putObject("metadata");
    for (String field : List.of("namespace", "name", "uid", "resourceVersion")) {
      metadata.set(field, object.path("metadata").get(field));
    }
    return identity;
  }
}
