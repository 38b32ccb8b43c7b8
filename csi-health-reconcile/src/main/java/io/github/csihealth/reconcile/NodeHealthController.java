package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;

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
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A node agent without I/O. The pods of one node and reports about their volumes go in, and
 * requests for the API server come out. It never writes a PVC.
 *
 * <pre>{@code
 * var controller = NodeHealthController.builder("node-1").annotations().build();
 * controller.observePod(json); // from your informer
 * controller.report(podUid, "data", Map.of("mount", mounts.check(path)), Instant.now());
 * controller.sendDue(client, Instant::now); // and again at nextWakeUp()
 * }</pre>
 *
 * <p>By default it only emits Events. It is thread-safe, starts no thread and reads no clock.
 */
public final class NodeHealthController extends HealthController {

  /**
   * Per second, for each of Events and patches. It is low because a backend fails on all nodes at
   * once.
   */
  private static final int QPS = 5;

  private static final int BURST = 25;
  private static final int MAX_CONCURRENT = 2;
  private static final String EVENT_SOURCE = "health-monitor-node";

  private final String node;
  private final NodeContext context;
  private final Map<String, TrackedPod> pods = new LinkedHashMap<>();
  private final Map<String, String> uidByName = new HashMap<>();
  private final TrackedStorage storage;
  private final boolean hasStorageEvents;
  private boolean hasHadPods;

  private NodeHealthController(Builder options) {
    super(options.log);
    node = options.node;
    RequestQueue ofEvents = addQueue(new RateLimit(QPS, BURST), MAX_CONCURRENT);
    RequestQueue ofPatches = addQueue(new RateLimit(QPS, BURST), MAX_CONCURRENT);
    hasStorageEvents = options.storageEvents;
    var events = new EventRecorder(EVENT_SOURCE, ofEvents, ofEvents);
    context =
        new NodeContext(
            options.place,
            options.version,
            options.terminatingPods,
            Map.copyOf(options.checkByReason),
            events,
            ofPatches);
    storage = new TrackedStorage(context);
  }

  /** Configures a controller for the pods of this node. */
  public static Builder builder(String nodeName) {
    return new Builder(nodeName);
  }

  /**
   * Records a pod that was added or changed. It replaces an earlier one with the same name. Pods of
   * other nodes are ignored.
   *
   * @param pod as the API server sent it; a typed client may drop the health fields
   * @throws IllegalArgumentException if it has no UID or resourceVersion
   */
  public synchronized void observePod(JsonNode pod) {
    requireStored(pod);
    String uid = pod.at("/metadata/uid").asText();
    String name = pod.at("/metadata/namespace").asText() + "/" + pod.at("/metadata/name").asText();
    String predecessor = uidByName.getOrDefault(name, uid);
    if (!predecessor.equals(uid)) {
      forgetPod(predecessor);
    }
    if (pod.at("/spec/nodeName").asText().equals(node)) {
      hasHadPods = true;
      uidByName.put(name, uid);
      pods.computeIfAbsent(uid, key -> new TrackedPod(uid, context)).observe(pod);
    }
  }

  /** Records that a pod was deleted. */
  public synchronized void forgetPod(String uid) {
    TrackedPod gone = pods.remove(uid);
    if (gone != null) {
      uidByName.remove(gone.pod().namespace() + "/" + gone.pod().name());
      gone.forget();
    }
  }

  /**
   * The same for the node's CSINode. Only {@link Builder#status} needs it, before the first report.
   */
  public synchronized void observeCsiNode(JsonNode csiNode) {
    requireStored(csiNode);
    if (context.place() == HealthPlace.STATUS
        && csiNode.at("/metadata/name").asText().equals(node)) {
      storage.observe(csiNode);
    }
  }

  private static void requireStored(JsonNode object) {
    checkArgument(
        object.at("/metadata/uid").isTextual()
            && object.at("/metadata/resourceVersion").isTextual(),
        "metadata.uid or metadata.resourceVersion is missing; pass the object as the API server sent it");
  }

  /** The observed pods. */
  public synchronized List<Pod> pods() {
    return pods.values().stream().map(TrackedPod::pod).toList();
  }

  /** The pods to check: those that {@linkplain Pod#hasMountedVolumes have mounted volumes}. */
  public synchronized List<Pod> podsWithMounts() {
    return pods.values().stream().filter(TrackedPod::hasMounts).map(TrackedPod::pod).toList();
  }

  /**
   * Records the checks of one volume, if its pod is among {@link #podsWithMounts}.
   *
   * @param volume its name in the pod
   * @param checks by names of your choice, such as "mount" and "driver". Pass {@link
   *     VolumeHealthReport#UNKNOWN} for one that failed. A check that failed or is omitted keeps
   *     its earlier conditions, and those of the others can still clear
   * @throws IllegalArgumentException if the pod has no such volume, or there is no check
   */
  public synchronized void report(
      String podUid, String volume, Map<String, VolumeHealthReport> checks, Instant now) {
    checkArgument(
        !checks.isEmpty(),
        "there is no check of volume %s; pass UNKNOWN for one that failed",
        volume);
    time.advance(now);
    if (!hasHadPods) {
      log.warnOnce(
          "pods",
          "no health can be written: no pod of node \""
              + node
              + "\" was observed. Pass its pods to observePod, and check the node name");
    }
    pod(podUid).ifPresent(pod -> pod.report(volume, checks, now));
  }

