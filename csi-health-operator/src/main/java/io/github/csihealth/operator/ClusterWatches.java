package io.github.csihealth.operator;

import static com.google.common.base.Preconditions.checkState;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Stopwatch;
import com.google.common.collect.Comparators;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.runtime.internal.client.ListWatcher;
import io.github.csihealth.runtime.internal.client.ObjectId;
import io.github.csihealth.runtime.internal.client.Responses;
import io.github.csihealth.runtime.internal.supervision.Durations;
import io.github.csihealth.runtime.internal.supervision.ProbeResults;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Runs the watches of a {@link HealthWatcher}, and feeds their objects to its view. One thread
 * starts the watches, and each then calls back on its own thread. Any thread may query or close
 * them.
 */
final class ClusterWatches {
  /** How long reopening a watch may take before the view counts as not watched. */
  private static final Duration WATCH_GRACE = Duration.ofSeconds(30);

  /** The first and the longest pause between two comparisons of {@link #awaitCurrent}. */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(2);

  private static final Duration LONGEST_PAUSE = Duration.ofMillis(500);

  private static final String WITHOUT_VOLUMES =
      "no volume can be replaced, and a PVC without the annotation volume.kubernetes.io/storage-provisioner is Unknown";
  private static final String WITHOUT_CSI_NODES =
      "the storage of pods is Unknown instead of healthy. Grant the permission, or set withoutCsiNodes()";

  /**
   * What one watch covers.
   *
   * @param namespace empty for the whole cluster
   */
  record Scope(Resource resource, String namespace) {}

  private final ClusterReader reader;
  private final ClusterView view;
  private final WatcherListeners listeners;
  private final InstantSource clock;
  private final Supervisor supervisor;
  private final String podSelector;
  private final Map<Scope, ListWatcher> informers = new ConcurrentHashMap<>();

  /**
   * Creates no watch yet.
   *
   * @param podSelector a label selector; empty for all pods
   */
  ClusterWatches(
      ClusterReader reader,
      ClusterView view,
      WatcherListeners listeners,
      InstantSource clock,
      String podSelector) {
    this.podSelector = podSelector;
    this.reader = reader;
    this.view = view;
    this.listeners = listeners;
    this.clock = clock;
    supervisor = reader.supervisor();
  }

  /** Starts the watches of PVs and PVCs, and blocks until they are listed. */
  void watchVolumesAndClaims() throws ApiException, InterruptedException {
    if (!watchIfAllowed(Resource.VOLUMES, WITHOUT_VOLUMES)) {
      view.setVolumesForbidden();
    }
    for (String namespace : reader.namespaces()) {
      watch(Resource.CLAIMS, namespace);
    }
  }

  /** Starts the watch of CSINodes, and blocks until they are listed. */
  void watchCsiNodes() throws ApiException, InterruptedException {
    if (!watchIfAllowed(Resource.CSI_NODES, WITHOUT_CSI_NODES)) {
      view.setCsiNodesForbidden();
    }
  }

  /**
   * Starts the watches of heartbeats and pods, and blocks until they are listed. Call it last, so
   * that no pod is ever seen without its PVCs and its CSINode.
   */
  void watchPodHealth() throws ApiException, InterruptedException {
    for (String namespace : reader.trustedNamespaces()) {
      watch(Resource.HEARTBEATS, namespace);
    }
    for (String namespace : reader.namespaces()) {
      watch(Resource.PODS, namespace);
    }
  }

  /**
   * Watches a cluster-scoped resource. If RBAC forbids that, a namespace-scoped watcher logs a
   * warning and returns false.
   *
   * @param consequence what does not work without the resource, for the warning
   */
  private boolean watchIfAllowed(Resource resource, String consequence)
      throws ApiException, InterruptedException {
    try {
      watch(resource, ClusterReader.ALL_NAMESPACES);
      return true;
    } catch (ApiException e) {
      boolean lacksPermission = Responses.isForbidden(e);
      if (!reader.isNamespaceScoped() || !lacksPermission) {
        throw e;
      }
      supervisor
          .log()
          .warn("no permission to list and watch %s, so %s".formatted(resource, consequence));
      return false;
    }
  }

