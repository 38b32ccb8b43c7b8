package io.github.csihealth.csi.mount;

import io.github.csihealth.csi.mount.internal.device.DeviceStack;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The state that the checks of several paths share, so that a volume is checked once for all of its
 * pods.
 */
final class Round {

  final MountTable table;
  final DeviceStack devices;

  /** The names of the devices that are busy completing requests, and so need no read. */
  final Set<String> loadedDevices = ConcurrentHashMap.newKeySet();

  private final Map<Object, CompletableFuture<Finding>> started = new ConcurrentHashMap<>();

  Round(MountTable table, DeviceStack devices) {
    this.table = table;
    this.devices = devices;
  }

  /**
   * Starts the check of a directory or a device, or returns the one that this round has already
   * started.
   */
  CompletableFuture<Finding> once(Object subject, Supplier<CompletableFuture<Finding>> check) {
    var own = new CompletableFuture<Finding>();
    CompletableFuture<Finding> earlier = started.putIfAbsent(subject, own);
    if (earlier != null) {
      return earlier;
    }
    var unused =
        check
            .get()
            .whenComplete(
                (finding, error) -> {
                  if (error == null) {
                    own.complete(finding);
                  } else {
                    own.completeExceptionally(error);
                  }
                });
    return own;
  }
}
