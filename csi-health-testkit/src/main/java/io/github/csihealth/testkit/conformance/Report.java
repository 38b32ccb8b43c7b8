package io.github.csihealth.testkit.conformance;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.internal.mapping.VolumeEntries;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.VolumeCapability;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/**
 * What one RPC reports about a volume or about the storage backends.
 *
 * @param entries the conditions as the driver sent them, sorted because their order has no meaning
 * @param problems the reasons why Kubernetes cannot store the conditions as they are
 */
record Report(List<Entry> entries, List<String> problems) {

  private static final int MAX_STORAGE_CONDITIONS = 16;
  private static final String NO_MODES = "";

  /** How the model's problem about a duplicate condition begins. */
  static final String DUPLICATE = "reported more than once";

  /** How the model's problem about too many conditions begins. */
  static final String TOO_MANY = "only the worst";

  /**
   * The status of a marker, which is unset. A <em>marker</em> is an entry that is no condition, but
   * describes the other entries of a response.
   */
  private static final int MARKER_STATUS = 0;

  /** The reason of the marker that says that the other entries may be incomplete. */
  private static final String HEALTH_UNKNOWN =
      VolumeHealthReport.UNKNOWN.conditions().getFirst().reason();

  /**
   * The reason of the marker that says that a volume's other entries repeat an earlier response.
   */
  private static final String LAST_KNOWN_HEALTH = "LastKnownHealth";

  /**
   * One condition in a response.
   *
   * @param status the name of the status in csi.proto, or its number if it has no name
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
          .formatted(
              status,
              DriverTexts.quote(reason),
              DriverTexts.quote(message),
              modes.isEmpty() ? "" : ", " + modes);
    }
  }

  Report {
    entries = entries.stream().sorted(Comparator.comparing(Entry::toString)).toList();
  }

  static Report of(VolumeHealth health) {
    var entries = new ArrayList<Entry>();
    for (var sent : health.getHealthStatusesList()) {
      String status = nameOrNumber(sent.getStatus(), sent.getStatusValue());
      entries.add(new Entry(status, sent.getReason(), sent.getMessage(), NO_MODES));
    }
    return new Report(entries, problemsOf(health));
  }

  static Report of(NodeGetStorageHealthResponse response) {
    var entries = new ArrayList<Entry>();
    for (var sent : response.getBackendHealthList()) {
      String status = nameOrNumber(sent.getStatus(), sent.getStatusValue());
      String modes = sent.hasVolumeCapability() ? modesOf(sent.getVolumeCapability()) : NO_MODES;
      entries.add(new Entry(status, sent.getReason(), sent.getMessage(), modes));
    }
    return new Report(entries, problemsOf(response));
  }

  private static List<String> problemsOf(VolumeHealth health) {
    var conditions = health.getHealthStatusesList();
    for (String marker : List.of(HEALTH_UNKNOWN, LAST_KNOWN_HEALTH)) {
      conditions =
          withoutMarker(
              conditions, entry -> isMarker(marker, entry.getStatusValue(), entry.getReason()));
    }
    VolumeHealth unmarked =
        health.toBuilder().clearHealthStatuses().addAllHealthStatuses(conditions).build();
    return VolumeEntries.toReport(unmarked).problems();
  }

  private static List<String> problemsOf(NodeGetStorageHealthResponse response) {
    var sent = response.getBackendHealthList();
    var conditions =
        withoutMarker(
            sent, entry -> isMarker(HEALTH_UNKNOWN, entry.getStatusValue(), entry.getReason()));
    var unmarked =
        NodeGetStorageHealthResponse.newBuilder().addAllBackendHealth(conditions).build();
    var problems = new ArrayList<>(HealthMapping.toReport(unmarked).problems());
    // The model merges entries that have the same modes, such as one for ext4 and one for xfs. CSI
    // tells them apart by their whole capability, and the kubelet counts each, even a marker.
    problems.removeIf(problem -> problem.startsWith(DUPLICATE));
    long distinct =
        conditions.stream()
            .map(entry -> entry.toBuilder().clearMessage().build())
            .distinct()
            .count();
    if (distinct < conditions.size()) {
      problems.add(DUPLICATE);
    }
    if (sent.size() > MAX_STORAGE_CONDITIONS) {
      problems.add(TOO_MANY);
    }
    return problems;
  }

  /**
   * Removes the first matching marker, so that it does not count as a problem: it is not meant to
   * be stored, and CSI lets a caller ignore it. A marker that is the only entry stays and is a
   * problem, because the kubelet would clear the health.
   */
  private static <E> List<E> withoutMarker(List<E> entries, Predicate<E> isMarker) {
    var conditions = new ArrayList<>(entries);
    if (entries.size() > 1) {
      entries.stream().filter(isMarker).findFirst().ifPresent(conditions::remove);
    }
    return conditions;
  }

  private static boolean isMarker(String markerReason, int status, String reason) {
    return status == MARKER_STATUS && reason.equals(markerReason);
  }

  /**
   * Describes the modes of a capability. The rest is left out, since mount flags may be sensitive.
   */
  private static String modesOf(VolumeCapability capability) {
    VolumeCapability.AccessMode accessMode = capability.getAccessMode();
    return "access_mode: %s, access_type: %s"
        .formatted(
            nameOrNumber(accessMode.getMode(), accessMode.getModeValue()),
            capability.getAccessTypeCase());
  }

  /** Returns the name of a protobuf enum value, or its number if csi.proto does not define it. */
  private static String nameOrNumber(Enum<?> value, int number) {
    return value.name().equals("UNRECOGNIZED") ? String.valueOf(number) : value.name();
  }

  boolean isHealthy() {
    return entries.isEmpty();
  }

  @Override
  public String toString() {
    return entries.toString();
  }
}
