package io.github.csihealth.csi;

import static io.github.csihealth.csi.internal.mapping.Markers.CHECK_FAILED;
import static io.github.csihealth.csi.internal.mapping.Markers.STORAGE_CHECK_FAILED;

import com.google.common.collect.Iterables;
import com.google.errorprone.annotations.CheckReturnValue;
import com.google.protobuf.UnknownFieldSet;
import io.github.csihealth.csi.internal.mapping.EntryFields;
import io.github.csihealth.csi.internal.mapping.LegacyCondition;
import io.github.csihealth.csi.internal.mapping.Markers;
import io.github.csihealth.csi.internal.mapping.PartialReports;
import io.github.csihealth.csi.internal.mapping.RepeatedEntries;
import io.github.csihealth.csi.internal.mapping.VolumeEntries;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.csi.v1.VolumeCapability;
import io.github.csihealth.csi.v1.VolumeCapability.AccessMode.Mode;
import io.github.csihealth.csi.v1.VolumeCapability.BlockVolume;
import io.github.csihealth.csi.v1.VolumeCapability.MountVolume;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.Alpha;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeMode;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Converts CSI health messages to reports, and reports to messages. Converting a message never
 * fails: an unrecognized value becomes {@code UNKNOWN}, which never counts as healthy. The number
 * of a newer driver's status is kept as the {@code statusText}, such as {@code "4"}.
 *
 * <p>This is a low-level class that neither validates requests nor redacts secrets, and does not
 * log when it truncates a text. To read health, prefer {@link HealthPoller} or {@link
 * NodeHealthPoller}. In a driver, prefer {@link io.github.csihealth.csi.driver.HealthService} or
 * {@link io.github.csihealth.csi.driver.HealthResponses}.
 */
@Alpha("the health messages are alpha in CSI v1.14")
@CheckReturnValue
public final class HealthMapping {

  private static final int CACHE_SLOTS = 256;

  /**
   * A cache of recent reports, so that equal ones share one object, as is common for volumes on one
   * unhealthy backend. Each report has one slot, chosen by its hash code, and replaces the report
   * that was there. A hash table could be slowed by collisions, since drivers control the texts.
   */
  private static final AtomicReferenceArray<@Nullable VolumeHealthReport> RECENT =
      new AtomicReferenceArray<>(CACHE_SLOTS);

  /** The most entries that kubelet accepts in a {@code NodeGetStorageHealth} response. */
  private static final int MAX_BACKENDS = 16;

  /** The order in which storage conditions get a place in a response that cannot hold them all. */
  private static final Comparator<StorageHealthCondition> WORST_AND_WIDEST_FIRST =
      Comparator.comparing(StorageHealthCondition::status)
          .thenComparingInt(HealthMapping::countModes);

  private HealthMapping() {}

  /**
   * Converts a {@code VolumeHealth} message to a report.
   *
   * <p>The report is unknown for the empty message that protobuf returns if a response has no
   * {@code volume_health}. It is partly unknown if the message has the entry that {@link
   * #toMessage(String, VolumeHealthReport)} adds for a failed check.
   *
   * <p>While a check fails, {@link io.github.csihealth.csi.driver.HealthService} repeats a volume's
   * earlier conditions, followed by an entry with the reason {@code LastKnownHealth}. The report
   * leaves those conditions out, because nothing confirms that they still exist. If no check has
   * found another fault, the report is unknown, so a controller keeps the stored health.
   */
  public static VolumeHealthReport toReport(VolumeHealth health) {
    return intern(VolumeEntries.toReport(RepeatedEntries.skip(health)));
  }

  /** Returns an equal report from {@link #RECENT}, or else caches this report and returns it. */
  private static VolumeHealthReport intern(VolumeHealthReport report) {
    int slot = Math.floorMod(report.hashCode(), RECENT.length());
    VolumeHealthReport recent = RECENT.get(slot);
    if (report.equals(recent)) {
      return recent;
    }
    RECENT.set(slot, report);
    return report;
  }

  /**
   * Converts a {@code NodeGetStorageHealth} response to a report on the driver's storage backends,
   * as seen from that node.
   */
  public static StorageHealthReport toReport(NodeGetStorageHealthResponse response) {
    List<StorageBackendHealth> entries = response.getBackendHealthList();
    boolean hasFault = entries.stream().anyMatch(HealthMapping::isFault);
    boolean isPartlyUnknown = hasFault && entries.contains(STORAGE_CHECK_FAILED);
    var conditions =
        entries.stream()
            .filter(entry -> !(isPartlyUnknown && Markers.isMarker(entry)))
            .map(entry -> toStorageHealthCondition(entry, hasFault))
            .toList();
    return isPartlyUnknown
        ? PartialReports.ofStorage(conditions)
        : StorageHealthReport.of(conditions);
  }

