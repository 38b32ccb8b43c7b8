package io.github.csihealth.reconcile.internal.claims;

import static com.google.common.base.Preconditions.checkArgument;
import static io.github.csihealth.reconcile.internal.objects.JsonTrees.objectAt;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import com.google.common.hash.Hashing;
import com.google.common.io.BaseEncoding;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.ResourceVersions;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.BitSet;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The stored form of a {@link Heartbeat}.
 *
 * @param upToVersion the newest resourceVersion of a PVC that the heartbeat covers; empty if it
 *     covers no PVC
 * @param exceptions a Bloom filter of the PVCs that are not covered. Do not modify it
 * @param lastPoll empty if an older monitor wrote the Lease
 */
public record HeartbeatLease(
    String namespace,
    String name,
    String driver,
    Instant renewTime,
    String upToVersion,
    BitSet exceptions,
    BackendContact contact,
    Optional<LastPoll> lastPoll) {
  public static final Duration DURATION = Duration.ofMinutes(1);
  public static final String LABEL = "csihealth.github.io/heartbeat";
  public static final String DRIVER = "csihealth.github.io/driver";

  static final int FILTER_BITS = 1 << 16;

  private static final String UP_TO = "csihealth.github.io/claims-up-to";
  private static final String EXCEPT = "csihealth.github.io/claims-except";
  private static final DateTimeFormatter MICRO_TIME =
      new DateTimeFormatterBuilder().appendInstant(6).toFormatter(Locale.ROOT);

  /** The name of the Lease of a driver's shard. */
  public static String name(String driver, String shard) {
    return "volume-health-"
        + Ascii.toLowerCase(driver).replaceAll("[^a-z0-9]", "-")
        + "-"
        + Hashing.sha256().hashString(driver + "/" + shard, UTF_8).toString().substring(0, 8);
  }

  public static HeartbeatLease read(JsonNode lease) {
    JsonNode annotations = ObjectFields.annotations(lease);
    String namespace = ObjectFields.namespace(lease);
    String name = ObjectFields.name(lease);
    String driver = annotations.path(DRIVER).asText();
    var contact = BackendContact.read(lease, Instant.EPOCH);
    try {
      return new HeartbeatLease(
          namespace,
          name,
          driver,
          Instant.parse(lease.at("/spec/renewTime").asText()),
          annotations.path(UP_TO).asText(),
          decodeFilter(annotations.required(EXCEPT).asText()),
          contact,
          LastPoll.read(lease));
    } catch (DateTimeException | IllegalArgumentException e) {
      return new HeartbeatLease(
          namespace, name, driver, Instant.EPOCH, "", new BitSet(), contact, Optional.empty());
    }
  }

  /**
   * Decodes the Bloom filter, and rejects Base64 that is not canonical. Guava ignores surplus
   * padding, so a damaged filter could otherwise be read as one without exceptions.
   */
  private static BitSet decodeFilter(String text) {
    byte[] bytes = BaseEncoding.base64().decode(text);
    checkArgument(BaseEncoding.base64().encode(bytes).equals(text));
    return BitSet.valueOf(bytes);
  }

  public boolean covers(Claim claim) {
    return !claim.resourceVersion().isEmpty()
        && !ResourceVersions.isOlder(upToVersion, claim.resourceVersion())
        && !isExcepted(claim, FilterHalf.of(claim));
  }

  /** Whether this heartbeat covers the PVC, and no check of the PVC's volume has failed. */
  public boolean coversAllChecks(Claim claim) {
    return covers(claim) && !isExcepted(claim, FilterHalf.HEALTHY);
  }

  /** A half of the Bloom filter; see {@link #filterBits}. */
  enum FilterHalf {
    HEALTHY,
    UNHEALTHY;

    static FilterHalf of(Claim claim) {
      return claim.health().isHealthy() ? HEALTHY : UNHEALTHY;
    }
  }

  private boolean isExcepted(Claim claim, FilterHalf half) {
    return IntStream.of(filterBits(hash(claim.uid()), half)).allMatch(exceptions::get);
  }

  static long hash(String uid) {
    return Hashing.murmur3_128().hashString(uid, UTF_8).asLong();
  }

  /**
   * Returns the bits of a PVC in the Bloom filter. Healthy and unhealthy PVCs have half of the
   * filter each, so that many exceptions among healthy PVCs do not make unhealthy ones stale. A PVC
   * with a fresh fault, of which another check has failed, is an exception only in the half for
   * healthy PVCs.
   */
  static int[] filterBits(long hash, FilterHalf half) {
    int size = FILTER_BITS / 2;
    int[] bits = new int[3];
    for (int i = 0; i < bits.length; i++) {
      bits[i] = Math.floorMod(hash >>> (16 * i), size) + (half == FilterHalf.HEALTHY ? size : 0);
    }
    return bits;
  }

  String toJson(String resourceVersion) {
    ObjectNode lease =
        JsonNodeFactory.instance
            .objectNode()
            .put("apiVersion", "coordination.k8s.io/v1")
            .put("kind", "Lease");
    ObjectNode metadata = lease.putObject("metadata").put("namespace", namespace).put("name", name);
    if (!resourceVersion.isEmpty()) {
      metadata.put("resourceVersion", resourceVersion);
    }
    metadata.putObject("labels").put(LABEL, "true");
    metadata
        .putObject("annotations")
        .put(DRIVER, driver)
        .put(UP_TO, upToVersion)
        .put(EXCEPT, BaseEncoding.base64().encode(exceptions.toByteArray()));
    contact.writeTo(objectAt(metadata, "/annotations"));
    lastPoll.ifPresent(poll -> poll.writeTo(objectAt(metadata, "/annotations")));
    lease
        .putObject("spec")
        .put("renewTime", MICRO_TIME.format(renewTime))
        .put("leaseDurationSeconds", DURATION.toSeconds());
    return lease.toString();
  }
}