  private void watch(Resource resource, String namespace)
      throws ApiException, InterruptedException {
    var scope = new Scope(resource, namespace);
    ListWatcher.Builder options = builderFor(scope);
    try {
      options.checkAccess(reader.api(), supervisor);
    } catch (ApiException e) {
      // A retryable error is ignored here, because the informer retries it.
      if (!e.isRetryable()) {
        throw e;
      }
    }
    ListWatcher informer =
        options
            .withoutManagedFields()
            .onList(
                () -> view.listStarted(resource, namespace),
                () -> view.listEnded(resource, namespace, clock.instant()))
            .onChange(supervisor.crashOnError(object -> observe(resource, object)))
            .onDelete(supervisor.crashOnError(id -> forget(resource, id)))
            .build(reader.api(), supervisor);
    informers.put(scope, informer);
    try {
      informer.start();
    } catch (ApiException e) {
      informers.remove(scope);
      throw e;
    }
  }

  private ListWatcher.Builder builderFor(Scope scope) {
    ListWatcher.Builder builder = reader.informer(scope.resource(), scope.namespace());
    return scope.resource() == Resource.PODS ? builder.labelSelector(podSelector) : builder;
  }

  private void observe(Resource resource, JsonNode object) {
    view.observe(resource, object, clock.instant());
    if (resource == Resource.CLAIMS) {
      listeners.notifyClaimListeners(object);
    }
    listeners.wake(resource);
  }

  private void forget(Resource resource, ObjectId id) {
    view.forget(resource, id.namespace(), id.name(), clock.instant());
    listeners.wake(resource);
  }

  /**
   * Reads an object from the API server, and returns whether the view has that version of it.
   *
   * @param namespace empty for a cluster-scoped object
   */
  boolean isCurrent(Resource resource, String namespace, String name)
      throws ApiException, InterruptedException {
    var own = new Scope(resource, namespace);
    ListWatcher listed = list(builderFor(own).fieldSelector("metadata.name=" + name));
    Scope watched =
        informers.containsKey(own) ? own : new Scope(resource, ClusterReader.ALL_NAMESPACES);
    return requireNonNull(informers.get(watched)).hasDelivered(listed, namespace, name);
  }

  /**
   * Lists what each watch covers until the view has the same objects.
   *
   * @throws ApiException if a list is rejected, or still fails at the time limit
   * @throws IllegalStateException if the view still differs at the time limit, or is closed
   */
  void awaitCurrent(Duration limit, BooleanSupplier isClosed)
      throws ApiException, InterruptedException {
    var waiting = Stopwatch.createStarted(supervisor.ticker());
    Duration pause = FIRST_PAUSE;
    while (true) {
      checkState(!isClosed.getAsBoolean(), "the watcher is closed");
      boolean hasTimeLeft = Durations.elapsed(waiting).compareTo(limit) < 0;
      try {
        Optional<Scope> outdated = findOutdated();
        if (outdated.isEmpty()) {
          return;
        }
        checkState(
            hasTimeLeft,
            "the watch of %s has not caught up. Check that it works, and that they do not change all the time",
            outdated.get().resource());
      } catch (ApiException e) {
        if (!e.isRetryable() || !hasTimeLeft) {
          throw e;
        }
      }
      Thread.sleep(pause);
      pause = Comparators.min(pause.multipliedBy(2), LONGEST_PAUSE);
    }
  }

  private Optional<Scope> findOutdated() throws ApiException, InterruptedException {
    informers.values().forEach(ListWatcher::endBatchPause);
    for (Map.Entry<Scope, ListWatcher> watch : informers.entrySet()) {
      ListWatcher listed = list(builderFor(watch.getKey()));
      if (!watch.getValue().hasDelivered(listed)) {
        return Optional.of(watch.getKey());
      }
    }
    return Optional.empty();
  }

  private ListWatcher list(ListWatcher.Builder options) throws ApiException, InterruptedException {
    ListWatcher lister = options.withoutManagedFields().build(reader.api(), supervisor);
    lister.list();
    return lister;
  }

  /** Whether each watch works, or has worked within the grace period. */
  boolean areAllWorking() {
    return informers.values().stream().allMatch(informer -> informer.isWatched(WATCH_GRACE));
  }

  /** Whether each watch works now, without a grace period. */
  boolean areAllOpen() {
    return informers.values().stream().allMatch(informer -> informer.isWatched(Duration.ZERO));
  }

  /** Fails if a watch has failed for too long, or if the shared supervisor has found a problem. */
  ProbeResult liveness() {
    return informers.values().stream()
        .map(ListWatcher::liveness)
        .filter(result -> !result.isOk())
        .findFirst()
        .orElse(ProbeResults.OK);
  }

  void close() {
    informers.values().forEach(ListWatcher::close);
  }
}
