package io.github.csihealth.operator;

import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.operator.ReplacementEngine.Sender;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Serves the requests of a replacement from a {@link Shop}, and plays Kubernetes' controllers. It
 * records each write that had an effect, such as {@code DELETE data-db-0} or {@code EVICT db-0}. A
 * PVC that it creates is bound at once.
 */
final class FakeShopApiServer implements Sender {
  private static final int PAGE_SIZE = 2;

  private final Shop shop;

  private final List<String> writes = new ArrayList<>();
  private final List<String> destroyed = new ArrayList<>();

  /** Objects of the kinds that a shop lacks, by a path such as {@code replicasets/db}. */
  private final Map<String, JsonNode> others = new HashMap<>();

  private final Set<String> forbidden = new HashSet<>();

  private JsonNode lastCreatedClaim;
  private int evictionStatus = 201;
  private boolean podsEnd = true;
  private boolean claimsEnd = true;
  private boolean undoesRetain;

  FakeShopApiServer(Shop shop) {
    this.shop = shop;
  }

  /** Returns each write that had an effect, since the last {@link #clearWrites}. */
  List<String> writes() {
    return Collections.unmodifiableList(writes);
  }

  void clearWrites() {
    writes.clear();
  }

  /** Returns the PVCs whose volumes were deleted with them. */
  List<String> destroyed() {
    return Collections.unmodifiableList(destroyed);
  }

  /** Returns the last PVC that was created, as it was before it was bound. */
  JsonNode lastCreatedClaim() {
    return lastCreatedClaim;
  }

  /** Serves an object of a kind that a shop lacks, at a path such as {@code replicasets/db}. */
  void serve(String path, JsonNode object) {
    others.put(path, object);
  }

  /** Lets RBAC forbid {@code statefulsets}, or resources that a shop lacks. */
  void forbid(String... resources) {
    forbidden.addAll(List.of(resources));
  }

  void allowAllResources() {
    forbidden.clear();
  }

  /** From now on, each eviction gets this status code, and its pod stays. */
  void failEvictionsWith(int code) {
    evictionStatus = code;
  }

  void allowEvictions() {
    evictionStatus = 201;
  }

  /** From now on, {@link #finishDeletions} leaves Terminating pods in place. */
  void holdTerminatingPods() {
    podsEnd = false;
  }

  void releaseTerminatingPods() {
    podsEnd = true;
  }

  /** From now on, {@link #finishDeletions} leaves Terminating PVCs in place, even unused ones. */
  void holdTerminatingClaims() {
    claimsEnd = false;
  }

  void releaseTerminatingClaims() {
    claimsEnd = true;
  }

  /** From now on, a webhook sets the reclaim policy Delete in each update of a PV. */
  void startUndoingRetain() {
    undoesRetain = true;
  }

  void stopUndoingRetain() {
    undoesRetain = false;
  }

  @Override
  public ApiAnswer send(Request request) {
    List<String> url = Splitter.on('?').splitToList(request.path());
    String path = url.get(0);
    String query = url.size() > 1 ? url.get(1) : "";
    boolean isReadOnlyKind = path.matches("/apis/.*|.*/replicationcontrollers/.*");
    if (isReadOnlyKind) {
      return serveReadOnlyKind(path.replaceFirst(".*/v1/(namespaces/shop/)?", ""), query);
    }
    List<String> segments =
        Splitter.on('/').splitToList(path.replaceFirst("/api/v1/(namespaces/shop/)?", ""));
    Resource resource =
        Map.of("pods", PODS, "persistentvolumes", VOLUMES, "persistentvolumeclaims", CLAIMS)
            .get(segments.get(0));
    JsonNode body = Response.parse(request.body());
    boolean isCollection = segments.size() == 1;
    if (isCollection) {
      return request.method().equals("GET") ? list(resource, query) : create((ObjectNode) body);
    }
    String name = segments.get(1);
    ObjectNode stored = shop.get(resource, name);
    if (stored == null) {
      return status(404);
    }
    // The body of a deletion or an eviction has preconditions; an update has them in its metadata.
    JsonNode preconditions =
        request.method().equals("PUT") ? body.path("metadata") : body.findPath("preconditions");
    for (String field : List.of("uid", "resourceVersion")) {
      if (preconditions.has(field)
          && !preconditions.get(field).equals(stored.at("/metadata/" + field))) {
        return status(409);
      }
    }
    return apply(request, resource, name, body);
  }

