package io.github.csihealth.reconcile.internal.heartbeat;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import com.google.common.hash.Hashing;
import com.google.common.io.BaseEncoding;
import io.github.csihealth.model.Claim;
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
import java.util.Set;

/**
 * The content of a heartbeat Lease, which says for which PVCs the stored health is up to date.
 *
 * @param upToVersion the newest resourceVersion of a PVC that the heartbeat covers; {@link
 *     #NO_VERSION} if it covers no PVC
 * @param exceptions a Bloom filter of the PVCs that are not covered. Do not modify it
 * @param lastPoll empty if the Lease lacks that information, or it is damaged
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

  /** The {@link #upToVersion} of a heartbeat that covers no PVC. It is older than any real one. */
  public static final String NO_VERSION = "";

  public static final int FILTER_BITS = 1 << 16;

  /** How many bits of the Bloom filter each PVC has. */
  private static final int HASH_COUNT = 3;

  /** The position of each of those bits comes from its own slice of one hash, of this width. */
  private static final int BITS_PER_HASH = 16;

  private static final int NAME_HASH_LENGTH = 8;

  private static final String UP_TO = "csihealth.github.io/claims-up-to";
  private static final String EXCEPT = "csihealth.github.io/claims-except";

  /** The format of Kubernetes' MicroTime, which must have exactly six fractional digits. */
  private static final DateTimeFormatter MICRO_TIME =
      new DateTimeFormatterBuilder().appendInstant(6).toFormatter(Locale.ROOT);

  /** The name of the Lease of a driver's shard. */
  public static String name(String driver, String shard) {
    String identity = driver + "/" + shard;
    return "volume-health-"
        + Ascii.toLowerCase(driver).replaceAll("[^a-z0-9]", "-")
        + "-"
        + Hashing.sha256().hashString(identity, UTF_8).toString().substring(0, NAME_HASH_LENGTH);
  }

  /** {@linkplain #read Reads} a Lease; empty if it is not a heartbeat. */
  public static Optional<HeartbeatLease> fromTree(JsonNode lease) {
    boolean isHeartbeat = ObjectFields.annotations(lease).has(DRIVER);
    return isHeartbeat ? Optional.of(read(lease)) : Optional.empty();
  }

  /** Reads a Lease. If it is damaged, the result has expired and covers no PVC. */
  public static HeartbeatLease read(JsonNode lease) {
    JsonNode annotations = ObjectFields.annotations(lease);
    String namespace = ObjectFields.namespace(lease);
    String name = ObjectFields.name(lease);
    String driver = annotations.path(DRIVER).asText();
    var contact = BackendContact.read(lease, BackendContact.UNKNOWN_TIME);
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
      return coveringNothing(namespace, name, driver, contact);
    }
  }

  private static HeartbeatLease coveringNothing(
      String namespace, String name, String driver, BackendContact contact) {
    return new HeartbeatLease(
        namespace,
        name,
        driver,
        /* renewTime= */ Instant.EPOCH,
        NO_VERSION,
        /* exceptions= */ new BitSet(),
        contact,
        /* lastPoll= */ Optional.empty());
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

  /** Whether the last renewal is a minute or more before or after {@code now}. */
  public boolean isExpired(Instant now) {
    return Duration.between(renewTime, now).abs().compareTo(DURATION) >= 0;
  }

  /** Whether this heartbeat is outside the trusted namespaces. If there are none, all count. */
  public boolean isIgnored(Set<String> trustedNamespaces) {
    return !trustedNamespaces.isEmpty() && !trustedNamespaces.contains(namespace);
  }

  /** Whether this heartbeat has not expired, and covers the PVC. */
  public boolean vouchesFor(Claim claim, Instant now) {
    return !isExpired(now) && covers(claim);
  }

  /** Whether the Lease is damaged, or its monitor has stopped or has no recent poll. */
  public boolean coversNothing() {
    return upToVersion.equals(NO_VERSION);
  }

  /** Whether the PVC's health was up to date at the last renewal. */
  public boolean covers(Claim claim) {
    return !claim.resourceVersion().isEmpty()
        && !ResourceVersions.isOlder(upToVersion, claim.resourceVersion())
        && !isExcepted(claim, FilterHalf.of(claim));
  }

  /** Whether this heartbeat covers the PVC, and no check of the PVC's volume has failed. */
  public boolean coversAllChecks(Claim claim) {
    return covers(claim) && !isExcepted(claim, FilterHalf.FOR_FAILED_CHECKS);
  }

  /**
   * A half of the Bloom filter. Healthy and unhealthy PVCs have one each, so that many exceptions
   * among healthy PVCs do not make unhealthy ones stale. The halves hold these PVCs:
   *
   * <pre>
   * PVC                                          HEALTHY  UNHEALTHY
   * up to date, and all checks succeeded         no       no
   * not up to date, and shown as healthy         yes      no
   * not up to date, and shown as unhealthy       no       yes
   * not observed, so its health is not known     yes      yes
   * up to date and unhealthy, but a check failed yes      no
   * </pre>
   */
  public enum FilterHalf {
    HEALTHY,
    UNHEALTHY;

    /**
     * The half that marks an unhealthy PVC whose fault one check has confirmed, while another check
     * has failed. {@link HeartbeatLease#covers} looks up an unhealthy PVC only in the other half,
     * so the mark affects only {@link HeartbeatLease#coversAllChecks}.
     */
    public static final FilterHalf FOR_FAILED_CHECKS = HEALTHY;

    public static FilterHalf of(Claim claim) {
      return claim.health().isHealthy() ? HEALTHY : UNHEALTHY;
    }
  }

  private boolean isExcepted(Claim claim, FilterHalf half) {
    for (int bit : filterBits(hash(claim.uid()), half)) {
      if (!exceptions.get(bit)) {
        return false;
      }
    }
    return true;
  }

  public static long hash(String uid) {
    return Hashing.murmur3_128().hashString(uid, UTF_8).asLong();
  }

  /**
   * Returns the bits of a PVC in one half of the Bloom filter, given the {@link #hash} of its UID.
   */
  public static int[] filterBits(long hash, FilterHalf half) {
    int halfSize = FILTER_BITS / 2;
    int offset = half == FilterHalf.HEALTHY ? halfSize : 0;
    int[] bits = new int[HASH_COUNT];
    for (int i = 0; i < bits.length; i++) {
      bits[i] = offset + Math.floorMod(hash >>> (BITS_PER_HASH * i), halfSize);
    }
    return bits;
  }

  /** Returns the Lease as JSON. Pass an empty resourceVersion for a Lease that is to be created. */
  public String toJson(String resourceVersion) {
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
    ObjectNode annotations =
        metadata
            .putObject("annotations")
            .put(DRIVER, driver)
            .put(UP_TO, upToVersion)
            .put(EXCEPT, BaseEncoding.base64().encode(exceptions.toByteArray()));
    contact.writeTo(annotations);
    lastPoll.ifPresent(poll -> poll.writeTo(annotations));
    lease
        .putObject("spec")
        .put("renewTime", MICRO_TIME.format(renewTime))
        .put("leaseDurationSeconds", DURATION.toSeconds());
    return lease.toString();
  }
}
