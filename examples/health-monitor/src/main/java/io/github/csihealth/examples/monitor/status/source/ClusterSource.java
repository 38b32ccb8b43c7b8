package io.github.csihealth.examples.monitor.status.source;

import static java.net.HttpURLConnection.HTTP_FORBIDDEN;

import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.LeaseEntry;
import io.github.csihealth.examples.monitor.status.inventory.ObjectStore;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.Informer;
import io.github.csihealth.runtime.KubernetesApi;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Takes snapshots of a cluster, as far as RBAC allows. One thread uses this class. With {@code
 * --watch}, the informers' threads also update the thread-safe {@link Inventory}.
 */
public final class ClusterSource implements AutoCloseable {

  /** How long reopening a watch may take before the report says that it is down. */
  private static final Duration WATCH_GRACE = Duration.ofSeconds(10);

  private final ApiConnection connection;
  private final KubernetesApi api;
  private final boolean isWatching;
  private final InstantSource clock;
  private final Inventory objects = new Inventory();
  private final Set<Kind> loadedKinds = EnumSet.noneOf(Kind.class);
  private final List<Informer> informers = new ArrayList<>();

  /** The resources that RBAC does not allow listing, and what the report lacks as a result. */
  private final Map<String, String> impactByForbiddenResource = new LinkedHashMap<>();

  /** The optional resources that could not be read for a reason other than RBAC. */
  private final List<Gap> gaps = new ArrayList<>();

  /** The required resources that could not be read, which make the command fail. */
  private final List<String> errors = new ArrayList<>();

  /** The time up to which the cached Leases are known to be current. Set by {@link #load}. */
  private Instant snapshotTime = Instant.EPOCH;

  public ClusterSource(ApiConnection connection, boolean isWatching, InstantSource clock) {
    this.connection = connection;
    api = connection.api();
    this.isWatching = isWatching;
    this.clock = clock;
  }

  /** Lists all objects. With {@code --watch}, also starts the watches. */
  public void load(Scope scope) throws ExitException, InterruptedException {
    Set<String> leaseNamespaces =
        scope.heartbeatNamespaces().isEmpty()
            ? Set.of(Scope.ALL_NAMESPACES)
            : scope.heartbeatNamespaces();
    for (String namespace : leaseNamespaces) {
      loadOptional(Kind.LEASE, namespace);
    }
    snapshotTime = clock.instant();
    for (Kind kind : EnumSet.complementOf(EnumSet.of(Kind.LEASE))) {
      if (scope.shows(kind)) {
        loadRequired(kind, scope.namespace());
      } else {
        loadOptional(kind, scope.namespace());
      }
    }
    boolean hasAnyRequiredKind = loadedKinds.stream().anyMatch(scope::shows);
    if (!hasAnyRequiredKind) {
      throw new ExitException(
          Code.NO_PERMISSION,
          "cannot read health at %s: %s; check your credentials and RBAC%s"
              .formatted(
                  connection.server(),
                  String.join("; ", errors),
                  scope.namespace().isEmpty() ? ", or pass --namespace" : ""));
    }
    if (!scope.namespace().isEmpty()) {
      loadNodeAgentPods();
    }
  }

  /**
   * Loads a kind whose conditions the report lists. A missing permission becomes an error in the
   * report, and any other failure is thrown.
   */
  private void loadRequired(Kind kind, String namespace)
      throws ExitException, InterruptedException {
    try {
      listAndWatch(kind, namespace, /* labelSelector= */ "");
      loadedKinds.add(kind);
    } catch (ApiException e) {
      ExitException failure = connection.failure(e);
      if (failure.code != Code.NO_PERMISSION) {
        throw failure;
      }
      errors.add(describeFailure(kind.resource(), e));
    }
  }

  /** Loads a kind that only adds information. A failure becomes a gap in the report. */
  private void loadOptional(Kind kind, String namespace) throws InterruptedException {
    try {
      listAndWatch(kind, namespace, /* labelSelector= */ "");
      loadedKinds.add(kind);
    } catch (ApiException e) {
      String where = kind == Kind.LEASE && !namespace.isEmpty() ? " in " + namespace : "";
      addGap(kind.resource() + where, kind.impactIfMissing(), e);
    }
  }