  private ApiAnswer apply(Request request, Resource resource, String name, JsonNode body) {
    ObjectNode stored = shop.get(resource, name);
    switch (request.method()) {
      case "PUT" -> {
        if (undoesRetain) {
          body.withObject("/spec").put("persistentVolumeReclaimPolicy", "Delete");
        }
        if (!body.equals(stored)) {
          stored = shop.put(resource, (ObjectNode) body);
          writes.add("PUT " + name);
        }
      }
      case "DELETE" -> {
        if (!body.has("dryRun")) {
          shop.terminate(resource, name);
          writes.add("DELETE " + name);
        }
      }
      case "POST" -> { // A POST to a pod is an eviction.
        boolean isRunning = !stored.path("metadata").has("deletionTimestamp");
        // Like an admission webhook, this fake recognizes a dry run only by the URL.
        if (evictionStatus == 201 && isRunning && !request.path().endsWith("?dryRun=All")) {
          shop.terminate(resource, name);
          writes.add("EVICT " + name);
        }
        return status(evictionStatus);
      }
      default -> {} // A GET changes nothing.
    }
    return new ApiAnswer(200, Map.of(), stored.toString());
  }

  /** Serves StatefulSets from the shop, and each other kind from {@link #others}. */
  private ApiAnswer serveReadOnlyKind(String path, String query) {
    if (forbidden.stream().anyMatch(path::startsWith)) {
      return status(403);
    }
    if (path.equals("statefulsets")) {
      return list(Resource.STATEFUL_SETS, query);
    }
    if (path.equals("storageclasses")) {
      return new ApiAnswer(
          200,
          Map.of(),
          "{\"metadata\": {}, \"items\": %s}"
              .formatted(Maps.filterKeys(others, key -> key.startsWith(path)).values()));
    }
    JsonNode object = others.get(path);
    return object == null ? status(404) : new ApiAnswer(200, Map.of(), object.toString());
  }

  /** Serves one page. Its token is an offset, and {@code continue} must end the query. */
  private ApiAnswer list(Resource resource, String query) {
    int offset = query.contains("continue=") ? Integer.parseInt(query.replaceFirst(".*=", "")) : 0;
    List<JsonNode> all = shop.all(resource);
    List<JsonNode> page = all.stream().skip(offset).limit(PAGE_SIZE).toList();
    int nextOffset = offset + PAGE_SIZE;
    String token = nextOffset < all.size() ? "" + nextOffset : "";
    return new ApiAnswer(
        200,
        Map.of(),
        "{\"metadata\": {\"continue\": \"%s\"}, \"items\": %s}".formatted(token, page));
  }

  private ApiAnswer create(ObjectNode claim) {
    String name = claim.at("/metadata/name").asText();
    if (shop.get(CLAIMS, name) != null) {
      return status(409);
    }
    lastCreatedClaim = claim.deepCopy();
    shop.put(CLAIMS, claim);
    shop.bind(name, Shop.DRIVER);
    writes.add("POST " + name);
    return status(201);
  }

  /** A response whose body counts as the API server's own Status. */
  static ApiAnswer status(int code) {
    return new ApiAnswer(
        code,
        Map.of(),
        "{\"kind\": \"Status\", \"metadata\": {}, \"message\": \"status " + code + "\"}");
  }

  /** Ends Terminating pods, then the PVCs that they held, and reclaims those volumes. */
  void finishDeletions() {
    for (JsonNode pod : shop.all(PODS)) {
      if (podsEnd && pod.path("metadata").has("deletionTimestamp")) {
        shop.remove(PODS, pod.at("/metadata/name").asText());
      }
    }
    for (JsonNode claim : shop.all(CLAIMS)) {
      String name = claim.at("/metadata/name").asText();
      boolean isUsedByScheduledPod =
          shop.all(PODS).stream()
              .anyMatch(pod ->
                  pod.at("/spec").has("nodeName")
                      && pod.findValuesAsText("claimName").contains(name));
      if (claimsEnd && claim.path("metadata").has("deletionTimestamp") && !isUsedByScheduledPod) {
        String volume = shop.volumeOf(name);
        shop.remove(CLAIMS, name);
        shop.set(VOLUMES, volume, "/status", "{'phase': 'Released'}");
        if (shop.get(VOLUMES, volume)
            .at("/spec/persistentVolumeReclaimPolicy")
            .asText()
            .equals("Delete")) {
          destroyed.add(name);
        }
      }
    }
  }
}
