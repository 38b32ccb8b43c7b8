package io.github.csihealth.testkit.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.VolumeCapability;
import io.github.csihealth.csi.v1.VolumeHealth;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/**
 * What one call reports about a volume or about the storage backends.
 *
 * @param entries as the driver sent them, sorted because their order has no meaning
 * @param problems what keeps Kubernetes from storing them as they are
 */
record Report(List<Entry> entries, List<String> problems) {

  private static final int MAX_TEXT_BYTES = 128;
  private static final int MAX_QUOTE = 300;
  private static final int MAX_BACKENDS = 16;

  /**
   * @param status its name in csi.proto, or its number
   * @param modes the access mode and volume mode that a storage condition is limited to; empty if
   *     it has no volume capability
   */
  record Entry(String status, String reason, String message, String modes) {

    /** What identifies the condition of a volume. */
    String key() {
      return status + " " + reason;
    }

    @Override
    public String toString() {
      return "{status: %s, reason: %s, message: %s%s}"
          .formatted(status, quote(reason), quote(message), modes.isEmpty() ? "" : ", " + modes);
    }
  }

  Report {
    entries = entries.stream().sorted(Comparator.comparing(Entry::toString)).toList();
  }

  static Report of(VolumeHealth health) {
    return new Report(
        health.getHealthStatusesList().stream()
            .map(
                each ->
                    new Entry(
                        nameOf(each.getStatus(), each.getStatusValue()),
                        each.getReason(),
                        each.getMessage(),
                        ""))
            .toList(),
        problemsOf(health));
  }

  static Report of(NodeGetStorageHealthResponse response) {
    return new Report(
        response.getBackendHealthList().stream()
            .map(
                each ->
                    new Entry(
                        nameOf(each.getStatus(), each.getStatusValue()),
                        each.getReason(),
                        each.getMessage(),
                        each.hasVolumeCapability() ? modesOf(each.getVolumeCapability()) : ""))
            .toList(),
        problemsOf(response));
  }

  private static List<String> problemsOf(VolumeHealth health) {
    var conditions =
        withoutMarker(
            health.getHealthStatusesList(),
            each -> isMarker(each.getStatusValue(), each.getReason()));
    conditions =
        withoutMarker(
            conditions,
            each -> each.getStatusValue() == 0 && each.getReason().equals("LastKnownHealth"));
    return HealthMapping.toReport(
            health.toBuilder().clearHealthStatuses().addAllHealthStatuses(conditions).build())
        .problems();
  }

  private static List<String> problemsOf(NodeGetStorageHealthResponse response) {
    var conditions = response.getBackendHealthList();
    if (conditions.size() <= MAX_BACKENDS) { // The marker counts toward the kubelet's limit.
      conditions =
          withoutMarker(conditions, each -> isMarker(each.getStatusValue(), each.getReason()));
    }
    return HealthMapping.toReport(
            NodeGetStorageHealthResponse.newBuilder().addAllBackendHealth(conditions).build())
        .problems();
  }

  /**
   * Removes the entry that marks the other entries as incomplete or repeated. It is not meant to be
   * stored, and CSI lets a caller ignore it. On its own it stays, because the kubelet would then
   * clear the health.
   */
  private static <E> List<E> withoutMarker(List<E> entries, Predicate<E> isMarker) {
    var conditions = new ArrayList<>(entries);
    if (entries.size() > 1) {
      entries.stream().filter(isMarker).findFirst().ifPresent(conditions::remove);
    }
    return conditions;
  }

  private static boolean isMarker(int status, String reason) {
    return status == 0 && reason.equals("HealthUnknown");
  }

  /** Leaves out the rest of the capability, since mount flags may be sensitive. */
  private static String modesOf(VolumeCapability capability) {
    VolumeCapability.AccessMode accessMode = capability.getAccessMode();
    return "access_mode: %s, access_type: %s"
        .formatted(
            nameOf(accessMode.getMode(), accessMode.getModeValue()),
            capability.getAccessTypeCase());
  }

  private static String nameOf(Enum<?> status, int number) {
    return status.name().equals("UNRECOGNIZED") ? String.valueOf(number) : status.name();
  }

  /**
   * A text of the driver on one line. Nothing is escaped, so that secrets are still found in it.
   */
  static String quote(String text) {
    return '"'
        + CharMatcher.javaIsoControl().replaceFrom(Ascii.truncate(text, MAX_QUOTE, "..."), ' ')
        + '"';
  }

  /** Fails the rule if a text exceeds the size limit of CSI. */
  static void requireShort(String field, String text) throws RuleEndedException {
    int bytes = text.getBytes(UTF_8).length;
    if (bytes > MAX_TEXT_BYTES) {
      throw RuleEndedException.failed(
          "the %s %s has %d bytes, but CSI allows %d"
              .formatted(field, quote(text), bytes, MAX_TEXT_BYTES));
    }
  }

  boolean isHealthy() {
    return entries.isEmpty();
  }

  @Override
  public String toString() {
    return entries.toString();
  }
}