  /** Loads the pods of node agents, which may be outside the selected namespace. */
  private void loadNodeAgentPods() throws InterruptedException {
    try {
      listAndWatch(Kind.POD, Scope.ALL_NAMESPACES, PodEntry.NODE_AGENT_SELECTOR);
    } catch (ApiException e) {
      addGap("pods in all namespaces", "Node agents without a Lease are not found", e);
    }
  }

  /** Records an optional resource that could not be read. All forbidden resources share one gap. */
  private void addGap(String resource, String impact, ApiException error) {
    if (error.status() == HTTP_FORBIDDEN) {
      impactByForbiddenResource.put(resource, impact);
    } else {
      gaps.add(Gap.of(Cause.INCOMPLETE_INPUT, impact + ": " + describeFailure(resource, error)));
    }
  }

  private Gap permissionGap() {
    return Gap.of(
        Cause.INCOMPLETE_INPUT,
        "You cannot %s %s. %s. Ask for these permissions; with --heartbeat-namespace, Leases are needed only there. --accept-gap=incomplete-input accepts that faults may be missed."
            .formatted(
                isWatching ? "list and watch" : "list",
                String.join(", ", impactByForbiddenResource.keySet()),
                String.join(". ", new LinkedHashSet<>(impactByForbiddenResource.values()))));
  }

  private String describeFailure(String resource, Exception cause) {
    return "cannot %s %s (%s)"
        .formatted(isWatching ? "list and watch" : "list", resource, Errors.describe(cause));
  }

  /**
   * Lists objects into the inventory. With {@code --watch}, also keeps them up to date.
   *
   * @param labelSelector empty to list all objects
   */
  private void listAndWatch(Kind kind, String namespace, String labelSelector)
      throws ApiException, InterruptedException {
    ObjectStore<?> store = objects.of(kind);
    var informer =
        Informer.builder(api, kind.path(namespace))
            .labelSelector(labelSelector)
            .onChange(store::put)
            .onDelete(id -> store.remove(id.namespace(), id.name(), id.uid()))
            .build();
    informer.list();
    if (isWatching) {
      informer.checkWatch(); // Throws if the watch is rejected, which start() would retry forever.
      informers.add(informer);
      informer.start();
    }
  }

  /** Returns the current state. With {@code --watch}, this may read Leases again. */
  public Snapshot takeSnapshot() throws InterruptedException {
    var allGaps = new ArrayList<>(gaps);
    if (!impactByForbiddenResource.isEmpty()) {
      allGaps.add(permissionGap());
    }
    if (isWatching && !tryAdvanceTime()) {
      allGaps.add(
          Gap.of(
              Cause.WATCH_DOWN,
              "A watch is down, so this shows the state at "
                  + snapshotTime.truncatedTo(ChronoUnit.SECONDS)
                  + ". Check the connection to the API server."));
    }
    return new Snapshot(objects, loadedKinds, snapshotTime, /* isLive= */ true, allGaps, errors);
  }

  /**
   * Advances the snapshot time, and returns whether it could. If the connection is lost unnoticed,
   * renewals stop arriving, and the cached Leases seem to expire. So the time advances only if all
   * watches are up, and the newly expired Leases can be listed again.
   */
  private boolean tryAdvanceTime() throws InterruptedException {
    boolean areWatchesUp = informers.stream().allMatch(informer -> informer.isWatched(WATCH_GRACE));
    if (!areWatchesUp) {
      return false;
    }
    Instant now = clock.instant();
    List<String> namespacesToRelist =
        objects
            .leases()
            .all()
            .filter(lease -> hasJustExpired(lease, now))
            .map(LeaseEntry::namespace)
            .distinct()
            .toList();
    try {
      for (String namespace : namespacesToRelist) {
        Informer.builder(api, Kind.LEASE.path(namespace))
            .onChange(objects.leases()::put)
            .build()
            .list();
      }
    } catch (ApiException e) {
      return false;
    }
    snapshotTime = now;
    return true;
  }

  private boolean hasJustExpired(LeaseEntry lease, Instant now) {
    return lease.hasLiveReportOrHeartbeat(snapshotTime) && !lease.hasLiveReportOrHeartbeat(now);
  }

  @Override
  public void close() {
    informers.forEach(Informer::close);
  }
}
