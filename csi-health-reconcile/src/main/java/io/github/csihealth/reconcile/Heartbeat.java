package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;
import static io.github.csihealth.reconcile.internal.objects.ObjectFields.elements;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatLease;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A Lease that a {@link ClaimHealthController} renews to show for which PersistentVolumeClaims
 * (PVCs) the stored health is up to date. To check a PVC, list the Leases that have the {@link
 * #LABEL}, read them with {@link #parseList}, and pass them to {@link Freshness#of}.
 *
 * <p>A heartbeat covers the driver's PVCs up to a {@code resourceVersion}, except for those in a
 * Bloom filter of fixed size. A fresh PVC may therefore read as stale, but never the reverse: about
 * 0.1% do with 1,000 exceptions, and 5% with 5,000. PVCs outside the controller's selector count as
 * exceptions too. The Lease takes at most 13 KB.
 */
@CheckReturnValue
@SuppressWarnings("exports") // Users need not have the annotation.
public final class Heartbeat {
  /** The key of the label that every heartbeat Lease has, for use as a label selector. */
  public static final String LABEL = HeartbeatLease.LABEL;

  /** The kind is empty in the items of a list, and is {@code List} in the output of kubectl. */
  private static final Set<String> ACCEPTED_KINDS = Set.of("", "Lease", "LeaseList", "List");

  private final HeartbeatLease lease;

  private Heartbeat(HeartbeatLease lease) {
    this.lease = lease;
  }

  /**
   * Parses the heartbeats in the JSON of a list of Leases, or of a single Lease. Other Leases are
   * skipped. A malformed heartbeat makes no PVC fresh.
   *
   * @throws IllegalArgumentException if the text is something else, such as an error response
   */
  public static List<Heartbeat> parseList(String json) {
    requireNonNull(json, "json");
    JsonNode root = Response.parse(json);
    String kind = root.path("kind").asText();
    boolean isListOrObject = root.has("items") || root.has("metadata");
    checkArgument(
        ACCEPTED_KINDS.contains(kind) && isListOrObject,
        "expected the JSON of a Lease or a list of Leases%s",
        kind.isEmpty() ? "" : ", not a " + kind);
    Stream<JsonNode> leases = root.has("items") ? elements(root.get("items")) : Stream.of(root);
    return leases
        .flatMap(lease -> HeartbeatLease.fromTree(lease).stream())
        .map(Heartbeat::new)
        .toList();
  }

  /**
   * Returns the name of a driver's heartbeat Lease, for RBAC rules with {@code resourceNames}.
   *
   * @param shard the controller's {@linkplain ClaimHealthController.Builder#shard(String) shard};
   *     the empty string if it has none
   */
  public static String leaseName(String driver, String shard) {
    requireNonNull(driver, "driver");
    requireNonNull(shard, "shard");
    return HeartbeatLease.name(driver, shard);
  }

  /** Returns the namespace of the Lease. */
  public String namespace() {
    return lease.namespace();
  }

  /** Returns the name of the CSI driver whose PVCs this heartbeat covers. */
  public String driver() {
    return lease.driver();
  }

  /**
   * Returns the time of the last renewal, by the controller's clock. The heartbeat expires a minute
   * later.
   */
  public Instant renewTime() {
    return lease.renewTime();
  }

  /**
   * Returns whether the last renewal is a minute or more before or after {@code now}. Either the
   * controller has stopped renewing the Lease, or its clock differs from yours.
   */
  public boolean isExpired(Instant now) {
    requireNonNull(now, "now");
    return lease.isExpired(now);
  }

  HeartbeatLease lease() {
    return lease;
  }

  @Override
  public String toString() {
    return "heartbeat of " + driver() + " in " + namespace() + " at " + renewTime();
  }
}