  private static boolean isFault(StorageBackendHealth backend) {
    return toStorageHealthCondition(backend, /* isBesideFault= */ false).isKnown();
  }

  private static StorageHealthCondition toStorageHealthCondition(
      StorageBackendHealth backend, boolean isBesideFault) {
    var status =
        switch (backend.getStatusValue()) {
          case StorageHealthErrorType.STORAGE_UNREACHABLE_VALUE ->
              StorageHealthStatusType.STORAGE_UNREACHABLE;
          case StorageHealthErrorType.STORAGE_DEGRADED_VALUE ->
              StorageHealthStatusType.STORAGE_DEGRADED;
          default -> StorageHealthStatusType.UNKNOWN;
        };
    VolumeCapability affected =
        backend.hasVolumeCapability() ? backend.getVolumeCapability() : null;
    return new StorageHealthCondition(
        status,
        backend.getReason(),
        backend.getMessage(),
        accessMode(affected),
        volumeMode(affected),
        /* lastTransitionTime= */ null,
        EntryFields.statusText(backend.getStatusValue(), isBesideFault));
  }

  private static @Nullable AccessMode accessMode(@Nullable VolumeCapability affected) {
    if (affected == null) {
      return null;
    }
    return switch (affected.getAccessMode().getMode()) {
      case SINGLE_NODE_WRITER, SINGLE_NODE_READER_ONLY, SINGLE_NODE_MULTI_WRITER ->
          AccessMode.READ_WRITE_ONCE;
      case SINGLE_NODE_SINGLE_WRITER -> AccessMode.READ_WRITE_ONCE_POD;
      case MULTI_NODE_READER_ONLY -> AccessMode.READ_ONLY_MANY;
      case MULTI_NODE_SINGLE_WRITER, MULTI_NODE_MULTI_WRITER -> AccessMode.READ_WRITE_MANY;
      case UNKNOWN, UNRECOGNIZED -> AccessMode.UNKNOWN;
    };
  }

  private static @Nullable VolumeMode volumeMode(@Nullable VolumeCapability affected) {
    if (affected == null) {
      return null;
    }
    return switch (affected.getAccessTypeCase()) {
      case BLOCK -> VolumeMode.BLOCK;
      case MOUNT -> VolumeMode.FILESYSTEM;
      case ACCESSTYPE_NOT_SET -> VolumeMode.UNKNOWN;
    };
  }

  /**
   * Converts a volume's report to a {@code VolumeHealth} message. Reasons and messages are
   * truncated to CSI's limit of 128 bytes, which is lower than that of a report. If one check
   * failed and another found a fault, the last entry has status 0 and the reason {@code
   * HealthUnknown}.
   *
   * @throws StatusRuntimeException {@code INTERNAL} if the health is entirely unknown, because a
   *     message without conditions would mean healthy
   */
  public static VolumeHealth toMessage(String volumeId, VolumeHealthReport report) {
    requireKnown(report, "volume " + volumeId);
    var message = VolumeHealth.newBuilder().setVolumeId(volumeId);
    for (VolumeHealthCondition condition : report.faults()) {
      message
          .addHealthStatusesBuilder()
          .setStatus(EntryFields.toErrorType(condition.status()))
          .setReason(EntryFields.shortReason(condition.reason()))
          .setMessageBytes(EntryFields.shortMessage(condition.message()));
    }
    if (report.isUnknown()) {
      message.addHealthStatuses(CHECK_FAILED);
    }
    return message.build();
  }

  /**
   * Converts a {@code VolumeHealth} message to the legacy {@code VolumeCondition}, which drivers
   * reported before CSI v1.13. Its one message joins the reasons and messages of all entries, and
   * is truncated to CSI's limit of 128 bytes. This method does not log that.
   *
   * @return fields to merge into the unknown fields of a {@code NodeGetVolumeStats} response, or of
   *     the {@code VolumeStatus} in a {@code ListVolumes} or {@code ControllerGetVolume} response
   */
  public static UnknownFieldSet toVolumeCondition(VolumeHealth health) {
    return LegacyCondition.write(health);
  }

