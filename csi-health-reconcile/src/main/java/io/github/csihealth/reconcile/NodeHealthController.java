package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodHealthAnnotation;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.internal.events.EventRecorder;
import io.github.csihealth.reconcile.internal.events.EventSubject;
import io.github.csihealth.reconcile.internal.events.HealthEvent;
import io.github.csihealth.reconcile.internal.node.NodeContext;
import io.github.csihealth.reconcile.internal.node.NodeObject;
import io.github.csihealth.reconcile.internal.node.TrackedPod;
import io.github.csihealth.reconcile.internal.node.TrackedStorage;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.ObjectKeys;
import io.github.csihealth.reconcile.internal.objects.PodFields;
import io.github.csihealth.reconcile.internal.queue.RateLimit;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import java.lang.System.Logger.Level;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A node agent without I/O. You pass it the pods of one node and reports about their volumes, and
 * it returns the Events and patches to send to the API server. It never writes to a
 * PersistentVolumeClaim; for that, use {@link ClaimHealthController}.
 *
 * <pre>{@code
 * var controller = NodeHealthController.builder("node-1").annotations().build();
 * controller.observePod(json); // From your informer.
 * controller.report(podUid, "data", Map.of("mount", mounts.check(path)), Instant.now());
 * controller.sendDue(client, Instant::now); // After any input, and at nextWakeUp().
 * }</pre>
 *
 * <p>By default it only emits Events. To store health too, set {@link Builder#annotations} or
 * {@link Builder#status}. This class is thread-safe, starts no thread and reads no clock.
 */
public final class NodeHealthController extends HealthController {

  /**
   * The requests per second, separately for Events and patches. The rate is low because a backend
   * fails on all nodes at once.
   */
  private static final int QPS = 5;

  private static final int BURST = 25;
  private static final int MAX_CONCURRENT = 2;
  private static final String EVENT_SOURCE = "health-monitor-node";

  private final String node;
  private final EventRecorder events;

  /**
   * The Events about storage backends, which are in a namespace of their own. They have a separate
   * history, so that a missing permission in that namespace does not affect the Events of pods.
   */
  private final EventRecorder storageEvents;

  private final NodeContext context;
  private final Map<String, TrackedPod> podsByUid = new LinkedHashMap<>();
  private final Map<String, String> uidByQualifiedName = new HashMap<>();
  private final TrackedStorage storage;
  private final boolean hasStorageEvents;
  private boolean hasObservedPod;

  /**
   * Whether the next report about storage must first load the history of {@link #storageEvents}.
   */
  private boolean needsStorageHistory;

  private NodeHealthController(Builder options) {
    super(options.log);
    node = options.node;
    RequestQueue eventQueue = addQueue(new RateLimit(QPS, BURST), MAX_CONCURRENT);
    RequestQueue patchQueue = addQueue(new RateLimit(QPS, BURST), MAX_CONCURRENT);
    hasStorageEvents = options.storageEvents;
    events = new EventRecorder(EVENT_SOURCE, eventQueue, /* historyQueue= */ eventQueue);
    storageEvents = new EventRecorder(EVENT_SOURCE, eventQueue, /* historyQueue= */ eventQueue);
    context =
        new NodeContext(
            options.place,
            options.version,
            options.terminatingPods,
            Map.copyOf(options.checkByReason),
            events,
            patchQueue);
    storage = new TrackedStorage(context);
  }

  /**
   * Returns a builder of a controller for the pods of one node.
   *
   * @param nodeName the {@code spec.nodeName} of those pods
   * @throws IllegalArgumentException if the name is blank
   */
  public static Builder builder(String nodeName) {
    requireNonNull(nodeName, "nodeName");
    return new Builder(nodeName);
  }

  /**
   * Records a pod that was added or updated. It replaces an earlier one with the same namespace and
   * name. Pods of other nodes are ignored. An object of another kind is ignored too, and the first
   * one is logged.
   *
   * @param pod the pod as the API server returned it; a typed client may drop the health fields
   * @throws IllegalArgumentException if the pod has no UID or {@code resourceVersion}
   */
  public synchronized void observePod(JsonNode pod) {
    requireNonNull(pod, "pod");
    requireStored(pod);
    if (isOtherKind(pod, "Pod")) {
      warnOfKind("observePod", "Pod", pod);
      return;
    }
    String uid = ObjectFields.uid(pod);
    String name = ObjectKeys.key(ObjectFields.namespace(pod), ObjectFields.name(pod));
    String previousUid = uidByQualifiedName.get(name);
    if (previousUid != null && !previousUid.equals(uid)) {
      forgetPod(previousUid);
    }
    if (PodFields.nodeName(pod).equals(node)) {
      hasObservedPod = true;
      uidByQualifiedName.put(name, uid);
      podsByUid.computeIfAbsent(uid, key -> new TrackedPod(uid, context)).observe(pod);
    }
  }

  /** Records that a pod was deleted. */
  public synchronized void forgetPod(String uid) {
    requireNonNull(uid, "uid");
    TrackedPod gone = podsByUid.remove(uid);
    if (gone != null) {
      uidByQualifiedName.remove(ObjectKeys.key(gone.pod().namespace(), gone.pod().name()));
      gone.forget();
    }
  }

  /**
   * Records the node's CSINode when it is added or updated. This is needed only with {@link
   * Builder#status}, and then before the first call of {@link #reportStorage}. The CSINodes of
   * other nodes are ignored. An object of another kind, such as the Node, is ignored too, and the
   * first one is logged.
   *
   * @param csiNode the CSINode as the API server returned it
   * @throws IllegalArgumentException if the CSINode has no UID or {@code resourceVersion}
   */
  public synchronized void observeCsiNode(JsonNode csiNode) {
    requireNonNull(csiNode, "csiNode");
    requireStored(csiNode);
    if (isOtherKind(csiNode, "CSINode")) {
      warnOfKind("observeCsiNode", "CSINode", csiNode);
      return;
    }
    if (context.place() == HealthPlace.STATUS && ObjectFields.name(csiNode).equals(node)) {
      storage.observe(csiNode);
    }
  }

  private static void requireStored(JsonNode object) {
    checkArgument(
        ObjectFields.isStored(object),
        "metadata.uid or metadata.resourceVersion is missing; pass the object as the API server sent it");
  }

  /**
   * Whether the object names another kind. One without a kind passes, as the items of a list have
   * none.
   */
  private static boolean isOtherKind(JsonNode object, String expected) {
    String kind = object.path("kind").asText("");
    return !kind.isEmpty() && !kind.equals(expected);
  }

  private void warnOfKind(String method, String expected, JsonNode object) {
    log.warnOnce(
        method,
        "%s ignores a %s; pass it a %s".formatted(method, object.path("kind").asText(), expected));
  }

  /** Returns all observed pods of this node. */
  public synchronized List<Pod> pods() {
    return podsByUid.values().stream().map(TrackedPod::pod).toList();
  }

  /**
   * Returns the pods whose volumes you should check: those that {@linkplain
   * Pod#hasMountedVolumes(JsonNode) have mounted volumes} and, with {@link
   * Builder#terminatingPods(boolean)}, those that are terminating.
   */
  public synchronized List<Pod> podsWithMounts() {
    return podsByUid.values().stream().filter(TrackedPod::hasMounts).map(TrackedPod::pod).toList();
  }

  /**
   * Records the results of the checks of one volume. The call is ignored unless the pod is among
   * {@link #podsWithMounts}.
   *
   * @param volume the volume's name in the pod
   * @param checks the result of each check, by a name of your choice, such as "mount" or "driver".
   *     Pass {@link VolumeHealthReport#UNKNOWN} for a check that failed. A failed or omitted check
   *     keeps its earlier conditions, while the other checks can still clear theirs
   * @throws IllegalArgumentException if the pod has no such volume, or {@code checks} is empty
   */
  public synchronized void report(
      String podUid, String volume, Map<String, VolumeHealthReport> checks, Instant now) {
    requireNonNull(podUid, "podUid");
    requireNonNull(volume, "volume");
    requireNonNull(checks, "checks");
    requireNonNull(now, "now");
    checkArgument(
        !checks.isEmpty(),
        "no checks were passed for volume %s; pass UNKNOWN for one that failed",
        volume);
    time.advance(now);
    if (!hasObservedPod) {
      log.warnOnce(
          "pods",
          "no health can be written: no pod of node \""
              + node
              + "\" was observed. Pass its pods to observePod, and check the node name");
    }
    pod(podUid).ifPresent(pod -> pod.report(volume, checks, now));
  }

  /**
   * Schedules requests that list the Events from before a restart, so that their Warnings are
   * continued, and a volume that recovered meanwhile gets its recovery Event. Call this once, after
   * you have first observed the pods.
   *
   * <p>Events cannot be selected by node, so they are listed in each namespace of these pods. Those
   * about storage backends are listed at the next call of {@link #reportStorage}. Without the
   * {@code list} permission on {@code events}, the history is skipped.
   */
  public synchronized void loadEventHistory() {
    var namespaces = new TreeSet<String>();
    podsWithMounts().stream()
        .filter(pod -> !pod.volumes().isEmpty())
        .forEach(pod -> namespaces.add(pod.namespace()));
    events.history().load(namespaces);
    needsStorageHistory = true;
  }

  /** Returns whether the first attempt of {@link #loadEventHistory} is still running. */
  public synchronized boolean isLoadingEventHistory() {
    return events.history().isLoading() || storageEvents.history().isLoading();
  }

  /**
   * Returns the health in a Warning Event from before a restart, for a volume that has had no
   * result since. Its transition time is when the Event was last renewed. Tenants can create
   * Events, so treat it only as a hint.
   *
   * @param volume the volume's name in the pod
   * @return the health, which has no conditions if there is no such Warning
   */
  public synchronized VolumeHealthStatus earlierWarning(String podUid, String volume) {
    requireNonNull(podUid, "podUid");
    requireNonNull(volume, "volume");
    return pod(podUid).map(pod -> pod.earlierWarning(volume)).orElse(VolumeHealthStatus.ABSENT);
  }

  @Override
  void tidyUp() {
    events.history().tidyUp();
    storageEvents.history().tidyUp();
  }

  /**
   * Stops monitoring a pod's volume until its next report, and removes its health from the
   * annotation.
   *
   * @param volume the volume's name in the pod
   */
  public synchronized void ignore(String podUid, String volume) {
    requireNonNull(podUid, "podUid");
    requireNonNull(volume, "volume");
    pod(podUid).ifPresent(pod -> pod.ignore(volume));
  }

  /**
   * Records the health of a driver's storage backends. Its transitions get {@linkplain
   * Builder#storageEvents(boolean) Events}, which needs the {@code create} and {@code patch}
   * permissions on {@code events} in the namespace {@code default}. With {@link Builder#status}, it
   * is also stored on the CSINode while the driver is registered there.
   */
  public synchronized void reportStorage(String driver, StorageHealthReport report, Instant now) {
    requireNonNull(driver, "driver");
    requireNonNull(report, "report");
    requireNonNull(now, "now");
    time.advance(now);
    if (context.place() == HealthPlace.STATUS && !storage.isObserved()) {
      log.warnOnce(
          "CSINode",
          "no storage health can be written: pass the CSINode \""
              + node
              + "\" to observeCsiNode first");
    }
    storage.report(driver, report, now);
    if (hasStorageEvents) {
      announceStorage(driver, report);
    }
  }

  private void announceStorage(String driver, StorageHealthReport report) {
    if (needsStorageHistory) {
      needsStorageHistory = false;
      storageEvents.history().load(Set.of(EventSubject.CLUSTER_NAMESPACE));
    }
    StorageHealthStatus health = storage.health().get(driver);
    if (health == null) {
      return; // No report has said anything about this driver yet.
    }
    // An unknown report may continue a Warning, but must not announce a recovery.
    boolean hasKnownHealth = !report.isUnknown() || health.state() == HealthState.UNHEALTHY;
    if (hasKnownHealth) {
      storageEvents.announce(
          EventSubject.ofBackend(node, driver),
          HealthEvent.ofBackend(driver, health),
          () -> HealthEvent.ofBackend(driver, StorageHealthStatus.ABSENT));
    }
  }

  /**
   * Returns the current health of a pod's volume according to the reports so far, whether or not it
   * is stored yet. Before the first report, that is the stored health.
   *
   * @param volume the volume's name in the pod
   * @return the health; {@link VolumeHealthStatus#ABSENT} if there is none
   */
  public synchronized VolumeHealthStatus health(String podUid, String volume) {
    requireNonNull(podUid, "podUid");
    requireNonNull(volume, "volume");
    return pod(podUid).map(pod -> pod.health(volume)).orElse(VolumeHealthStatus.ABSENT);
  }

  /**
   * Returns the current health of the storage backends according to the reports so far, by driver
   * name, whether or not it is stored yet.
   */
  public synchronized Map<String, StorageHealthStatus> storageHealth() {
    return storage.health();
  }

  /** Returns the number of volumes and backends with a transition whose Event is still pending. */
  public synchronized long pendingEvents() {
    return events.pending() + storageEvents.pending();
  }

  /** Returns the number of pods and CSINodes with a transition that is not stored yet. */
  public synchronized long pendingWrites() {
    return Stream.concat(podsByUid.values().stream(), Stream.of(storage))
        .filter(NodeObject::hasPendingWrite)
        .count();
  }

  private Optional<TrackedPod> pod(String uid) {
    return Optional.ofNullable(podsByUid.get(uid));
  }

  /**
   * Builds a {@link NodeHealthController}.
   *
   * <table class="striped">
   * <caption>Defaults</caption>
   * <tr><th>Option</th><th>Default</th></tr>
   * <tr><td>{@link #annotations annotations}, {@link #status status}</td>
   *     <td>Health is not stored; only Events are emitted</td></tr>
   * <tr><td>{@link #reasonsOf reasonsOf}</td><td>No reasons are declared</td></tr>
   * <tr><td>{@link #storageEvents(boolean) storageEvents}</td><td>Enabled</td></tr>
   * <tr><td>{@link #terminatingPods(boolean) terminatingPods}</td><td>Disabled</td></tr>
   * <tr><td>{@link #log(BiConsumer) log}</td>
   *     <td>The {@linkplain System#getLogger system logger} named after
   *     {@link NodeHealthController}</td></tr>
   * </table>
   *
   * <p>{@link #annotations} and {@link #status} are mutually exclusive: the last call wins.
   */
  public static final class Builder {
    private final String node;
    private final Map<String, String> checkByReason = new HashMap<>();
    private HealthPlace place = HealthPlace.NONE;
    private boolean storageEvents = true;
    private boolean terminatingPods;
    private KubernetesVersion version = KubernetesVersion.V1_37;
    private BiConsumer<Level, Supplier<String>> log =
        System.getLogger(NodeHealthController.class.getName())::log;

    private Builder(String node) {
      checkArgument(!node.isBlank(), "the node name is empty; pass the spec.nodeName of your pods");
      this.node = node;
    }

    /**
     * Stores the health of each pod's volumes in its {@link PodHealthAnnotation}. This needs the
     * {@code patch} permission on {@code pods/status}.
     */
    public Builder annotations() {
      place = HealthPlace.ANNOTATION;
      return this;
    }

    /**
     * Stores health in the status of pods and the CSINode. These fields belong to the kubelet, so
     * use this only if your process replaces it, as a virtual kubelet does. This needs the {@code
     * get} permission on both resources, and {@code patch} on their status subresources.
     *
     * @param version the cluster's version, which determines the fields to write
     */
    public Builder status(KubernetesVersion version) {
      requireNonNull(version, "version");
      place = HealthPlace.STATUS;
      this.version = version;
      return this;
    }

    /**
     * Declares the reasons that a check reports, so that after a restart this check alone can clear
     * stored conditions with those reasons. Other stored conditions stay until all checks succeed.
     *
     * @param check the name under which you pass the check to {@link NodeHealthController#report}
     */
    public Builder reasonsOf(String check, Collection<String> reasons) {
      requireNonNull(check, "check");
      requireNonNull(reasons, "reasons");
      reasons.forEach(reason -> checkByReason.put(reason, check));
      return this;
    }

    /**
     * Sets whether to emit Events about the health of storage backends. They are attached to the
     * Node, and so are in the namespace {@code default}.
     */
    public Builder storageEvents(boolean enabled) {
      storageEvents = enabled;
      return this;
    }

    /**
     * Sets whether a terminating pod keeps its health, and stays in {@link
     * NodeHealthController#podsWithMounts}.
     *
     * <p>If you enable this, do not access the volumes of such a pod, because a call that hangs
     * blocks the unmount. Call {@link NodeHealthController#ignore} once a volume is unmounted.
     */
    public Builder terminatingPods(boolean enabled) {
      terminatingPods = enabled;
      return this;
    }

    /**
     * Sets the logger, for example {@code System.getLogger("health")::log}. It receives transitions
     * at INFO, problems at WARNING and decisions at DEBUG, and must not call the controller. To log
     * nothing, pass a callback that does nothing.
     */
    public Builder log(BiConsumer<Level, Supplier<String>> log) {
      this.log = requireNonNull(log, "log");
      return this;
    }

    /** Returns a new controller, which has observed nothing yet. */
    public NodeHealthController build() {
      return new NodeHealthController(this);
    }
  }
}
