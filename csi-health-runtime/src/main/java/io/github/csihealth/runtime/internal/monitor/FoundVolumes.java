package io.github.csihealth.runtime.internal.monitor;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The volumes for which the driver has reported health. Any other volume may belong to the
 * controller plugin of another node. This class is thread-safe.
 */
final class FoundVolumes {
  private final Set<String> handles = ConcurrentHashMap.newKeySet();

  void add(String handle) {
    handles.add(handle);
  }

  /** Forgets the volumes that are no longer polled, once there are more than the polled ones. */
  void trimTo(List<String> polled) {
    if (handles.size() > polled.size()) {
      handles.retainAll(new HashSet<>(polled));
    }
  }

  /** Whether this is a request for a single volume that the driver has never reported. */
  boolean isForUnseenVolume(Object request) {
    return switch (request) {
      case ControllerGetVolumeHealthRequest get -> !handles.contains(get.getVolumeId());
      case ControllerGetVolumeRequest get -> !handles.contains(get.getVolumeId());
      default -> false;
    };
  }
}