  /**
   * Converts a report on a driver's storage backends to a {@code NodeGetStorageHealth} response.
   * The response has at most 16 entries, the worst ones, because kubelet v1.37 would drop a longer
   * response entirely. A condition with only an access mode takes 2 entries, and one with only a
   * volume mode takes 4. Of equally severe conditions, those that name fewer modes are kept,
   * because they concern more volumes. This method does not log what it leaves out.
   *
   * <p>Reasons and messages are truncated to CSI's limit of 128 bytes. If one check failed and
   * another found a fault, the last entry has status 0 and the reason {@code HealthUnknown}.
   *
   * @throws StatusRuntimeException {@code INTERNAL} if the health is entirely unknown, because a
   *     response without conditions would mean healthy
   */
  public static NodeGetStorageHealthResponse toMessage(StorageHealthReport report) {
    requireKnown(report, "the storage");
    int limit = report.isUnknown() ? MAX_BACKENDS - 1 : MAX_BACKENDS;
    Collection<StorageBackendHealth> backends = toDistinctBackends(report.faults());
    if (backends.size() > limit) {
      backends =
          toDistinctBackends(report.faults().stream().sorted(WORST_AND_WIDEST_FIRST).toList());
    }
    var response =
        NodeGetStorageHealthResponse.newBuilder()
            .addAllBackendHealth(Iterables.limit(backends, limit));
    if (report.isUnknown()) {
      response.addBackendHealth(STORAGE_CHECK_FAILED);
    }
    return response.build();
  }

  private static int countModes(StorageHealthCondition condition) {
    return (condition.accessMode() == null ? 0 : 1) + (condition.volumeMode() == null ? 0 : 1);
  }

  private static Collection<StorageBackendHealth> toDistinctBackends(
      List<StorageHealthCondition> conditions) {
    // Conditions whose modes overlap give entries that differ only in their message. CSI allows
    // only one of those, so the key is the entry without its message.
    var distinct = new LinkedHashMap<StorageBackendHealth, StorageBackendHealth>();
    for (StorageHealthCondition condition : conditions) {
      for (StorageBackendHealth backend : toBackends(condition)) {
        distinct.putIfAbsent(backend.toBuilder().clearMessage().build(), backend);
      }
    }
    return distinct.values();
  }

  private static List<StorageBackendHealth> toBackends(StorageHealthCondition condition) {
    StorageBackendHealth forAllVolumes =
        StorageBackendHealth.newBuilder()
            .setStatus(
                switch (condition.status()) {
                  case STORAGE_UNREACHABLE -> StorageHealthErrorType.STORAGE_UNREACHABLE;
                  case STORAGE_DEGRADED -> StorageHealthErrorType.STORAGE_DEGRADED;
                  case UNKNOWN -> StorageHealthErrorType.UNKNOWN_STORAGE_HEALTH_ERROR_TYPE;
                })
            .setReason(EntryFields.shortReason(condition.reason()))
            .setMessageBytes(EntryFields.shortMessage(condition.message()))
            .build();
    if (condition.accessMode() == null && condition.volumeMode() == null) {
      return List.of(forAllVolumes);
    }
    return affectedCapabilities(condition).stream()
        .map(capability -> forAllVolumes.toBuilder().setVolumeCapability(capability).build())
        .toList();
  }

  /**
   * Returns the volume capabilities that a condition affects. In CSI, an entry affects either all
   * volumes or those with one access mode and one volume mode, so a condition that names only one
   * of the modes becomes several entries.
   */
  private static List<VolumeCapability> affectedCapabilities(StorageHealthCondition condition) {
    var affected = new ArrayList<VolumeCapability>();
    for (Mode mode : toCsiModes(condition.accessMode())) {
      var capability =
          VolumeCapability.newBuilder()
              .setAccessMode(VolumeCapability.AccessMode.newBuilder().setMode(mode));
      if (condition.volumeMode() != VolumeMode.BLOCK) {
        affected.add(capability.setMount(MountVolume.getDefaultInstance()).build());
      }
      if (condition.volumeMode() != VolumeMode.FILESYSTEM) {
        affected.add(capability.setBlock(BlockVolume.getDefaultInstance()).build());
      }
    }
    return affected;
  }

  /** Returns the CSI mode for an access mode. Null stands for all access modes. */
  private static List<Mode> toCsiModes(@Nullable AccessMode accessMode) {
    if (accessMode == null) {
      return List.of(
          Mode.SINGLE_NODE_WRITER,
          Mode.SINGLE_NODE_SINGLE_WRITER,
          Mode.MULTI_NODE_READER_ONLY,
          Mode.MULTI_NODE_MULTI_WRITER);
    }
    return List.of(
        switch (accessMode) {
          case READ_WRITE_ONCE -> Mode.SINGLE_NODE_WRITER;
          case READ_WRITE_ONCE_POD -> Mode.SINGLE_NODE_SINGLE_WRITER;
          case READ_ONLY_MANY -> Mode.MULTI_NODE_READER_ONLY;
          case READ_WRITE_MANY -> Mode.MULTI_NODE_MULTI_WRITER;
          case UNKNOWN -> Mode.UNKNOWN;
        });
  }

  /** Throws if the report is entirely unknown. A partly unknown report passes. */
  private static void requireKnown(HealthReport<?> report, String what) {
    if (report.state() == HealthState.UNKNOWN) {
      throw Status.INTERNAL
          .withDescription("the driver reports only unknown conditions for " + what)
          .asRuntimeException();
    }
  }
}
