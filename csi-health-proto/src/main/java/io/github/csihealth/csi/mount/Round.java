package io.github.csihealth.csi.mount;

import io.github.csihealth.csi.mount.internal.device.DeviceStack;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** What the checks of several paths share, so that the pods of a volume cause one set of calls. */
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

  /** Starts a check of a place or a device, unless this round has done so. */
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
