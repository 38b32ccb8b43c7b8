package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.operator.internal.objects.StorageClassFields.NO_CLASS;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.net.UrlEscapers;
import io.github.csihealth.operator.internal.objects.LifecycleFields;
import io.github.csihealth.operator.internal.objects.StorageClassFields;
import io.github.csihealth.operator.internal.safety.Owner;
import io.github.csihealth.operator.internal.safety.WorkloadPod;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The requests of a replacement in one namespace. A method throws {@link Failure} if its request
 * fails.
 *
 * @param isClaimInView whether the watch of PVCs has the PVC with this name
 */
public record ClusterRequests(
    String namespace, Function<Request, Response> sender, Predicate<String> isClaimInView) {
  private static final String VOLUMES = "/api/v1/persistentvolumes";
  private static final String STORAGE_CLASSES = "/apis/storage.k8s.io/v1/storageclasses";
  private static final String ACCESS_REVIEWS =
      "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
  private static final String APPS = "/apis/apps/v1";
  private static final String EVICTION_PERMISSION = "create on pods/eviction";
  private static final String DRY_RUN = "?dryRun=All";
  private static final int PAGE_SIZE = 500;

  /**
   * How to confirm that an object is gone, after a 404 that does not name the object and so may
   * come from a gateway.
   */
  private enum Proof {
    /**
     * A list must lack the object. This is for an object that was seen to exist, and that the
     * replacer may list.
     */
    LIST,

    /**
     * As {@link #LIST}, but if the list fails, a second 404 is enough. This is for any other
     * object, because RBAC, a missing CRD or a mock may make its list fail.
     */
    LIST_OR_SECOND_READ
  }

  /** A request that was rejected, or got no response from the API server. */
  static final class Failure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int status;
    private final String permission;
    private final boolean isNamespaceDeleted;
    private final boolean isOutage;
    private final boolean hasStatusObject;

    Failure(Response response, String permission) {
      super(describe(response, permission));
      status = response.status();
      this.permission = permission;
      isNamespaceDeleted = response.isNamespaceDeleted();
      isOutage = response.isOutage();
      hasStatusObject = response.hasStatusObject();
    }

    private static String describe(Response response, String permission) {
      String problem = response.problem(permission);
      if (mayBeNotFound(response)
          && response.hasStatusObject()
          && !response.json().has("details")) {
        return problem.strip() + " (it names no object, so it may be from a gateway or proxy)";
      }
      return problem;
    }

    /** The RBAC permission that the request needs, such as "list on pods". */
    String permission() {
      return permission;
    }

    boolean isNamespaceDeleted() {
      return isNamespaceDeleted;
    }

    /**
     * Whether the failure says nothing about the request, as when the API server is unreachable or
     * overloaded; see {@link Response#isOutage}.
     */
    boolean isOutage() {
      return isOutage;
    }

    /** Whether the API server itself has forbidden the request. */
    boolean isForbidden() {
      return status == 403 && !isOutage;
    }

    boolean isConflict() {
      return status == 409;
    }

    /** Whether the object was changed or deleted since it was read. */
    boolean isObjectChangedOrGone() {
      return status == 404 || isConflict();
    }

    /** Whether the status code is 4xx. Either the API server or a gateway may have sent it. */
    boolean isClientError() {
      return status / 100 == 4;
    }

    /** Whether the API server itself has responded; see {@link Response#hasStatusObject}. */
    boolean hasStatusObject() {
      return hasStatusObject;
    }
  }

  /** Reads a PVC, and returns a missing node if it does not exist. */
  JsonNode claim(String name) {
    Proof proof = isClaimInView.test(name) ? Proof.LIST : Proof.LIST_OR_SECOND_READ;
    return get(inNamespace("persistentvolumeclaims"), name, proof);
  }

  /**
   * Reads a PV that is being replaced, or may be next. Check {@link OldVolume#exists} to see
   * whether it was deleted.
   */
  OldVolume volume(String name) {
    return new OldVolume(get(VOLUMES, name, Proof.LIST));
  }

  List<WorkloadPod> pods() {
    return WorkloadPod.allOf(list(inNamespace("pods"), pod -> true));
  }

  /** The PVs of all unfinished replacements in the cluster. */
  List<OldVolume> unfinished() {
    Predicate<JsonNode> isUnfinished = json -> new OldVolume(json).stage() != OldVolume.Stage.NONE;
    return list(VOLUMES, isUnfinished).stream().map(OldVolume::new).toList();
  }

  /** Whether any PV of the cluster passes the test. */
  boolean hasVolume(Predicate<JsonNode> isWanted) {
    return !list(VOLUMES, isWanted).isEmpty();
  }

  List<JsonNode> statefulSets() {
    return list(inNamespace(APPS, "statefulsets"), set -> true);
  }

  /**
   * Reads the owner if it is a built-in ReplicaSet or ReplicationController, and not a custom
   * resource of the same kind. Otherwise returns a missing node.
   */
  JsonNode replicaSet(Owner owner) {
    if (owner.isCustom()) {
      return MissingNode.getInstance();
    }
    return switch (owner.kind()) {
      case "ReplicaSet" -> get(inNamespace(APPS, "replicasets"), owner.name());
      case "ReplicationController" -> get(inNamespace("replicationcontrollers"), owner.name());
      default -> MissingNode.getInstance();
    };
  }

  /** Reads a StorageClass, and returns a missing node if it does not exist. */
  JsonNode storageClass(String name) {
    return get(STORAGE_CLASSES, name);
  }

  boolean hasStorageClasses() {
    return !list(STORAGE_CLASSES, any -> true).isEmpty();
  }

  /**
   * The name of the default StorageClass, or of the newest of several; {@link
   * StorageClassFields#NO_CLASS} if there is none.
   */
  String defaultStorageClass() {
    return list(STORAGE_CLASSES, StorageClassFields::isDefault).stream()
        .max(Comparator.comparing(LifecycleFields::creationTime))
        .map(ObjectFields::name)
        .orElse(NO_CLASS);
  }

  /** Reads a VolumeSnapshot, and returns a missing node if it does not exist. */
  JsonNode snapshot(String name) {
    return get(inNamespace("/apis/snapshot.storage.k8s.io/v1", "volumesnapshots"), name);
  }

  /** Updates a PV, and returns it as the API server stored it. */
  OldVolume update(OldVolume volume) {
    String path = VOLUMES + "/" + escape(volume.name());
    Response response = send("PUT", path, volume.json().toString());
    return new OldVolume(objectIn(response, "update on persistentvolumes"));
  }

  void createClaim(String json) {
    write("POST", inNamespace("persistentvolumeclaims"), json, "create on persistentvolumeclaims");
  }

  /**
   * Whether an access review says that PVCs may not be created. If the review itself is rejected,
   * as by a mock or a gateway that does not serve it, the result is false. A dry run would be no
   * substitute, because a full quota rejects it, although the deletion of the old PVC frees that
   * quota.
   */
  boolean isCreatingClaimsDenied() {
    ObjectNode review = object("authorization.k8s.io/v1", "SelfSubjectAccessReview");
    review
        .withObject("/spec/resourceAttributes")
        .put("namespace", namespace)
        .put("verb", "create")
        .put("resource", "persistentvolumeclaims");
    Response response = send("POST", ACCESS_REVIEWS, review.toString());
    if (response.isSuccess()) {
      return response.json().at("/status/allowed").equals(BooleanNode.FALSE);
    }
    boolean isNotServed = response.status() == 403 || response.status() == 404;
    if (response.isOutage() && !isNotServed) {
      throw new Failure(response, "create on selfsubjectaccessreviews");
    }
    return false;
  }

  /** Deletes exactly this version of a PVC. */
  void deleteClaim(JsonNode claim) {
    sendDeletion(claim, object("v1", "DeleteOptions"), /* query= */ "");
  }

  /**
   * Checks that the deletion would succeed, and changes nothing. The body must request the dry run
   * too, because the API server ignores the option in the URL if there is a body.
   */
  void dryRunDeletion(JsonNode claim) {
    ObjectNode options = object("v1", "DeleteOptions");
    options.putArray("dryRun").add("All");
    sendDeletion(claim, options, DRY_RUN);
  }

  private void sendDeletion(JsonNode claim, ObjectNode options, String query) {
    options
        .putObject("preconditions")
        .put("resourceVersion", ObjectFields.resourceVersion(claim))
        .put("uid", ObjectFields.uid(claim));
    String path = inNamespace("persistentvolumeclaims/" + escape(ObjectFields.name(claim)));
    write("DELETE", path + query, options.toString(), "delete on persistentvolumeclaims");
  }

  /** Evicts exactly this pod, with its own grace period. */
  void evict(WorkloadPod pod) {
    write("POST", evictionPath(pod), eviction(pod).toString(), EVICTION_PERMISSION);
  }

  /**
   * Checks that an eviction would succeed, and changes nothing. The API server reports a dry run to
   * admission webhooks only if the option is in the URL. The body repeats the option, for any
   * receiver that reads only the Eviction.
   */
  void dryRunEviction(WorkloadPod pod) {
    ObjectNode eviction = eviction(pod);
    eviction.withObject("/deleteOptions").putArray("dryRun").add("All");
    write("POST", evictionPath(pod) + DRY_RUN, eviction.toString(), EVICTION_PERMISSION);
  }

  private ObjectNode eviction(WorkloadPod pod) {
    ObjectNode eviction = object("policy/v1", "Eviction");
    eviction.putObject("metadata").put("namespace", namespace).put("name", pod.name());
    eviction.withObject("/deleteOptions/preconditions").put("uid", pod.pod().uid());
    return eviction;
  }

  private String evictionPath(WorkloadPod pod) {
    return inNamespace("pods/" + escape(pod.name()) + "/eviction");
  }

  private JsonNode get(String collection, String name) {
    return get(collection, name, Proof.LIST_OR_SECOND_READ);
  }

  /** Reads an object, and returns a missing node if it does not exist. */
  private JsonNode get(String collection, String name, Proof proof) {
    String resource = resourceOf(collection);
    Response response = read(collection, name);
    if (response.isNotFound(resource, name)
        || (mayBeNotFound(response) && confirmGone(collection, name, proof))) {
      return MissingNode.getInstance();
    }
    return objectIn(response, "get on " + resource);
  }

  private Response read(String collection, String name) {
    return send("GET", collection + "/" + escape(name), /* body= */ "");
  }

  /**
   * Whether the response is a 404 that may mean that the object is gone. Unless it names the
   * object, it may also come from a gateway, a mock, or a cluster without the CRD.
   */
  private static boolean mayBeNotFound(Response response) {
    return response.status() == 404 && !response.isWebPage();
  }

  /** Finds out with further requests whether an object is really gone. */
  private boolean confirmGone(String collection, String name, Proof proof) {
    try {
      return list(collection, object -> ObjectFields.name(object).equals(name)).isEmpty();
    } catch (Failure cannotBeListed) {
      if (proof == Proof.LIST) {
        throw cannotBeListed;
      }
      // List the pods only to test the connection. The call throws if a gateway still responds in
      // the API server's place.
      var _ = pods();
      return mayBeNotFound(read(collection, name));
    }
  }

  private List<JsonNode> list(String collection, Predicate<JsonNode> isWanted) {
    String permission = "list on " + resourceOf(collection);
    var objects = new ArrayList<JsonNode>();
    String query = "";
    while (true) {
      String path = collection + "?limit=" + PAGE_SIZE + query;
      JsonNode page = objectIn(send("GET", path, /* body= */ ""), permission);
      for (JsonNode item : page.path("items")) {
        if (isWanted.test(item)) {
          objects.add(item);
        }
      }
      String token = ObjectFields.continueToken(page);
      if (token.isEmpty()) {
        return objects;
      }
      query = "&continue=" + UrlEscapers.urlFormParameterEscaper().escape(token);
    }
  }

  private void write(String method, String path, String body, String permission) {
    Response response = send(method, path, body);
    if (!response.isAccepted()) {
      throw failure(response, permission);
    }
  }

  /**
   * Sends a request and waits for its response, so the request needs no callback. A denial can skip
   * a check or abandon the replacement. So if a read or a dry run is denied without a {@code
   * Status}, which may be a gateway's passing error, it is sent a second time.
   */
  private Response send(String method, String path, String body) {
    var request = new Request(method, path, body, _ -> {});
    Response response = sender.apply(request);
    boolean isDoubtfulDenial =
        !response.isSuccess() && !response.isOutage() && !response.hasStatusObject();
    boolean changesNothing = method.equals("GET") || path.endsWith(DRY_RUN);
    return isDoubtfulDenial && changesNothing ? sender.apply(request) : response;
  }

  /** Returns the object in a successful response, and throws for any other response. */
  private static JsonNode objectIn(Response response, String permission) {
    JsonNode object = response.object();
    if (object.isMissingNode()) {
      throw failure(response, permission);
    }
    return object;
  }

  private static Failure failure(Response response, String permission) {
    if (response.isSuccess()) {
      return new Failure(Response.none("the response is not a Kubernetes object"), permission);
    }
    return new Failure(response, permission);
  }

  private static String resourceOf(String collection) {
    return collection.substring(collection.lastIndexOf('/') + 1);
  }

  private String inNamespace(String path) {
    return inNamespace("/api/v1", path);
  }

  private String inNamespace(String apiPath, String path) {
    return apiPath + "/namespaces/" + escape(namespace) + "/" + path;
  }

  private static String escape(String name) {
    return UrlEscapers.urlPathSegmentEscaper().escape(name);
  }

  private static ObjectNode object(String apiVersion, String kind) {
    return JsonNodeFactory.instance.objectNode().put("apiVersion", apiVersion).put("kind", kind);
  }
}
