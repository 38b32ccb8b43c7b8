package io.github.csihealth.testkit.cluster;

import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ImmutableList;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The cluster in which your operator runs during {@link ClusterHistory#play}. It starts with four
 * bound PersistentVolumeClaims (PVCs), named as a StatefulSet would name them:
 *
 * <ul>
 *   <li>{@code data-db-0} and {@code data-db-1} in the namespace {@code shop}, for a StatefulSet
 *       {@code db}
 *   <li>{@code data-db-1-0} in {@code shop}, for a StatefulSet {@code db-1}
 *   <li>{@code data-db-0} in the namespace {@code bank}
 * </ul>
 *
 * <p>There are no pods or StatefulSets unless you create them, for example in {@link
 * ClusterHistory#after}.
 */
public final class LiveCluster {

  private static final String CLAIMS = "persistentvolumeclaims";
  private static final String VOLUMES = "persistentvolumes";
  private static final ObjectMapper JSON = new ObjectMapper();

  /** A claim, by its names. */
  record Key(String namespace, String name) {

    @Override
    public String toString() {
      return namespace + "/" + name;
    }
  }

  static final ImmutableList<Key> KEYS =
      ImmutableList.of(
          new Key("shop", "data-db-0"),
          new Key("shop", "data-db-1"),
          new Key("shop", "data-db-1-0"),
          new Key("bank", "data-db-0"));

  private final ManualClock clock = new ManualClock(Instant.parse("2026-01-01T00:00:00Z"));
  private final InMemoryApiServer server = InMemoryApiServer.start(clock);
  private @Nullable Supplier<AutoCloseable> start;
  private @Nullable AutoCloseable operator;

  LiveCluster() {
    for (Key key : KEYS) {
      server.boundClaim(
          key.namespace, key.name, "disk.example.com", "disk-of-" + key.namespace + "-" + key.name);
    }
  }

  /** Returns the cluster's API server, which uses the cluster's {@link #clock()}. */
  public InMemoryApiServer server() {
    return server;
  }

  /** Returns the cluster's simulated clock. Your operator must use it too. */
  public ManualClock clock() {
    return clock;
  }

  /** Returns the current PVCs, sorted by namespace and name. */
  public List<Claim> claims() {
    return server.list(CLAIMS).stream().map(Claim::parse).toList();
  }

  boolean hasOperator() {
    return operator != null;
  }

  void start(Function<LiveCluster, ? extends AutoCloseable> operator) {
    start = () -> operator.apply(this);
    restart();
  }

  void restart() {
    stop();
    if (start != null) {
      operator = start.get();
    }
  }

  private void stop() {
    if (operator != null) {
      try {
        operator.close();
      } catch (Exception e) {
        throw new IllegalStateException("the operator cannot be closed", e);
      }
    }
  }

  void close() {
    try {
      stop();
    } finally {
      server.clearFaults(); // The history may have ended before a request met them.
      server.close();
    }
  }

  /** Stores what a driver reports, as a controller does it. */
  void report(Key key, List<VolumeHealthCondition> conditions) {
    VolumeHealthStatus stored = Claim.parse(get(CLAIMS, key)).health();
    var next =
        HealthReconciler.reconcile(stored, VolumeHealthReport.of(conditions), clock.instant());
    server.patchStatus(
        CLAIMS,
        key.namespace,
        key.name,
        "{\"status\": {\"healthStatus\": %s}}"
            .formatted(next.conditions().isEmpty() ? null : next.toJson()));
  }

  /** Makes the claim again, with a new volume. Its labels and annotations are the same. */
  void recreate(Key key, List<VolumeHealthCondition> health) {
    ObjectNode claim = read(get(CLAIMS, key));
    ObjectNode volume = read(get(VOLUMES, new Key("", claim.at("/spec/volumeName").asText())));
    server.delete(CLAIMS, key.namespace, key.name);
    server.delete(VOLUMES, "", volume.at("/metadata/name").asText());

    String uid = UUID.randomUUID().toString();
    objectAt(claim, "/metadata").put("uid", uid).remove(List.of("creationTimestamp"));
    objectAt(claim, "/spec").put("volumeName", "pvc-" + uid);
    objectAt(claim, "/status").remove("healthStatus");
    if (!health.isEmpty()) {
      var stored = new VolumeHealthStatus(health, clock.instant());
      objectAt(claim, "/status").set("healthStatus", read(stored.toJson()));
    }
    objectAt(volume, "/metadata")
        .put("name", "pvc-" + uid)
        .remove(List.of("uid", "creationTimestamp"));
    objectAt(volume, "/spec/claimRef").put("uid", uid);
    objectAt(volume, "/spec/csi").put("volumeHandle", "disk-" + uid);
    server.create(volume.toString());
    server.create(claim.toString());
  }

  private String get(String resource, Key key) {
    return server.get(resource, key.namespace, key.name).orElseThrow();
  }

  private static ObjectNode read(String json) {
    try {
      return (ObjectNode) JSON.readTree(json);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(e);
    }
  }

  /** Returns the current time, and one line for each PVC. */
  @Override
  public String toString() {
    return claims().stream()
        .map(claim -> "\n    " + Summaries.of(claim))
        .collect(
            joining(
                "", clock + (server.isVolumeHealthEnabled() ? "" : ", feature gate disabled"), ""));
  }
}
