package io.github.csihealth.testkit.apiserver;

import static com.google.common.base.Preconditions.checkState;
import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.apiserver.FixtureWrites.callTranslatingErrors;
import static io.github.csihealth.testkit.apiserver.FixtureWrites.runTranslatingErrors;
import static io.github.csihealth.testkit.internal.apiserver.base.ObjectKey.NO_NAMESPACE;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.internal.json.JacksonCheck;
import io.github.csihealth.testkit.internal.ObjectIndex;
import io.github.csihealth.testkit.internal.ServerInternals;
import io.github.csihealth.testkit.internal.ServerInternals.Deletion;
import io.github.csihealth.testkit.internal.apiserver.base.DeleteOptions;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.base.WriteTarget;
import io.github.csihealth.testkit.internal.apiserver.http.FaultPlan;
import io.github.csihealth.testkit.internal.apiserver.http.HttpEndpoint;
import io.github.csihealth.testkit.internal.apiserver.http.Reply;
import io.github.csihealth.testkit.internal.apiserver.http.Request;
import io.github.csihealth.testkit.internal.apiserver.http.RequestRouter;
import io.github.csihealth.testkit.internal.apiserver.store.HealthSetter;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import io.github.csihealth.testkit.internal.apiserver.store.ResourceTypes;
import io.github.csihealth.testkit.internal.apiserver.store.Writes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory Kubernetes API server for tests, which serves HTTP on a loopback port.
 *
 * <pre>{@code
 * try (var server = InMemoryApiServer.start()) {
 *   server.boundClaim("shop", "data", "disk.example.com", "vol-1");
 *   // Point any Kubernetes client at server.url(), and run your controller.
 *   String claim = server.get("persistentvolumeclaims", "shop", "data").orElseThrow();
 * }
 * }</pre>
 *
 * <h2>Writing a test</h2>
 *
 * <ul>
 *   <li>Create objects with {@link #boundClaim}, {@link #runPod} or {@link #create}, and give them
 *       health with {@link #setHealth}, {@link #setPodHealth} or {@link #setStorageHealth}.
 *   <li>Connect the code under test to {@link #url} or {@link #kubeconfig}.
 *   <li>Inject failures with {@link #failNext}, {@link #closeWatches}, {@link #expireWatches} or
 *       {@link #setVolumeHealthEnabled}.
 *   <li>Check the stored objects with {@link #claim}, {@link #pod}, {@link #csiNode} or {@link
 *       #get}, and the traffic with {@link #requests()} and {@link #rejections()}.
 * </ul>
 *
 * <p>The methods that read and write objects access the store directly: they bypass injected faults
 * and are not recorded as requests. They identify a resource by its plural name ({@code
 * persistentvolumeclaims}), optionally with its API group ({@code jobs.batch}), or by its kind
 * ({@code PersistentVolumeClaim}), and throw {@link IllegalArgumentException} for an unknown one.
 * They ignore the namespace for a cluster-scoped resource.
 *
 * <p>This class is thread-safe. In a jqwik property, start a server inside the property method, so
 * that each try begins with an empty one.
 *
 * <h2>Supported API</h2>
 *
 * <p>The server serves all built-in resources, and custom resources once their
 * CustomResourceDefinition is created. It supports watches, pagination, selectors, the status,
 * scale and eviction subresources, JSON merge patch, JSON patch, strategic merge patch and a
 * simplified server-side apply. It validates, drops and stores health as kube-apiserver v1.37 does,
 * including the CSIVolumeHealth feature gate. For v1.38, use {@link #start(KubernetesVersion)}.
 *
 * <p>Strategic merge patches of health work as on kube-apiserver, including {@code $patch}, {@code
 * $setElementOrder}, {@code $retainKeys} and the resulting order. Invalid ones get the same status
 * codes, with other messages.
 *
 * <ul>
 *   <li>A PVC's conditions are merged by status on v1.37, and replaced on v1.38.
 *   <li>A pod's volumes are replaced on v1.37, and merged by name on v1.38.
 *   <li>A CSINode's drivers are merged by name.
 *   <li>The conditions of a pod's volume or of a driver are replaced.
 * </ul>
 *
 * <h2>Differences from a real API server</h2>
 *
 * <ul>
 *   <li>There is no authentication or RBAC. A SelfSubjectAccessReview gets HTTP 404, so a monitor
 *       skips its check of permissions. No controllers run unless you add a {@link FakeCluster}.
 *   <li>It validates health, metadata, Events and Leases, and the required and immutable fields of
 *       PersistentVolumeClaims (PVCs), PersistentVolumes and StatefulSets. Other content is stored
 *       as sent, without defaults.
 *   <li>Server-side apply accepts JSON and never conflicts, as if {@code force} were set.
 *   <li>Strategic merge patches may contain lists and directives only for health, plus {@code
 *       $patch} and {@code $retainKeys} for the enclosing status. Others are rejected with HTTP
 *       415.
 *   <li>Protobuf requests are rejected, as are dry runs other than deletions and evictions.
 *   <li>A deletion ignores the grace period, treats the propagation policy {@code Foreground} like
 *       {@code Background}, and for {@code Orphan} removes the owner references itself. It always
 *       responds with the object, where a real server responds with a {@code Status} for many
 *       resources.
 *   <li>Only custom resources and those of the groups {@code apps}, {@code batch} and {@code
 *       policy} get a {@code generation}. It rises when the spec changes, and when a deletion
 *       begins.
 *   <li>An error may have another message, and for a malformed request another status code.
 *   <li>A watch from a future resource version gets HTTP 504, where a real server stays silent.
 *   <li>Each version drops the other's pod health field without a {@code Warning} header.
 * </ul>
 */
public final class InMemoryApiServer implements AutoCloseable {
  private static final Logger LOGGER = System.getLogger(InMemoryApiServer.class.getName());

  private static final String CLAIMS = "persistentvolumeclaims";
  private static final String PODS = "pods";
  private static final String CSI_NODES = "csinodes";

  static {
    // Lets the testkit's other packages call these methods, which are not public API.
    ServerInternals.register(
        InMemoryApiServer.class,
        server ->
            new ServerInternals(
                server::exclusively,
                server::deletions,
                () -> server.store.exclusively(server.fixtureFaults::erased),
                server.fixture::forgetDeletions,
                server.router::setUnusualReads));
  }

  private final ObjectStore store = new ObjectStore();
  private final ResourceTypes types = new ResourceTypes(store);
  private final FaultPlan faults = new FaultPlan();
  private final Queue<ApiRequest> requests = new ConcurrentLinkedQueue<>();
  private final Queue<String> rejections = new ConcurrentLinkedQueue<>();
  private final FixtureFaults fixtureFaults = new FixtureFaults(store);
  private final Writes writes;
  private final FixtureWrites fixture;
  private final HealthSetter health;
  private final RequestRouter router;
  private final HttpEndpoint endpoint;
  private final InstantSource clock;

  /** The fake monitor that has last started on this server. Guarded by the server's lock. */
  private @Nullable FakeMonitor monitor;

  private InMemoryApiServer(InstantSource clock, KubernetesVersion version) throws IOException {
    writes = new Writes(store, types, clock, version);
    fixture = new FixtureWrites(store, types, writes, fixtureFaults);
    health = new HealthSetter(store, writes, clock);
    this.clock = clock;
    router = new RequestRouter(store, types, writes, LOGGER);
    endpoint = new HttpEndpoint(store, router, faults, this::recordRequest);
  }

  InstantSource clock() {
    return clock;
  }

  ObjectStore store() {
    return store;
  }

  FixtureWrites fixture() {
    return fixture;
  }

  /** Returns the faults that the test has stored. The caller holds the server's lock. */
  FixtureFaults fixtureFaults() {
    return fixtureFaults;
  }

  /** Registers a monitor that starts. The caller holds the server's lock. */
  void addMonitor(FakeMonitor starting) {
    checkState(
        monitor == null || monitor.equals(starting) || !monitor.isRunning(),
        "another FakeCluster already runs a monitor on this server, and each would erase the faults of the other. Use that cluster, which in a ClusterHistory is the result of startMonitor()");
    monitor = starting;
  }

  private void recordRequest(Request received, int code, String rejection) {
    ApiRequest request = ApiRequest.of(received, code);
    if (!rejection.isEmpty()) {
      rejections.add(request + ": " + rejection);
    }
    requests.add(request);
  }

  /**
   * Serves a request of a simulated controller. It bypasses injected faults, and is not recorded.
   */
  Reply.Answer sendDirectly(String method, String path, String contentType, String body) {
    return (Reply.Answer)
        router.replyDirectly(Request.parse(method, path, /* query= */ "", contentType, body));
  }

  /** Runs an action while holding the server's lock, so that no request is served meanwhile. */
  void exclusively(Runnable action) {
    store.runExclusively(action);
  }

  /**
   * Passes each stored object to the listener as a creation, and then each change, while the
   * server's lock is held.
   */
  void onChange(Consumer<ObjectStore.Change> listener) {
    store.addListener(listener);
  }

  /** Adds all stored objects to the index, and keeps it up to date from now on. */
  void addIndex(ObjectIndex index) {
    onChange(change -> {
      String resource = change.key().type().fullName();
      ObjectNode before = change.before();
      if (before != null) {
        index.remove(resource, before);
      }
      if (!change.isDeletion()) {
        index.add(resource, change.after());
      }
    });
  }

  /** Runs the controllers before and after each HTTP request, while the server's lock is held. */
  void addControllers(Runnable runUntilIdle) {
    router.addControllers(runUntilIdle);
  }

  private List<Deletion> deletions() {
    return router.deletions().stream()
        .map(key -> new Deletion(key.type().plural(), key.namespace(), key.name()))
        .toList();
  }

  /** Returns the store's own JSON trees of a resource, which the caller must not modify. */
  List<ObjectNode> storedObjects(String resource) {
    return store.list(types.named(resource)).objects();
  }

  /** Returns the store's own JSON tree of an object, which the caller must not modify. */
  Optional<ObjectNode> storedObject(String resource, String namespace, String name) {
    return store.get(key(resource, namespace, name));
  }

  /** Starts an empty Kubernetes v1.37 server on a free port, with the system clock. */
  public static InMemoryApiServer start() {
    return start(InstantSource.system());
  }

  /**
   * Starts an empty Kubernetes v1.37 server on a free port, with the given clock.
   *
   * @param clock the source of creation and deletion timestamps
   */
  public static InMemoryApiServer start(InstantSource clock) {
    return start(clock, V1_37);
  }

  /**
   * Starts an empty server on a free port, with the health API of the given Kubernetes version and
   * the system clock.
   */
  public static InMemoryApiServer start(KubernetesVersion version) {
    return start(InstantSource.system(), version);
  }

  /**
   * Starts an empty server on a free port, with the given clock and the health API of the given
   * Kubernetes version.
   *
   * @param clock the source of creation and deletion timestamps, and of the transition times that
   *     {@link #setStorageHealth} adds
   * @throws UncheckedIOException if the server cannot listen on loopback
   */
  public static InMemoryApiServer start(InstantSource clock, KubernetesVersion version) {
    JacksonCheck.requireSupportedVersion();
    try {
      return new InMemoryApiServer(clock, version);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot listen on loopback", e);
    }
  }

  /** Returns the Kubernetes version that this server simulates. */
  public KubernetesVersion version() {
    return writes.version();
  }

  /** Returns the server's base URL, such as {@code http://127.0.0.1:40123}. */
  public String url() {
    return "http://127.0.0.1:" + endpoint.port();
  }

  /**
   * Returns the contents of a kubeconfig file for this server, with the namespace {@code default}
   * and no credentials.
   */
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
   * Creates an object exactly as given, including its status, UID and generation.
   *
   * <p>Health in the object is neither validated nor dropped by the feature gate, so that a test
   * can start from data that another Kubernetes version stored. But unknown fields inside health
   * are dropped. In particular, the list that the text of KEP-1432 calls {@code conditions} is
   * {@code healthConditions} in Kubernetes.
   *
   * @param json the object, which needs {@code kind} and {@code metadata.name}. Its namespace
   *     defaults to {@code default}
   * @return the JSON of the stored object
   * @throws IllegalArgumentException if the object already exists or is invalid, or if no reader
   *     would find one of its health conditions. Nothing is stored then
   */
  public String create(String json) {
    return fixture.create(json);
  }

  /**
   * Returns the JSON of a stored object, or empty if it does not exist.
   *
   * @param resource a plural name such as {@code persistentvolumeclaims}, or a kind
   * @param namespace the namespace; ignored for a cluster-scoped resource
   */
  public Optional<String> get(String resource, String namespace, String name) {
    return storedObject(resource, namespace, name).map(Json::write);
  }

  /**
   * Returns the JSON of all objects of a resource, sorted by namespace and name.
   *
   * @param resource a plural name such as {@code persistentvolumeclaims}, or a kind
   */
  public List<String> list(String resource) {
    return storedObjects(resource).stream().map(Json::write).toList();
  }

  /**
   * Deletes an object. An object with finalizers gets a {@code deletionTimestamp}, and remains
   * until they are removed.
   *
   * @return whether the object existed
   */
  public boolean delete(String resource, String namespace, String name) {
    return fixture.delete(key(resource, namespace, name));
  }

  /** Deletes an object that exists. */
  void deleteAsController(ObjectKey key) {
    writes.delete(key, DeleteOptions.NONE);
  }

  /**
   * Applies a JSON merge patch to the status subresource of an object.
   *
   * <p>As with a client's patch, the server drops unknown fields inside health, the pod field of
   * another Kubernetes version, and new health while the feature gate is disabled. Other fields of
   * the status are stored as given.
   *
   * @param mergePatch a patch of the whole object, such as {@code {"status":{"phase":"Lost"}}}
   * @return the JSON of the stored object
   * @throws IllegalArgumentException if the object does not exist, the server rejects the patch, or
   *     no reader would find one of its health conditions. Nothing is stored then
   */
  public String patchStatus(String resource, String namespace, String name, String mergePatch) {
    return fixture.patch(
        WriteTarget.ofTest(key(resource, namespace, name), WriteTarget.STATUS), mergePatch);
  }

  /**
   * Applies a JSON merge patch to the metadata and spec of an object. To change its status, use
   * {@link #patchStatus}; this method ignores the status in the patch.
   *
   * @param mergePatch a patch of the whole object, such as {@code {"spec":{"replicas":3}}}
   * @return the JSON of the stored object
   * @throws IllegalArgumentException if the object does not exist, the server rejects the patch, or
   *     no reader would find one of its health conditions. Nothing is stored then
   */
  public String patch(String resource, String namespace, String name, String mergePatch) {
    return fixture.patch(
        WriteTarget.ofTest(key(resource, namespace, name), WriteTarget.NO_SUBRESOURCE), mergePatch);
  }

  /**
   * Creates a PVC without health and a CSI PersistentVolume, bound to each other. Like a
   * dynamically provisioned volume, it has the reclaim policy {@code Delete}.
   *
   * <p>Unlike a real PVC, this one has no annotations. It gets the {@code
   * kubernetes.io/pvc-protection} finalizer only from {@link FakeCluster#bindNewClaims}.
   *
   * @param driver the name of the CSI driver, for {@code spec.csi.driver}
   * @param volumeHandle the driver's ID of the volume, for {@code spec.csi.volumeHandle}
   * @throws IllegalArgumentException if the PVC already exists
   */
  public BoundClaim boundClaim(
      String namespace, String claimName, String driver, String volumeHandle) {
    return fixture.createBoundClaim(namespace, claimName, driver, volumeHandle);
  }

  /**
   * Creates a Running pod on the given node, and returns it. To give it labels, call {@link
   * #labelPod}.
   *
   * @param claims the names of the PVCs that the pod mounts. Each becomes a pod volume of the same
   *     name
   * @throws IllegalArgumentException if the pod already exists
   */
  public Pod runPod(String namespace, String pod, String node, String... claims) {
    return fixture.createRunningPod(
        namespace, pod, node, Stream.of(claims).map(claim -> Map.entry(claim, claim)).toList());
  }

  /**
   * Creates a Running pod whose volumes have other names than their PVCs, and returns it.
   *
   * @param claimsByVolume the name of each volume's PVC, such as {@code Map.of("data",
   *     "data-db-0")} for a pod of a StatefulSet
   * @throws IllegalArgumentException if the pod already exists
   */
  public Pod runPod(String namespace, String pod, String node, Map<String, String> claimsByVolume) {
    return fixture.createRunningPod(namespace, pod, node, claimsByVolume.entrySet());
  }

  /**
   * Adds labels to a pod, as {@code kubectl label --overwrite} does. Its other labels stay.
   *
   * @return the updated pod
   * @throws IllegalArgumentException if the pod does not exist, or a label is invalid
   */
  public Pod labelPod(String namespace, String pod, Map<String, String> labels) {
    JsonNode mergePatch = Json.tree(Map.of("metadata", Map.of("labels", labels)));
    return Pod.parse(patch(PODS, namespace, pod, Json.write(mergePatch)));
  }

  /**
   * Replaces the health in the status of a PVC, as the health monitor does.
   *
   * @param claim the name of the PVC
   * @param since the {@code lastTransitionTime}
   * @param conditions the conditions; pass none for a healthy volume, which removes the stored
   *     health
   * @return the updated PVC
   * @throws IllegalArgumentException if the PVC does not exist, or the conditions are invalid
   * @throws IllegalStateException if the CSIVolumeHealth feature gate is disabled, or if a running
   *     {@link FakeMonitor} would erase a condition. Call {@link FakeMonitor#report} instead
   */
  public Claim setHealth(
      String namespace, String claim, Instant since, VolumeHealthCondition... conditions) {
    ObjectKey key = key(CLAIMS, namespace, claim);
    return Claim.fromTree(
        fixture.update(
            key,
            () -> {
              if (monitor != null) {
                monitor.requireKept(claim(namespace, claim), List.of(conditions));
              }
              health.setOnClaim(key, since, List.of(conditions));
              return store.require(key);
            }));
  }

  /**
   * Replaces the health of one volume in the status of a pod, as the kubelet does.
   *
   * @param volume the name of the volume in the pod's spec
   * @param since the {@code lastTransitionTime}
   * @param conditions the conditions; pass none for a healthy volume, which removes the stored
   *     health on v1.37 and stores {@code Healthy} on v1.38
   * @return the updated pod
   * @throws IllegalArgumentException if the pod does not exist, or the conditions are invalid
   * @throws IllegalStateException if the CSIVolumeHealth feature gate is disabled
   */
  public Pod setPodHealth(
      String namespace,
      String pod,
      String volume,
      Instant since,
      VolumeHealthCondition... conditions) {
    runTranslatingErrors(
        () -> health.setOnPod(key(PODS, namespace, pod), volume, since, List.of(conditions)));
    return pod(namespace, pod);
  }

  /**
   * Replaces the storage health of one driver in the status of a CSINode, as the kubelet does.
   *
   * <p>If the CSINode does not exist, this method creates it, and from then on registers in it each
   * driver that you pass. A CSINode that was created in any other way keeps its spec. To test a
   * deregistered driver, remove it from the spec after this call.
   *
   * @param conditions the conditions; pass none for healthy storage, which removes the stored
   *     health on v1.37 and stores {@code StorageHealthy} on v1.38. On v1.38, a condition without a
   *     transition time gets the current time
   * @return the updated CSINode
   * @throws IllegalArgumentException if the conditions are invalid
   * @throws IllegalStateException if the CSIVolumeHealth feature gate is disabled, or if you pass a
   *     condition for a driver that is not registered, because readers would ignore it
   */
  public CsiNode setStorageHealth(
      String node, String driver, StorageHealthCondition... conditions) {
    runTranslatingErrors(
        () -> health.setOnNode(key(CSI_NODES, NO_NAMESPACE, node), driver, List.of(conditions)));
    return csiNode(node);
  }

  /**
   * Returns a stored PVC, including its health.
   *
   * @throws IllegalArgumentException if the PVC does not exist
   */
  public Claim claim(String namespace, String name) {
    return Claim.parse(requireJson(CLAIMS, namespace, name));
  }

  /**
   * Returns a stored pod, including the health of its volumes.
   *
   * @throws IllegalArgumentException if the pod does not exist
   */
  public Pod pod(String namespace, String name) {
    return Pod.parse(requireJson(PODS, namespace, name));
  }

  /**
   * Returns a stored CSINode, including the storage health of its drivers.
   *
   * @throws IllegalArgumentException if the CSINode does not exist
   */
  public CsiNode csiNode(String name) {
    return CsiNode.parse(requireJson(CSI_NODES, NO_NAMESPACE, name));
  }

  private String requireJson(String resource, String namespace, String name) {
    return callTranslatingErrors(() -> Json.write(store.require(key(resource, namespace, name))));
  }

  /**
   * Enables or disables the CSIVolumeHealth feature gate, which is enabled by default. While it is
   * disabled, a client's writes succeed, but the server drops their health unless the object
   * already has some.
   */
  public void setVolumeHealthEnabled(boolean enabled) {
    writes.setHealthEnabled(enabled);
  }

  /** Returns whether the CSIVolumeHealth feature gate is enabled. */
  public boolean isVolumeHealthEnabled() {
    return writes.isHealthEnabled();
  }

  /**
   * Injects a fault into the next matching HTTP requests. If several pending faults match a
   * request, the one that was added first applies. Check {@link #unusedFaults} to verify that the
   * fault was triggered.
   *
   * @param times how many requests get the fault
   * @param matching selects the requests; see {@link ApiRequest#matching}
   * @throws IllegalArgumentException if {@code times} is less than 1
   */
  public void failNext(int times, Predicate<ApiRequest> matching, Fault fault) {
    // The source line that called this method, for unusedFaults().
    String caller =
        StackWalker.getInstance()
            .walk(frames -> frames.skip(1).findFirst())
            .orElseThrow()
            .toString();
    faults.add(
        times,
        request -> matching.test(ApiRequest.of(request, Reply.NO_RESPONSE)),
        fault.spec(),
        caller);
  }

  /**
   * Returns the faults that no request has triggered yet, each with the source line that called
   * {@link #failNext}. Assert that this is empty, because a fault that is never triggered tests
   * nothing.
   *
   * <p>{@link #close} logs unused faults as warnings rather than failing, because a test may also
   * use a fault to guard against a request that must not be sent.
   */
  public List<String> unusedFaults() {
    return faults.unused();
  }

  /** Removes all pending faults that were added with {@link #failNext}. */
  public void clearFaults() {
    faults.clear();
  }

  /**
   * Closes all open watches, as an API server restart does. Clients can resume from their last
   * resource version.
   */
  public void closeWatches() {
    store.closeWatches();
  }

  /**
   * Closes all open watches and expires the resource versions so far, so that clients that resume
   * get 410 Gone and must relist.
   */
  public void expireWatches() {
    store.compact();
    store.closeWatches();
  }

  /**
   * Returns a description of each HTTP request that the server has rejected, with the reason.
   * Requests with an injected fault are not included.
   *
   * <p>The list is not empty after a normal start of a monitor, because this server responds to the
   * monitor's SelfSubjectAccessReviews with HTTP 404.
   */
  public List<String> rejections() {
    return List.copyOf(rejections);
  }

  /**
   * Returns the HTTP requests so far, including failed ones, in the order in which the server
   * processed them. A request is recorded before its effect becomes visible.
   */
  public List<ApiRequest> requests() {
    return List.copyOf(requests);
  }

  /**
   * Returns the number of recorded {@link #requests()} that match. The arguments are those of
   * {@link ApiRequest#matching}, such as {@code ("patch", "persistentvolumeclaims", "status")}.
   *
   * @throws IllegalArgumentException if no request could match
   */
  public long requestCount(String verb, String resource, String subresource) {
    return requests.stream().filter(ApiRequest.matching(verb, resource, subresource)).count();
  }

  /**
   * Clears the recorded {@link #requests()} and {@link #rejections()}. The assertions on the server
   * also forget the deletions so far.
   */
  public void clearRequests() {
    requests.clear();
    rejections.clear();
    router.clearDeletions();
  }

  /**
   * Stops the server: closes all watches and connections, including those with a delayed or hanging
   * response, and frees the port. Logs a warning for each of the {@link #unusedFaults}.
   */
  @Override
  public void close() {
    for (String fault : faults.unused()) {
      LOGGER.log(
          Level.WARNING, "No request triggered this fault, so it tested nothing: {0}", fault);
    }
    faults.clear();
    store.closeWatches();
    endpoint.close();
  }

  ObjectKey key(String resource, String namespace, String name) {
    ResourceType type = types.named(resource);
    return new ObjectKey(type, type.namespaced() ? namespace : NO_NAMESPACE, name);
  }
}
