package io.github.csihealth.csi.internal.poll;

import java.util.Set;

/**
 * What a controller plugin supports, which decides how it is polled.
 *
 * @param rpcs the generation of health RPCs that the driver offers
 * @param canList whether the driver advertises the list RPC of that generation
 * @param canGet whether the driver advertises the per-volume RPC of that generation
 * @param isCentral whether the user has declared that the plugin knows every polled volume. A
 *     plugin that runs on each node knows only that node's volumes
 */
record ControllerFeatures(HealthRpcs rpcs, boolean canList, boolean canGet, boolean isCentral) {

  static ControllerFeatures of(Set<Integer> capabilities, boolean isCentral) {
    HealthRpcs rpcs = HealthRpcs.of(capabilities);
    return new ControllerFeatures(
        rpcs, rpcs.canList(capabilities), rpcs.canGet(capabilities), isCentral);
  }

  /**
   * Returns whether the driver can be polled. A list that omits healthy volumes is not enough,
   * because it takes a per-volume call to prove a recovery.
   */
  boolean hasUsableHealthRpc() {
    return canGet || listsAllVolumes();
  }

  /** Returns whether the driver has the legacy RPCs, which report a {@code VolumeCondition}. */
  boolean isLegacy() {
    return rpcs == HealthRpcs.VOLUME_CONDITION;
  }

  /**
   * Returns whether the driver has the legacy {@code ListVolumes}, which includes healthy volumes.
   */
  boolean listsAllVolumes() {
    return canList && isLegacy();
  }

  /**
   * Returns whether the plugin knows every volume, and has {@code ControllerListVolumeHealth}. That
   * list may omit healthy volumes, so only per-volume calls can show which volumes were deleted.
   */
  boolean isCentralWithHealthList() {
    return isCentral && hasHealthList();
  }

  /** Returns whether the plugin has {@code ControllerListVolumeHealth}. */
  boolean hasHealthList() {
    return canList && !isLegacy();
  }
}
