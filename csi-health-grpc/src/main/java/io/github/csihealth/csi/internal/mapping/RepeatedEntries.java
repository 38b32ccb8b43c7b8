package io.github.csihealth.csi.internal.mapping;

import io.github.csihealth.csi.v1.VolumeHealth;

/**
 * Tells apart the conditions that a response only repeats from those that a check has just found.
 * The repeated ones come first, and end with an entry of status 0, which CSI lets a caller ignore.
 *
 * <p>{@code HealthMapping} skips them, because a controller keeps stored conditions anyway while a
 * check fails. If it took them for new findings, a volume could be replaced for a fault that nobody
 * can still confirm.
 */
public final class RepeatedEntries {

  private RepeatedEntries() {}

  public static VolumeHealth prepend(VolumeHealth repeated, VolumeHealth current) {
    return repeated.toBuilder()
        .addHealthStatuses(Markers.END_OF_REPEATS)
        .addAllHealthStatuses(current.getHealthStatusesList())
        .build();
  }

  public static VolumeHealth skip(VolumeHealth health) {
    var entries = health.getHealthStatusesList();
    int firstCurrent = entries.indexOf(Markers.END_OF_REPEATS) + 1;
    if (firstCurrent == 0 || firstCurrent == entries.size()) { // No entries would mean healthy.
      return health;
    }
    return health.toBuilder()
        .clearHealthStatuses()
        .addAllHealthStatuses(entries.subList(firstCurrent, entries.size()))
        .build();
  }
}