  /**
   * Lists the Events from before a restart, so that Warnings are continued, and a repair in the
   * meantime is announced. Call it once, after the pods were first observed. Events cannot be
   * selected by node, so it lists each namespace of these pods. Without {@code list} on {@code
   * events}, that is skipped.
   */
  public synchronized void loadEventHistory() {
    var namespaces = new TreeSet<String>();
    podsWithMounts().stream()
        .filter(pod -> !pod.volumes().isEmpty())
        .forEach(pod -> namespaces.add(pod.namespace()));
    if (hasStorageEvents) {
      namespaces.add(EventSubject.CLUSTER_NAMESPACE);
    }
    context.events().history.load(namespaces);
  }

  /** Whether the first attempt of {@link #loadEventHistory} is still running. */
  public synchronized boolean isLoadingEventHistory() {
    return context.events().history.isLoading();
  }

  /**
   * What a Warning from before a restart says about a volume that has had no result since, with the
   * time when it was last renewed. Tenants can create Events, so treat it as a hint.
   */
  public synchronized VolumeHealthStatus earlierWarning(String podUid, String volume) {
    return pod(podUid).map(pod -> pod.earlierWarning(volume)).orElse(VolumeHealthStatus.ABSENT);
  }

  @Override
  void tidyUp() {
    context.events().history.tidyUp();
  }

  /** Stops monitoring a volume until its next report, and removes it from the annotation. */
  public synchronized void ignore(String podUid, String volume) {
    pod(podUid).ifPresent(pod -> pod.ignore(volume));
  }

  /**
   * Records the health of a driver's storage backends. It is stored only while the driver is
   * registered.
   */
  public synchronized void reportStorage(String driver, StorageHealthReport report, Instant now) {
    time.advance(now);
    if (context.place() == HealthPlace.STATUS && !storage.isObserved()) {
      log.warnOnce(
          "CSINode",
          "no storage health can be written: pass the CSINode \""
              + node
              + "\" to observeCsiNode first");
    }
    storage.report(driver, report, now);
    StorageHealthStatus health = storage.health().get(driver);
    if (hasStorageEvents
        && health != null
        && (!report.isUnknown() || health.state() == HealthState.UNHEALTHY)) {
      context
          .events()
          .announce(
              EventSubject.ofBackend(node, driver),
              HealthEvent.ofBackend(driver, health),
              () -> HealthEvent.ofBackend(driver, StorageHealthStatus.ABSENT));
    }
  }

  /** The health of a volume that follows from the reports so far, whether or not it is stored. */
  public synchronized VolumeHealthStatus health(String podUid, String volume) {
    return pod(podUid).map(pod -> pod.health(volume)).orElse(VolumeHealthStatus.ABSENT);
  }

  /** The same for storage backends, by driver. */
  public synchronized Map<String, StorageHealthStatus> storageHealth() {
    return storage.health();
  }

  /** The number of volumes and backends with a transition that no Event has announced yet. */
  public synchronized long pendingEvents() {
    return context.events().pending();
  }

  /** The number of objects with a transition that is not stored yet. */
  public synchronized long pendingWrites() {
    return Stream.concat(pods.values().stream(), Stream.of(storage))
        .filter(NodeObject::hasPendingWrite)
        .count();
  }

  private Optional<TrackedPod> pod(String uid) {
    return Optional.ofNullable(pods.get(uid));
  }

  /**
   * The options of a controller. Of {@link #annotations} and {@link #status}, the last one counts.
   */
  public static final class Builder {
    private final String node;
    private final Map<String, String> checkByReason = new HashMap<>();
    private HealthPlace place = HealthPlace.NONE;
    private boolean storageEvents;
    private boolean terminatingPods;
    private KubernetesVersion version = KubernetesVersion.V1_37;
    private BiConsumer<Level, Supplier<String>> log = (level, message) -> {};

    private Builder(String node) {
      checkArgument(!node.isBlank(), "the node name is empty; pass the spec.nodeName of your pods");
      this.node = node;
    }

    /** Stores health in {@link PodHealthAnnotation}. Needs {@code patch} on {@code pods/status}. */
    public Builder annotations() {
      place = HealthPlace.ANNOTATION;
      return this;
    }

    /**
     * Stores health in the status of pods and the CSINode. These fields belong to the kubelet, so
     * use this only in its place, as in a virtual kubelet. Needs {@code get} on both resources and
     * {@code patch} on their status.
     */
    public Builder status(KubernetesVersion version) {
      place = HealthPlace.STATUS;
      this.version = version;
      return this;
    }

    /**
     * Declares the reasons that a check reports, so that it alone can clear them after a restart.
     * Other stored conditions stay until all checks succeed.
     */
    public Builder reasonsOf(String check, Collection<String> reasons) {
      reasons.forEach(reason -> checkByReason.put(reason, check));
      return this;
    }

    /**
     * Announces the health of storage backends in Events on the Node, which are in the namespace
     * {@code default}. Default: false.
     */
    public Builder storageEvents(boolean enabled) {
      storageEvents = enabled;
      return this;
    }

    /**
     * Keeps the health of a pod while it terminates, and includes it in {@link
     * NodeHealthController#podsWithMounts}. Call {@link NodeHealthController#ignore} once a volume
     * is unmounted, and do not access it before: a call that hangs blocks the unmount. Default:
     * false.
     */
    public Builder terminatingPods(boolean enabled) {
      terminatingPods = enabled;
      return this;
    }

    /** See {@link ClaimHealthController.Builder#log}. */
    public Builder log(BiConsumer<Level, Supplier<String>> log) {
      this.log = log;
      return this;
    }

    /** A controller that has observed nothing yet. */
    public NodeHealthController build() {
      return new NodeHealthController(this);
    }
  }
}
