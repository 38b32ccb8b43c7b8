package io.github.csihealth.testkit.arbitraries;

import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.testkit.internal.HealthSchema;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.Function;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import org.jspecify.annotations.Nullable;

/**
 * The statuses and modes that generated conditions have. A template is a condition whose reason and
 * message are still to be set.
 *
 * @param known generates the templates with a recognized status and recognized modes
 * @param fromNewerDriver the templates whose status or a mode is unrecognized
 * @param withStatusText creates a condition with the given unrecognized status
 */
record ConditionTemplates<C extends HealthCondition<C>>(
    Class<C> type,
    Arbitrary<C> known,
    List<C> fromNewerDriver,
    Function<String, C> withStatusText) {

  /**
   * Statuses that the SDK does not recognize: a name, and the enum numbers for unspecified, too
   * high and negative. {@link ResponseArbitraries} sends a numeric status as that enum number.
   */
  private static final List<String> UNRECOGNIZED_STATUSES = List.of("Melted", "0", "99", "-1");

  /**
   * The reason of each condition that {@code withStatusText} creates. Other templates have an empty
   * reason, but {@link #invalidStatusConditions} returns these as finished conditions, in which
   * only the status is invalid.
   */
  private static final String PRESET_REASON = "Unplugged";

  static ConditionTemplates<VolumeHealthCondition> volume() {
    List<VolumeHealthCondition> known =
        HealthSchema.defaultStatuses().stream()
            .map(status -> new VolumeHealthCondition(status, /* reason= */ "", /* message= */ ""))
            .toList();
    Function<String, VolumeHealthCondition> withStatusText =
        text ->
            new VolumeHealthCondition(
                VolumeHealthStatusType.UNKNOWN, PRESET_REASON, /* message= */ "", text);
    List<VolumeHealthCondition> fromNewerDriver =
        UNRECOGNIZED_STATUSES.stream().map(withStatusText).toList();
    return new ConditionTemplates<>(
        VolumeHealthCondition.class, Arbitraries.of(known), fromNewerDriver, withStatusText);
  }

  /**
   * Returns the templates of storage conditions.
   *
   * @param allowsSingleMode whether a condition may have only one of the two modes. Kubernetes
   *     allows that, whereas CSI has both modes or neither
   */
  static ConditionTemplates<StorageHealthCondition> storage(boolean allowsSingleMode) {
    var known = new ArrayList<StorageHealthCondition>();
    // Values shrink toward the first template, so begin with the mildest status.
    for (var status : allExcept(StorageHealthStatusType.UNKNOWN).reversed()) {
      // Add a template without modes for each one with modes, so that half of the values have none.
      for (StorageHealthCondition withModes : withEachMode(status, allowsSingleMode)) {
        known.add(template(status, /* accessMode= */ null, /* volumeMode= */ null));
        known.add(withModes);
      }
    }
    List<StorageHealthCondition> fromNewerDriver =
        List.of(
            storageWithStatusText("Melted"),
            storageWithStatusText("0"),
            new StorageHealthCondition(
                StorageHealthStatusType.UNKNOWN,
                /* reason= */ "",
                /* message= */ "",
                AccessMode.READ_WRITE_MANY,
                VolumeMode.BLOCK,
                /* lastTransitionTime= */ null,
                /* statusText= */ "99"),
            // A recognized status with an unrecognized mode is unknown too.
            template(
                StorageHealthStatusType.STORAGE_DEGRADED, AccessMode.UNKNOWN, VolumeMode.BLOCK),
            template(
                StorageHealthStatusType.STORAGE_UNREACHABLE,
                AccessMode.READ_WRITE_ONCE,
                VolumeMode.UNKNOWN));
    return new ConditionTemplates<>(
        StorageHealthCondition.class,
        Arbitraries.of(known),
        fromNewerDriver,
        ConditionTemplates::storageWithStatusText);
  }

  /** Generates finished conditions that are invalid because their status is unrecognized. */
  Arbitrary<C> invalidStatusConditions() {
    return Arbitraries.of(UNRECOGNIZED_STATUSES).map(withStatusText);
  }

  /** Returns the template of a failed check, which has the API's own status {@code Unknown}. */
  C failedCheckTemplate() {
    // An empty status text defaults to the name of the status.
    return withStatusText.apply("");
  }

  private static List<StorageHealthCondition> withEachMode(
      StorageHealthStatusType status, boolean allowsSingleMode) {
    List<AccessMode> accessModes = allExcept(AccessMode.UNKNOWN);
    List<VolumeMode> volumeModes = allExcept(VolumeMode.UNKNOWN);
    var templates = new ArrayList<StorageHealthCondition>();
    for (AccessMode accessMode : accessModes) {
      volumeModes.forEach(volumeMode -> templates.add(template(status, accessMode, volumeMode)));
    }
    if (allowsSingleMode) {
      accessModes.forEach(mode -> templates.add(template(status, mode, /* volumeMode= */ null)));
      volumeModes.forEach(mode -> templates.add(template(status, /* accessMode= */ null, mode)));
    }
    return templates;
  }

  private static StorageHealthCondition template(
      StorageHealthStatusType status,
      @Nullable AccessMode accessMode,
      @Nullable VolumeMode volumeMode) {
    return new StorageHealthCondition(
        status,
        /* reason= */ "",
        /* message= */ "",
        accessMode,
        volumeMode,
        /* lastTransitionTime= */ null);
  }

  private static StorageHealthCondition storageWithStatusText(String statusText) {
    return new StorageHealthCondition(
        StorageHealthStatusType.UNKNOWN,
        PRESET_REASON,
        /* message= */ "",
        /* accessMode= */ null,
        /* volumeMode= */ null,
        /* lastTransitionTime= */ null,
        statusText);
  }

  private static <E extends Enum<E>> List<E> allExcept(E excluded) {
    return List.copyOf(EnumSet.complementOf(EnumSet.of(excluded)));
  }
}
