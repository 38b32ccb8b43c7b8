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

  private record WriteProbeKey(Mount.Place directory, VolumeAccess access) {}

  private final MountTable table;
  private final DeviceStack devices;
  private final ReadPolicy readPolicy;

  /** The checks that have started, by directory, by device number or by {@link WriteProbeKey}. */
  private final Map<Object, CompletableFuture<Finding>> started = new ConcurrentHashMap<>();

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

  CompletableFuture<Finding> checkDirectoryOnce(
      Mount.Place directory, Supplier<CompletableFuture<Finding>> check) {
    return startOnce(directory, check);
  }

  CompletableFuture<Finding> checkDeviceOnce(
      String deviceNumber, Supplier<CompletableFuture<Finding>> check) {
    return startOnce(deviceNumber, check);
  }

  CompletableFuture<Finding> probeWritesOnce(
      Mount.Place directory, VolumeAccess access, Supplier<CompletableFuture<Finding>> probe) {
    return startOnce(new WriteProbeKey(directory, access), probe);
  }

  /** Starts a check, or returns the check that this round has already started with the same key. */
  private CompletableFuture<Finding> startOnce(
      Object key, Supplier<CompletableFuture<Finding>> check) {
    var result = new CompletableFuture<Finding>();
    CompletableFuture<Finding> earlier = started.putIfAbsent(key, result);
    if (earlier != null) {
      return earlier;
    }
    var unused =
        check
            .get()
            .whenComplete(
                (finding, error) -> {
                  if (error == null) {
                    result.complete(finding);
                  } else {
                    result.completeExceptionally(error);
                  }
                });
    return result;
  }
}
