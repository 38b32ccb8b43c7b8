package io.github.csihealth.testkit.internal.backend;

import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The actual health of the volumes of a {@link Backend}, and its CSI messages. It is not
 * thread-safe; the lock of the backend guards it.
 */
final class BackendVolumes {

  /** A status number that CSI has not defined yet. */
  private static final int FUTURE_STATUS = 99;

  /** The status number of an entry whose status the driver has not set. */
  private static final int UNSET_STATUS = 0;

  private final Map<String, List<VolumeHealthCondition>> byHandle = new TreeMap<>();

  void set(String handle, List<VolumeHealthCondition> conditions) {
    byHandle.put(handle, conditions);
  }

  void clear() {
    byHandle.clear();
  }

  boolean contains(String handle) {
    return byHandle.containsKey(handle);
  }

  /** Returns a read-only view of the conditions of each volume, sorted by volume handle. */
  Map<String, List<VolumeHealthCondition>> asMap() {
    return Collections.unmodifiableMap(byHandle);
  }

  VolumeHealth toMessage(String handle) {
    var health = VolumeHealth.newBuilder().setVolumeId(handle);
    for (VolumeHealthCondition condition : byHandle.getOrDefault(handle, List.of())) {
      health.addHealthStatuses(
          FakeDriver.entry(statusNumber(condition), condition.reason(), condition.message()));
    }
    return health.build();
  }

  private static int statusNumber(VolumeHealthCondition condition) {
    if (condition.isKnown()) {
      return VolumeHealthErrorType.valueOf(condition.status().name()).getNumber();
    }
    return condition.equals(Backend.UNKNOWN_CONDITION) ? FUTURE_STATUS : UNSET_STATUS;
  }
}
