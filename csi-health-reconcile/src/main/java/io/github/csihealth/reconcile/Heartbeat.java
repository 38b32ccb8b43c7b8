package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Ascii;
import com.google.common.collect.Streams;
import com.google.common.hash.Hashing;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.internal.claims.HeartbeatLease;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The Lease by which a {@link ClaimHealthController} vouches for stored health. List the Leases
 * that have the {@link #LABEL}, and pass them to {@link Freshness#of}.
 *
 * <p>It covers the driver's PVCs up to a resourceVersion, except for those in a Bloom filter of
 * fixed size. So it may call a fresh PVC stale, but not the reverse. The Lease takes at most 13 KB.
 * About 0.1% of fresh PVCs read as stale with 1,000 exceptions, and 5% with 5,000. PVCs outside the
 * controller's selector are exceptions too.
 */
public final class Heartbeat {
  /** The label that every heartbeat Lease has. */
  public static final String LABEL = "csihealth.github.io/heartbeat";

  final HeartbeatLease lease;

  private Heartbeat(JsonNode json) {
    lease = HeartbeatLease.read(json);
  }

  /**
   * Reads the heartbeats in a list of Leases, or in a single Lease. Other Leases are omitted. A
   * damaged heartbeat vouches for nothing.
   *
   * @throws IllegalArgumentException if the text is something else, such as an error response
   */
  public static List<Heartbeat> parseList(String json) {
    JsonNode root = Response.parse(json);
    String kind = root.path("kind").asText();
    checkArgument(
        Set.of("", "Lease", "LeaseList", "List").contains(kind)
            && (root.has("items") || root.has("metadata")),
        "expected the JSON of a Lease or a list of Leases%s",
        kind.isEmpty() ? "" : ", not a " + kind);
    return (root.has("items") ? Streams.stream(root.get("items")) : Stream.of(root))
        .flatMap(lease -> fromTree(lease).stream())
        .toList();
  }

  static Optional<Heartbeat> fromTree(JsonNode lease) {
    return Optional.of(lease)
        .filter(json -> json.at("/metadata/annotations").has(HeartbeatLease.DRIVER))
        .map(Heartbeat::new);
  }

  /** The name of the Lease, for RBAC with {@code resourceNames}. The shard is usually empty. */
  public static String leaseName(String driver, String shard) {
    return "volume-health-"
        + Ascii.toLowerCase(driver).replaceAll("[^a-z0-9]", "-")
        + "-"
        + Hashing.sha256().hashString(driver + "/" + shard, UTF_8).toString().substring(0, 8);
  }

  /** The namespace of the Lease. */
  public String namespace() {
    return lease.namespace();
  }

  /** The CSI driver whose PVCs it covers. */
  public String driver() {
    return lease.driver();
  }

  /** The last renewal, by the controller's clock. The heartbeat expires a minute later. */
  public Instant renewTime() {
    return lease.renewTime();
  }

  /** Whether the controller has stopped renewing it, or their clocks differ by a minute. */
  public boolean isExpired(Instant now) {
    return Duration.between(renewTime(), now).abs().compareTo(HeartbeatLease.DURATION) >= 0;
  }

  boolean vouchesFor(Claim claim, Instant now) {
    return !isExpired(now) && lease.covers(claim);
  }

  @Override
  public String toString() {
    return "heartbeat of " + driver() + " in " + namespace() + " at " + renewTime();
  }
}
