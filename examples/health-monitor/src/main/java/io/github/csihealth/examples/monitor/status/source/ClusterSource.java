package io.github.csihealth.examples.monitor.status.source;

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

/** Takes snapshots of a cluster, as far as RBAC allows. */
public final class ClusterSource implements AutoCloseable {

  private static final Duration WATCH_GRACE = Duration.ofSeconds(10);

  private final ApiConnection connection;
  private final KubernetesApi api;
  private final boolean isWatching;
  private final InstantSource clock;
  private final Inventory objects = new Inventory();
  private final Set<Kind> kinds = EnumSet.noneOf(Kind.class);
  private final List<Informer> informers = new ArrayList<>();

  /** The resources that RBAC does not allow listing, and what the report lacks as a result. */
  private final Map<String, String> lossByForbidden = new LinkedHashMap<>();

  private final List<Gap> gaps = new ArrayList<>();
  private final List<String> errors = new ArrayList<>();

  /** The time up to which the cached Leases are known to be current. */
  private Instant time = Instant.EPOCH;

  public ClusterSource(ApiConnection connection, boolean isWatching, InstantSource clock) {
    this.connection = connection;
    api = connection.api();
    this.isWatching = isWatching;
    this.clock = clock;
  }

  /** Lists all objects, and starts the watches. */
  public void load(Scope scope) throws ExitException, InterruptedException {
    for (String namespace :
        scope.heartbeatNamespaces().isEmpty() ? Set.of("") : scope.heartbeatNamespaces()) {
      loadKind(Kind.LEASE, namespace, false);
    }
    time = clock.instant();
    for (Kind kind : EnumSet.complementOf(EnumSet.of(Kind.LEASE))) {
      loadKind(kind, scope.namespace(), scope.shows(kind));
    }
    if (kinds.stream().noneMatch(scope::shows)) {
      throw new ExitException(
          Code.NO_PERMISSION,
          "cannot read health at %s: %s; check your credentials and RBAC%s"
              .formatted(
                  connection.server(),
                  String.join("; ", errors),
                  scope.namespace().isEmpty() ? ", or pass --namespace" : ""));
    }
    if (!scope.namespace().isEmpty()) {
      try {
        list(Kind.POD, "", PodEntry.NODE_AGENTS);
      } catch (ApiException e) {
        addGap("pods in all namespaces", "Node agents without a Lease are not found", e);
      }
    }
  }

  private void loadKind(Kind kind, String namespace, boolean isRequired)
      throws ExitException, InterruptedException {
    try {
      list(kind, namespace, "");
      kinds.add(kind);
    } catch (ApiException e) {
      ExitException failure = connection.failure(e);
      if (!isRequired) {
        String where = kind == Kind.LEASE && !namespace.isEmpty() ? " in " + namespace : "";
        addGap(kind.resource() + where, kind.withoutIt, e);
      } else if (failure.code == Code.NO_PERMISSION) {
        errors.add(problem(kind.resource(), e));
      } else {
        throw failure;
      }
    }
  }

  private void addGap(String resource, String loss, ApiException error) {
    if (error.status() == 403) {
      lossByForbidden.put(resource, loss);
    } else {
      gaps.add(Gap.of(Cause.INCOMPLETE_INPUT, loss + ": " + problem(resource, error)));
    }
  }

  private Gap ofPermissions() {
    return Gap.of(
        Cause.INCOMPLETE_INPUT,
        "You cannot %s %s. %s. Ask for these permissions; with --heartbeat-namespace, Leases are needed only there. --accept-gap=incomplete-input accepts that faults may be missed."
            .formatted(
                isWatching ? "list and watch" : "list",
                String.join(", ", lossByForbidden.keySet()),
                String.join(". ", new LinkedHashSet<>(lossByForbidden.values()))));
  }

  private String problem(String resource, Exception cause) {
    return "cannot %s %s (%s)"
        .formatted(isWatching ? "list and watch" : "list", resource, Errors.describe(cause));
  }

  private void list(Kind kind, String namespace, String selector)
      throws ApiException, InterruptedException {
    ObjectStore<?> store = objects.of(kind);
    var informer =
        Informer.builder(api, kind.path(namespace))
            .labelSelector(selector)
            .onChange(store::put)
            .onDelete(id -> store.remove(id.namespace(), id.name(), id.uid()))
            .build();
    informer.list();
    if (isWatching) {
      informer.checkWatch();
      informers.add(informer);
      informer.start();
    }
  }

  public Snapshot snapshot() throws InterruptedException {
    var all = new ArrayList<>(gaps);
    if (!lossByForbidden.isEmpty()) {
      all.add(ofPermissions());
    }
    if (isWatching && !advance()) {
      all.add(
          Gap.of(
              Cause.WATCH_DOWN,
              "A watch is down, so this shows the state at "
                  + time.truncatedTo(ChronoUnit.SECONDS)
                  + ". Check the connection to the API server."));
    }
    return new Snapshot(objects, kinds, time, true, all, errors);
  }

  /**
   * Advances the snapshot time, and returns whether it could. A Lease also appears to expire when
   * the connection is lost, which may not have been detected yet. So the time advances only if the
   * newly expired Leases can be read again.
   */
  private boolean advance() throws InterruptedException {
    if (!informers.stream().allMatch(informer -> informer.isWatched(WATCH_GRACE))) {
      return false;
    }
    Instant now = clock.instant();
    List<String> namespaces =
        objects
            .leases
            .all()
            .filter(lease -> lease.vouches(time) && !lease.vouches(now))
            .map(LeaseEntry::namespace)
            .distinct()
            .toList();
    try {
      for (String namespace : namespaces) {
        Informer.builder(api, Kind.LEASE.path(namespace))
            .onChange(objects.leases::put)
            .build()
            .list();
      }
    } catch (ApiException e) {
      return false;
    }
    time = now;
    return true;
  }

  @Override
  public void close() {
    informers.forEach(Informer::close);
  }
}
