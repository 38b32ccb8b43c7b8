package io.github.csihealth.csi.mount;

import io.github.csihealth.csi.mount.internal.device.DeviceStack;
import io.github.csihealth.csi.mount.internal.device.QueuingDevices;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * One pass of checks over several paths. Its checks share a mount table, a view of sysfs and their
 * results, so that a volume is checked once for all of its pods. Thread-safe.
 */
final class Round {

  /** Identifies a check whose result the paths of a round share. */
  sealed interface CheckKey {}

  /** The key of the check that a directory can be read. */
  record DirectoryKey(Mount.Place directory) implements CheckKey {}

  /** The key of the check of the device under a file system, by its {@code major:minor}. */
  record DeviceKey(String deviceNumber) implements CheckKey {}

  /** The key of the write probe in a directory. */
  record WriteProbeKey(Mount.Place directory, VolumeAccess access) implements CheckKey {}

  private final MountTable table;
  private final DeviceStack devices;
  private final ReadPolicy readPolicy;
  private final Map<CheckKey, CompletableFuture<Finding>> started = new ConcurrentHashMap<>();

  Round(CheckOptions options, MountTable table) {
    this.table = table;
    this.devices = new DeviceStack(options.root(), table);
    this.readPolicy = new ReadPolicy(options, new QueuingDevices(table, devices));
  }

  MountTable table() {
    return table;
  }

  DeviceStack devices() {
    return devices;
  }

  ReadPolicy readPolicy() {
    return readPolicy;
  }

  /** Starts a check, or returns the check that this round has already started with the same key. */
  CompletableFuture<Finding> startOnce(CheckKey key, Supplier<CompletableFuture<Finding>> check) {
    // A placeholder claims the key, so that the check starts outside the map's lock.
    var result = new CompletableFuture<Finding>();
    CompletableFuture<Finding> earlier = started.putIfAbsent(key, result);
    if (earlier != null) {
      return earlier;
    }
    var _ =
        check
            .get()
            .whenComplete((finding, error) -> {
              if (error == null) {
                result.complete(finding);
              } else {
                result.completeExceptionally(error);
              }
            });
    return result;
  }
}
