package io.github.csihealth.model;

import static java.util.Comparator.comparing;
import static java.util.Comparator.naturalOrder;
import static java.util.Comparator.nullsFirst;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import com.google.common.base.Strings;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One problem of a storage backend, as a node sees it. Its key is its status, its reason and both
 * modes: a report or a status holds one condition per key.
 *
 * <pre>{@code
 * var condition =
 *     new StorageHealthCondition(
 *         StorageHealthStatusType.STORAGE_DEGRADED, "PathLost", "1 of 2 paths is down");
 * System.out.println(condition); // StorageDegraded/PathLost: 1 of 2 paths is down
 * StorageHealthReport report = StorageHealthReport.of(condition);
 * }</pre>
 *
 * <p>A condition can be limited to the volumes with an access mode or a volume mode. To check
 * whether it concerns a volume, use {@link #mayAffect(PersistentVolume)}.
 *
 * <p>A valid reason starts with a letter, has only ASCII letters, digits, "_", "," and ":", does
 * not end with "," or ":", and has at most 256 characters. The constructor accepts any reason, but
 * a {@link StorageHealthReport} rewrites an invalid one and appends a hash: "not valid" becomes
 * {@code notValid_769bd23d}.
 *
 * <p>A message has two limits. A report truncates it to the 1,024 bytes of UTF-8 that Kubernetes
 * stores. When a CSI driver sends it with {@code HealthService} or {@code HealthResponses}, it is
 * truncated to CSI's limit of <b>128 bytes</b>, and so is the reason. Put the important part first.
 *
 * @param status the severity
 * @param reason a short CamelCase name for the cause, such as {@code PathLost}
 * @param message human-readable details. Null becomes empty, so you can pass an exception's message
 * @param accessMode limits the condition to volumes with this access mode; null for all access
 *     modes
 * @param volumeMode limits the condition to volumes of this mode; null for both modes
 * @param lastTransitionTime when the condition began, truncated to seconds; null in a report, and
 *     if no time is stored
 * @param statusText the name of the status in the Kubernetes API, which is kept even if this
 *     version of the library does not recognize it. For any status but {@code UNKNOWN}, it is
 *     always the standard name of that status. {@code UNKNOWN} with its standard name stands for a
 *     failed check, and with any other text for an unrecognized status; see {@link
 *     StorageHealthReport#of(List)}
 */
@Alpha("Kubernetes v1.37 stores it only behind the alpha feature gate CSIVolumeHealth")
public record StorageHealthCondition(
    StorageHealthStatusType status,
    String reason,
    String message,
    @Nullable AccessMode accessMode,
    @Nullable VolumeMode volumeMode,
    @Nullable Instant lastTransitionTime,
    String statusText)
    implements HealthCondition<StorageHealthCondition> {

  private static final Comparator<StorageHealthCondition> BY_KEY =
      comparing(StorageHealthCondition::status)
          .thenComparing(StorageHealthCondition::reason)
          .thenComparing(StorageHealthCondition::statusText)
          .thenComparing(StorageHealthCondition::accessMode, nullsFirst(naturalOrder()))
          .thenComparing(StorageHealthCondition::volumeMode, nullsFirst(naturalOrder()));

  public StorageHealthCondition(
      StorageHealthStatusType status,
      String reason,
      @Nullable String message,
      @Nullable AccessMode accessMode,
      @Nullable VolumeMode volumeMode,
      @Nullable Instant lastTransitionTime,
      @Nullable String statusText) {
    this.status = requireNonNull(status, "status");
    this.reason = requireNonNull(reason, "reason");
    this.message = Strings.nullToEmpty(message);
    this.accessMode = accessMode;
    this.volumeMode = volumeMode;
    this.statusText =
        status == StorageHealthStatusType.UNKNOWN && !Strings.isNullOrEmpty(statusText)
            ? statusText
            : status.value();
    this.lastTransitionTime =
        lastTransitionTime == null ? null : lastTransitionTime.truncatedTo(ChronoUnit.SECONDS);
  }

  /** Creates a condition whose {@link #statusText} is the standard name of its status. */
  public StorageHealthCondition(
      StorageHealthStatusType status,
      String reason,
      @Nullable String message,
      @Nullable AccessMode accessMode,
      @Nullable VolumeMode volumeMode,
      @Nullable Instant lastTransitionTime) {
    this(
        status,
        reason,
        message,
        accessMode,
        volumeMode,
        lastTransitionTime,
        /* statusText= */ null);
  }

  /** Creates a condition for a report. It affects all volumes, and has no transition time. */
  public StorageHealthCondition(
      StorageHealthStatusType status, String reason, @Nullable String message) {
    this(
        status,
        reason,
        message,
        /* accessMode= */ null,
        /* volumeMode= */ null,
        /* lastTransitionTime= */ null);
  }

  static StorageHealthCondition read(JsonPart json) {
    return new StorageHealthCondition(
        StorageHealthStatusType.read(json, "status"),
        json.text("reason"),
        json.text("message"),
        AccessMode.read(json, "accessMode"),
        VolumeMode.read(json, "volumeMode"),
        json.time("lastTransitionTime"),
        /* statusText= */ json.peekText("status"));
  }

  /**
   * Reads a condition. If the JSON has a list of {@code accessModes}, as in the design proposal
   * KEP-1432, the result has one condition for each mode.
   */
  static Stream<StorageHealthCondition> readPerAccessMode(JsonPart json) {
    StorageHealthCondition condition = read(json);
    if (json.node().path("accessModes").isEmpty()) {
      return Stream.of(condition);
    }
    return AccessMode.readAll(json, "accessModes").stream().map(condition::withAccessMode);
  }

  private StorageHealthCondition withAccessMode(AccessMode mode) {
    return new StorageHealthCondition(
        status, reason, message, mode, volumeMode, lastTransitionTime, statusText);
  }

  /**
   * Returns whether this condition may concern a PersistentVolume (PV), judging by their modes.
   * That is the case if the PV has the condition's {@link #accessMode} among its access modes, and
   * has its {@link #volumeMode}. If a mode of the condition is null or {@code UNKNOWN}, it matches
   * every PV.
   *
   * <p>A condition for {@code ReadWriteOnce} also matches a {@code ReadWriteOncePod} PV. The
   * kubelet publishes both in CSI's mode {@code SINGLE_NODE_WRITER}, unless the driver has the
   * capability {@code SINGLE_NODE_MULTI_WRITER}. The stored condition does not show whether the
   * driver has it.
   *
   * <pre>{@code
   * boolean isAffected =
   *     csiNode.storageHealthOf(volume.driver()).conditions().stream()
   *         .filter(condition -> condition.status() != StorageHealthStatusType.UNKNOWN)
   *         .anyMatch(condition -> condition.mayAffect(volume));
   * }</pre>
   *
   * <p>Only the modes are compared. A condition knows neither its driver nor its node, so take it
   * from the PV's driver, on a node that uses the PV or is about to. The status is ignored too, so
   * the example leaves out unknown health, such as that of a driver that is not registered on the
   * node. Do not use {@link #isKnown} for that, because it is also false for a fault with an
   * unknown mode. For all volumes of a pod, {@link PodStorageHealth#of} also matches the driver and
   * the node.
   */
  public boolean mayAffect(PersistentVolume volume) {
    requireNonNull(volume, "volume");
    return mayAffect(volume.accessModes(), volume.volumeMode());
  }

  /** Returns whether this condition may concern a volume with these modes, even without a PV. */
  boolean mayAffect(Set<AccessMode> accessModes, VolumeMode mode) {
    boolean matchesVolumeMode =
        volumeMode == null || volumeMode == VolumeMode.UNKNOWN || volumeMode == mode;
    return matchesAccessMode(accessModes) && matchesVolumeMode;
  }

  private boolean matchesAccessMode(Set<AccessMode> accessModes) {
    if (accessMode == null
        || accessMode == AccessMode.UNKNOWN
        || accessModes.contains(accessMode)) {
      return true;
    }
    return accessMode == AccessMode.READ_WRITE_ONCE
        && accessModes.contains(AccessMode.READ_WRITE_ONCE_POD);
  }

  @Override
  public boolean isKnown() {
    return status != StorageHealthStatusType.UNKNOWN
        && accessMode != AccessMode.UNKNOWN
        && volumeMode != VolumeMode.UNKNOWN;
  }

  @Override
  public StorageHealthCondition with(String reason, @Nullable String message) {
    return new StorageHealthCondition(
        status, reason, message, accessMode, volumeMode, lastTransitionTime, statusText);
  }

  /** Returns a copy of this condition with another {@link #lastTransitionTime}. */
  public StorageHealthCondition since(@Nullable Instant lastTransitionTime) {
    return new StorageHealthCondition(
        status, reason, message, accessMode, volumeMode, lastTransitionTime, statusText);
  }

  /**
   * Compares the keys, most severe first: the status, the reason, the {@link #statusText} and both
   * modes. The message and the transition time are ignored. Conditions with different unrecognized
   * statuses have different keys, so a list keeps both.
   */
  @Override
  public int compareTo(StorageHealthCondition other) {
    requireNonNull(other, "other");
    return BY_KEY.compare(this, other);
  }

  /**
   * Returns a text such as {@code StorageDegraded/PathLost volumeMode=Block: 1 of 2 paths is down}.
   * It is meant for messages, and leaves out the {@link #lastTransitionTime}, which {@link #equals}
   * compares.
   */
  @Override
  public String toString() {
    return statusText
        + "/"
        + reason
        + (accessMode == null ? "" : " accessMode=" + accessMode.value())
        + (volumeMode == null ? "" : " volumeMode=" + volumeMode.value())
        + (message.isEmpty() ? "" : ": " + message);
  }

  /** Formats a list for debugging, with the time of each condition that has one. */
  static String textWithTimes(List<? extends HealthCondition<?>> conditions) {
    var text = new StringJoiner(", ", "[", "]");
    for (HealthCondition<?> condition : conditions) {
      if (condition instanceof StorageHealthCondition storage
          && storage.lastTransitionTime != null) {
        text.add(storage + " since " + storage.lastTransitionTime);
      } else {
        text.add(condition.toString());
      }
    }
    return text.toString();
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static StorageHealthCondition fromJackson(Map<String, Object> json) {
    return read(MappedJson.storage(json));
  }

  @JsonValue
  JsonShapes.StorageCondition shape() {
    return new JsonShapes.StorageCondition(
        statusText,
        reason,
        message,
        accessMode == null ? null : accessMode.value(),
        volumeMode == null ? null : volumeMode.value(),
        JsonShapes.timeText(lastTransitionTime));
  }
}
