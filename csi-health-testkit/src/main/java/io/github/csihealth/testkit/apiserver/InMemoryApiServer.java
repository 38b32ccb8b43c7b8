package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.NettyVersions;
import io.github.csihealth.testkit.internal.VolumeObjects;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A Kubernetes API server in memory, reached over HTTP on loopback.
 *
 * <pre>{@code
 * try (var server = InMemoryApiServer.start()) {
 *   server.boundClaim("shop", "data", "disk.example.com", "vol-1");
 *   // Let any Kubernetes client at server.url() write health.
 *   String claim = server.get("persistentvolumeclaims", "shop", "data").orElseThrow();
 * }
 * }</pre>
 *
 * <p>It serves all resources of Kubernetes, and custom ones once their CustomResourceDefinition is
 * created, with watches, pages, selectors, the subresources status, scale and eviction, JSON merge
 * patch, JSON patch, strategic merge patch and a simple server-side apply. It treats health as a
 * kube-apiserver v1.37 does: what it refuses, drops and stores, and the feature gate. For v1.38,
 * use {@link #start(KubernetesVersion)}.
 *
 * <p>Where it is simpler than a real server:
 *
 * <ul>
 *   <li>There is no authentication, and no controller runs, unless you add a {@link FakeCluster}.
 *   <li>Validated are health, metadata, Events and leases, and of claims, volumes and StatefulSets
 *       what must be there and must not change. Other content is stored as it is sent, without
 *       defaults.
 *   <li>Server-side apply takes JSON, and never conflicts, as if {@code force} was set.
 *   <li>Strategic merge patches may have lists and directives only for health, and {@code $patch}
 *       and {@code $retainKeys} also for the status that holds it. Others are rejected with 415.
 *   <li>Protobuf and dry runs other than evictions are rejected.
 * </ul>
 *
 * <p>All methods may be called from any thread. Resources are named by their plural ({@code
 * persistentvolumeclaims}), with the group if need be ({@code jobs.batch}), or by their kind
 * ({@code PersistentVolumeClaim}). The namespace of a resource without namespaces is ignored.
 */
public final class InMemoryApiServer implements AutoCloseable {
  private static final Logger LOGGER = System.getLogger(InMemoryApiServer.class.getName());

  private static final String CLAIMS = "persistentvolumeclaims";
  private static final String PODS = "pods";
  private static final String CSI_NODES = "csinodes";

  private final ObjectStore store = new ObjectStore();
  private final ResourceTypes types = new ResourceTypes(store);
  private final FaultPlan faults = new FaultPlan();
  private final Queue<ApiRequest> requests = new ConcurrentLinkedQueue<>();
  private final Queue<String> rejections = new ConcurrentLinkedQueue<>();
  private final Writes writes;
  private final StoredHealth health;
  private final Api api;
  private final HttpEndpoint endpoint;
  final InstantSource clock;

  private InMemoryApiServer(InstantSource clock, KubernetesVersion version) throws IOException {
    writes = new Writes(store, types, clock, version);
    health = new StoredHealth(store, writes, clock);
    this.clock = clock;
    NettyVersions.warnIfMixed();
    api = new Api(store, types, writes);
    endpoint = new HttpEndpoint(store, api, faults, this::record);
  }

  private void record(ApiRequest request, String rejection) {
    if (!rejection.isEmpty()) {
      rejections.add(request + ": " + rejection);
    }
    requests.add(request);
  }

  /** A request of a simulated part of the cluster. It meets no fault, and is not recorded. */
  Reply.Answer sendDirectly(String method, String path, String contentType, String body) {
    return (Reply.Answer) api.reply(ApiRequest.of(method, path, "", contentType, body));
  }

  /** Runs an action between two requests. */
  void exclusively(Runnable action) {
    store.exclusively(
        () -> {
          action.run();
          return true;
        });
  }

  List<ObjectNode> trees(String resource) {
    return store.list(types.named(resource)).objects();
  }

  /** Starts an empty server on a free port. */
  public static InMemoryApiServer start() {
    return start(InstantSource.system());
  }

  /**
   * Starts an empty server on a free port.
   *
   * @param clock gives the times of creations and deletions
   */
  public static InMemoryApiServer start(InstantSource clock) {
    return start(clock, V1_37);
  }

  /** Starts an empty server with the health API of this Kubernetes version. */
  public static InMemoryApiServer start(KubernetesVersion version) {
    return start(InstantSource.system(), version);
  }

  /**
   * Starts an empty server with the health API of this Kubernetes version.
   *
   * @param clock gives the times of creations, deletions and storage conditions
   */
  public static InMemoryApiServer start(InstantSource clock, KubernetesVersion version) {
    try {
      return new InMemoryApiServer(clock, version);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot listen on loopback", e);
    }
  }

  /** The Kubernetes version that it plays. */
  public KubernetesVersion version() {
    return writes.version();
  }

  /** The address, such as {@code http://127.0.0.1:40123}. */
  public String url() {
    return "http://127.0.0.1:" + endpoint.port();
  }

  /** The text of a kubeconfig file for this server. */
  public String kubeconfig() {
    return """
        apiVersion: v1
        kind: Config
        clusters:
        - name: in-memory
          cluster:
            server: %s
        contexts:
        - name: in-memory
          context:
            cluster: in-memory
            user: in-memory
            namespace: default
        users:
        - name: in-memory
          user: {}
        current-context: in-memory
        """
        .formatted(url());
  }

  /**
   * Creates an object as it is given, with its status and uid, and returns it as stored.
   *
   * <p>Health in it is neither validated nor dropped by the feature gate, so that a test can start
   * from what another version of the server stored.
   *
   * @param json needs {@code kind} and {@code metadata.name}; the namespace is {@code default}
   *     unless given
   * @throws IllegalArgumentException if the object exists, or is not a valid object
   */
  public String create(String json) {
    return run(() -> Json.write(writes.createAsGiven(Json.parse(json))));
  }

  /** An object as stored; empty if there is none. */
  public Optional<String> get(String resource, String namespace, String name) {
    return store.get(key(resource, namespace, name)).map(Json::write);
  }

  /** All objects of a resource, by namespace and name. */
  public List<String> list(String resource) {
    return store.list(types.named(resource)).objects().stream().map(Json::write).toList();
  }

  /**
   * Deletes an object. As long as it has finalizers, it stays and is marked as being deleted.
   *
   * @return whether there was one
   */
  public boolean delete(String resource, String namespace, String name) {
    ObjectKey key = key(resource, namespace, name);
    return store.exclusively(
        () -> {
          boolean exists = store.get(key).isPresent();
          if (exists) {
            writes.delete(key, Json.object());
          }
          return exists;
        });
  }

  /**
   * Changes the status of an object by a JSON merge patch, and returns the object as stored.
   *
   * @param mergePatch a patch of the whole object, such as {@code {"status":{"phase":"Lost"}}}
   * @throws IllegalArgumentException if the server refuses the patch
   */
  public String patchStatus(String resource, String namespace, String name, String mergePatch) {
    return patch(
        new WriteTarget(key(resource, namespace, name), WriteTarget.STATUS, "test"), mergePatch);
  }

  /** Like {@link #patchStatus}, for the metadata and spec. */
  public String patch(String resource, String namespace, String name, String mergePatch) {
    return patch(new WriteTarget(key(resource, namespace, name), "", "test"), mergePatch);
  }

  private String patch(WriteTarget target, String mergePatch) {
    JsonNode patch = Json.parse(mergePatch);
    return run(() -> Json.write(writes.patch(target, old -> MergePatch.apply(old, patch))));
  }

  /**
   * Creates a claim and a persistent volume that are bound to each other.
   *
   * @param driver the name of the CSI driver
   * @throws IllegalArgumentException if the claim exists
   */
  public BoundClaim boundClaim(
      String namespace, String claimName, String driver, String volumeHandle) {
    String claimUid = UUID.randomUUID().toString();
    String volumeName = "pvc-" + claimUid;
    var objects = new VolumeObjects(namespace, claimName, claimUid);
    create(objects.claim(volumeName, "Bound", VolumeHealthStatus.ABSENT).toString());
    create(objects.volume(volumeName, driver, volumeHandle, "Bound").toString());
    return new BoundClaim(claimName, claimUid, volumeName);
  }

  /**
   * Creates a pod that runs on a node, and returns it. For each claim it has a volume of the same
   * name.
   *
   * @throws IllegalArgumentException if the pod exists
   */
  public Pod runPod(String namespace, String pod, String node, String... claims) {
    ObjectNode created = Json.object().put("kind", "Pod");
    created.putObject("metadata").put("namespace", namespace).put("name", pod);
    ObjectNode spec = created.putObject("spec").put("nodeName", node);
    ObjectNode container = spec.putArray("containers").addObject().put("name", "main");
    container.put("image", "example.com/app");
    for (String claim : claims) {
      container
          .withArray("volumeMounts")
          .addObject()
          .put("name", claim)
          .put("mountPath", "/" + claim);
      ObjectNode volume = spec.withArray("volumes").addObject().put("name", claim);
      volume.putObject("persistentVolumeClaim").put("claimName", claim);
    }
    created.putObject("status").put("phase", "Running");
    return Pod.parse(create(Json.write(created)));
  }

  /**
   * Stores the health of a claim, as the health monitor does, and returns the claim.
   *
   * @param since when it became so
   * @param conditions none if the volume is healthy
   * @throws IllegalArgumentException if there is no such claim, or the conditions are not valid
   * @throws IllegalStateException if the feature gate CSIVolumeHealth is off
   */
  public Claim setHealth(
      String namespace, String claim, Instant since, VolumeHealthCondition... conditions) {
    run(() -> health.ofClaim(key(CLAIMS, namespace, claim), since, List.of(conditions)));
    return claim(namespace, claim);
  }

  /**
   * Stores the health of a volume of a pod, as the kubelet does, and returns the pod. On v1.38, no
   * conditions are stored as {@code Healthy}.
   *
   * @param volume the name of the volume in the pod
   * @see #setHealth
   */
  public Pod setPodHealth(
      String namespace,
      String pod,
      String volume,
      Instant since,
      VolumeHealthCondition... conditions) {
    run(() -> health.ofPod(key(PODS, namespace, pod), volume, since, List.of(conditions)));
    return pod(namespace, pod);
  }

  /**
   * Stores the health of a driver's storage on a node, as the kubelet does, and returns the
   * CSINode. On v1.38, no conditions are stored as {@code StorageHealthy}, and a condition without
   * a time gets the current one.
   *
   * <p>If the CSINode is missing, this method creates it and from then on registers each given
   * driver in it. Any other CSINode keeps its spec, so you can test a deregistered driver.
   *
   * @see #setHealth
   */
  public CsiNode setStorageHealth(
      String node, String driver, StorageHealthCondition... conditions) {
    run(() -> health.ofNode(key(CSI_NODES, "", node), driver, List.of(conditions)));
    return csiNode(node);
  }

  /**
   * A claim as stored, with its health.
   *
   * @throws IllegalArgumentException if there is none
   */
  public Claim claim(String namespace, String name) {
    return Claim.parse(require(CLAIMS, namespace, name));
  }

  /**
   * A pod as stored, with the health of its volumes.
   *
   * @throws IllegalArgumentException if there is none
   */
  public Pod pod(String namespace, String name) {
    return Pod.parse(require(PODS, namespace, name));
  }

  /**
   * A CSINode as stored, with the health of its storage.
   *
   * @throws IllegalArgumentException if there is none
   */
  public CsiNode csiNode(String name) {
    return CsiNode.parse(require(CSI_NODES, "", name));
  }

  private String require(String resource, String namespace, String name) {
    return run(() -> Json.write(store.require(key(resource, namespace, name))));
  }

  /**
   * Turns the feature gate CSIVolumeHealth on or off; at the start it is on. While it is off,
   * writes of health succeed, but the health is dropped unless the object already holds some.
   */
  public void setVolumeHealthEnabled(boolean enabled) {
    writes.setHealthEnabled(enabled);
  }

  /** Whether the feature gate CSIVolumeHealth is on. */
  public boolean isVolumeHealthEnabled() {
    return writes.isHealthEnabled();
  }

  /**
   * Makes the next requests of some kind fail. If a request matches several calls of this method,
   * the earliest counts.
   *
   * @param times how many requests, at least 1
   * @param matching which requests, such as {@link ApiRequest#matching}
   */
  public void failNext(int times, Predicate<ApiRequest> matching, Fault fault) {
    String caller =
        StackWalker.getInstance()
            .walk(frames -> frames.skip(1).findFirst())
            .orElseThrow()
            .toString();
    faults.add(times, matching, fault, caller);
  }

  /**
   * The faults that no request has met so far, each with the line that called {@link #failNext}. A
   * test that relies on one of them has tested nothing.
   *
   * <p>{@link #close} logs them as warnings, not as errors: a fault may also stand for a request
   * that must not come.
   */
  public List<String> unusedFaults() {
    return faults.unused();
  }

  /** Forgets all faults that are still to come. */
  public void clearFaults() {
    faults.clear();
  }

  /** Ends all open watches, as a restart does. Clients can continue where they were. */
  public void closeWatches() {
    store.closeWatches();
  }

  /**
   * Ends all open watches, and makes all resource versions so far too old to watch from: clients
   * get 410 Gone and must list again.
   */
  public void expireWatches() {
    store.forgetChanges();
    store.closeWatches();
  }

  /**
   * Makes it do what a real server may do, but rarely does: a list with a {@code limit} gets an
   * empty page and then one object per page, and a watch that allows bookmarks gets one after each
   * change.
   */
  public void setUnusualReads(boolean enabled) {
    api.lists.hasShortPages = enabled;
    store.hasEagerBookmarks = enabled;
  }

  /**
   * The requests that it has rejected, each with its reason. Injected faults are not among them.
   */
  public List<String> rejections() {
    return List.copyOf(rejections);
  }

  /**
   * The requests so far in the order of their answers, those that failed included. Whoever sees
   * what a request changed finds it here.
   */
  public List<ApiRequest> requests() {
    return List.copyOf(requests);
  }

  /** Counts requests; the arguments are those of {@link ApiRequest#matching}. */
  public long requestCount(String verb, String resource, String subresource) {
    return requests.stream().filter(ApiRequest.matching(verb, resource, subresource)).count();
  }

  /** Forgets all requests. */
  public void clearRequests() {
    requests.clear();
    rejections.clear();
  }

  /**
   * Ends all watches, connections and answers that are held up, and frees the port. Warns of {@link
   * #unusedFaults}.
   */
  @Override
  public void close() {
    for (String fault : faults.unused()) {
      LOGGER.log(Level.WARNING, "No request met this fault, so it tested nothing: {0}", fault);
    }
    faults.clear();
    store.closeWatches();
    endpoint.close();
  }

  private ObjectKey key(String resource, String namespace, String name) {
    ResourceType type = types.named(resource);
    return new ObjectKey(type, type.namespaced() ? namespace : "", name);
  }

  private static void run(Runnable write) {
    run(
        () -> {
          write.run();
          return true;
        });
  }

  /** Runs a write that a test asks for. What a client gets as an error, the test gets as this. */
  private static <T> T run(Supplier<T> write) {
    try {
      return write.get();
    } catch (ApiException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
