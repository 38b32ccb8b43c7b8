package io.github.csihealth.csi.mount;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.common.annotations.VisibleForTesting;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.driver.HealthSource;
import io.github.csihealth.csi.mount.CheckOptions.Mode;
import io.github.csihealth.csi.mount.MountTableCache.TableAge;
import io.github.csihealth.csi.mount.internal.table.KubeletPaths;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Detects {@linkplain MountFault faults} of mounted file systems and raw block devices on Linux,
 * down to the disks and storage paths under them. Use it as the {@link HealthSource} of a node
 * plugin, or call {@link #check} for any path.
 *
 * <pre>{@code
 * var mounts = MountHealth.defaults();
 * HealthService.of().nodeVolumes(mounts).storage(mounts.storageOf("csi.vendor.com")).addTo(node);
 * }</pre>
 *
 * <table class="striped">
 * <caption>Defaults</caption>
 * <tr><th>Option</th><th>Default</th></tr>
 * <tr><td>{@link #withTimeout withTimeout}</td><td>5 seconds</td></tr>
 * <tr><td>{@link #withWriteProbe withWriteProbe}</td><td>Disabled</td></tr>
 * <tr><td>{@link #withReadsOfAllDevices withReadsOfAllDevices}</td><td>Disabled</td></tr>
 * <tr><td>{@link #withAccess withAccess}</td>
 *     <td>{@link VolumeAccess#AS_MOUNTED} for every path</td></tr>
 * <tr><td>{@link #unprivileged unprivileged}</td>
 *     <td>A check that is denied gives unknown health</td></tr>
 * </table>
 *
 * <p>By default, the checks write nothing, keep no file open, and read no device that could block
 * the read indefinitely. A healthy result means that these checks found no fault: some, such as a
 * full thin pool, leave no trace that they can see.
 *
 * <p>Instances are thread-safe. Share one between all volumes: it remembers which system calls have
 * succeeded on each volume, so that it can detect lost access, and it starts no second thread for a
 * volume that hangs. A method that sets an option returns a new instance without that state, so set
 * all options before the first check.
 *
 * <h2>What a check touches</h2>
 *
 * <p>A check reads the mount table and sysfs. On a file system, it then calls {@code stat} and
 * {@code statfs} and opens the root directory; on ext4 and overlayfs it may also look up an
 * extended attribute. It does not call a file system whose device is known to be stuck.
 *
 * <p>If it has permission, it also reads 64 KiB of the block device with {@code O_DIRECT}, but only
 * if sysfs shows these timeouts as at most 2 minutes for each disk below. A timeout that is missing
 * or {@code off} counts as too long.
 *
 * <ul>
 *   <li>{@code queue/io_timeout} of a SCSI or PCIe NVMe disk, which cloud images often raise. A
 *       SCSI disk's {@code max_retries}, if it has one, must not be -1.
 *   <li>{@code recovery_tmo} of an iSCSI session.
 *   <li>Either {@code fast_io_fail_tmo} or {@code dev_loss_tmo} of a Fibre Channel or SRP port.
 * </ul>
 *
 * <p>Partitions, device-mapper, MD and loop devices are read if they sit only on such disks or on
 * tmpfs. Other devices are judged by their state and their request counters, because they can queue
 * a request whatever their timeout is. A device that is completing requests is not read either,
 * unless its last read failed. A read keeps the device busy until the kernel completes or fails it,
 * which can take six timeouts. A raw block volume is opened in {@code /dev} if it exists there, so
 * that it can still be unpublished.
 *
 * <p>A healthy raw block volume is unknown if its first block cannot be read, as when another host
 * has reserved it, or it is a dm-integrity device that was never wiped.
 *
 * <h2>Hangs</h2>
 *
 * <p>A system call on a hung mount cannot be interrupted. It holds one daemon thread, which all
 * paths to that volume share. If it fails after the {@linkplain #withTimeout timeout}, that error
 * counts from the next check on.
 *
 * <p>If a block device has requests in flight or is suspended, the check watches its counters until
 * one request completes or the timeout passes. Requests that the disks below complete count too,
 * unless one of those disks is stuck. A device without statistics is judged by those below it; if
 * none has any, stuck I/O is not found. Writes alone, and requests that no disk counts, must be
 * stuck for a minute, because a long discard or a throttled request looks the same.
 *
 * <p>A new fault in sysfs is reported only if a second sample, 250 ms later, finds the same. A
 * device that has lost its connection is then unresponsive, without a wait for the timeout.
 *
 * <p>{@link MountFault#HUNG} needs evidence for a whole minute: a read that stayed in flight, or a
 * device that stayed suspended or disconnected. The instance therefore looks at such a device every
 * 5 seconds, for up to an hour after its last check. A shorter recovery without I/O can go unseen.
 * Later checks of a stuck device return at once.
 */
public final class MountHealth implements HealthSource<Optional<VolumeHealthReport>> {
  private static final VolumeHealthReport NOTHING_TO_CHECK =
      MountFault.CHECK_FAILED.report("the volume is not mounted at its publish or staging path");

  /**
   * Half of the default timeout of {@code HealthService}, so that a hang is reported as a
   * condition.
   */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

  private final CheckOptions options;
  private final Function<Path, VolumeAccess> access;
  private final MountTableCache tables;
  private final CheckRunner runner;
  private final RequestCheck requests;

  MountHealth(CheckOptions options) {
    this(options, path -> VolumeAccess.AS_MOUNTED);
  }

  private MountHealth(CheckOptions options, Function<Path, VolumeAccess> access) {
    this.options = options;
    this.access = access;
    var histories = new HistoryStore();
    tables = new MountTableCache(options, histories::dropUnmounted);
    runner = new CheckRunner(options, tables, histories);
    requests = new RequestCheck(runner, tables, histories, access, options.time());
  }

  /**
   * Returns an instance that runs all checks that write nothing and cannot block a detach, with the
   * default timeout.
   */
  public static MountHealth defaults() {
    return defaultsFor(Path.of("/"), new Time());
  }

  @VisibleForTesting
  static MountHealth defaultsFor(Path root, Time time) {
    return new MountHealth(new CheckOptions(root, time, DEFAULT_TIMEOUT, /* modes= */ Set.of()));
  }

  /**
   * Returns a new instance with this timeout. A volume is {@linkplain MountFault#UNRESPONSIVE
   * unresponsive} if a system call takes longer, or if its pending I/O makes no progress for that
   * long. Writes alone, and requests that have not reached a disk, have a minimum wait of their
   * own; see "Hangs" in the class description.
   *
   * <p>Keep this timeout below the timeout of the RPC, so that a hang is reported as a condition
   * instead of failing the RPC.
   *
   * @throws IllegalArgumentException if {@code timeout} is not positive
   */
  public MountHealth withTimeout(Duration timeout) {
    checkArgument(
        timeout.compareTo(Duration.ZERO) > 0, "the timeout must be positive, not %s", timeout);
    return new MountHealth(options.withTimeout(timeout), access);
  }

  /**
   * Returns a new instance that also writes, syncs and deletes a 64 KiB file in each read-write
   * file system that shows no other fault. Only this probe detects faults that affect just writes,
   * such as an exhausted thin pool or an export that has become read-only.
   *
   * <p>The probe skips the FUSE clients of object stores, such as Mountpoint for S3, s3fs, gcsfuse,
   * blobfuse and rclone. Each probe first removes the file that an earlier one left. While a volume
   * rejects that, nothing more is written and the volume is unknown, so at most one file stays per
   * mount.
   */
  public MountHealth withWriteProbe() {
    return new MountHealth(options.with(Mode.WRITE_PROBE), access);
  }

  /**
   * Returns a new instance that also reads devices that may queue a request instead of failing it,
   * such as multipath, Ceph RBD, NBD, NVMe over Fabrics, virtio disks, and any disk whose timeouts
   * are too long for a default check. It reads busy devices too. This detects a lost backend while
   * the volume is idle, and a backend that fails every request, as it does for a blocklisted RBD
   * client.
   *
   * <p><b>A queued read cannot be canceled.</b> Until the backend recovers, the device cannot be
   * detached, and this process survives even SIGKILL.
   */
  public MountHealth withReadsOfAllDevices() {
    return new MountHealth(options.with(Mode.READ_ALL_DEVICES), access);
  }

  /**
   * Returns a new instance that uses this function to find out which volumes should be writable. By
   * default, a mount counts as intentionally read-only if it has the {@code ro} flag, or its
   * staging mount has had that from the start, and a read-write mount counts as writable even if
   * its pod only reads.
   *
   * @param access receives each checked path, exactly as the caller or the request names it. If a
   *     request has no publish path, or that path does not exist, it receives the mount points at
   *     or inside the staging path, and the raw block devices that were published from there. It
   *     must not return null
   */
  public MountHealth withAccess(Function<Path, VolumeAccess> access) {
    return new MountHealth(options, requireNonNull(access, "access"));
  }

  /**
   * Returns a new instance for a process without privileges. If opening a device or a volume's root
   * directory is denied, it skips that check instead of reporting unknown health. The other checks
   * still run, and need no Linux capabilities.
   */
  public MountHealth unprivileged() {
    return new MountHealth(options.with(Mode.UNPRIVILEGED), access);
  }

  /**
   * Returns a source that runs the driver's own check beside the mount checks. The results are
   * {@linkplain VolumeHealthReport#combine combined}: a fault that either finds is reported, and a
   * check that fails clears no conditions.
   *
   * <p>A fault of the mount is reported even if the driver's check throws, hangs, or does not find
   * the volume. The source then waits for that check until nine tenths of the {@code HealthService}
   * timeout have passed, or for the {@linkplain #withTimeout timeout of the mount checks} if you
   * call it yourself. If the mount has no fault, or there is nothing to check at the request's
   * paths, the outcome of the driver's check decides. So a volume that has no mount, and that the
   * driver's check does not find, is {@code NOT_FOUND}.
   *
   * <p>Within a {@code HealthService}, the driver's check runs on the service's executor, on a
   * second thread if one is free. In three cases it runs on a thread of this library instead, and
   * so lacks the executor's thread-local state:
   *
   * <ul>
   *   <li>The mount has a fault and no second thread is free. The check must not hold up that
   *       fault.
   *   <li>It is a retry, because an earlier check of the volume still hangs. The retries of one
   *       volume would otherwise use up a fixed pool.
   *   <li>You call the source yourself.
   * </ul>
   *
   * <p>Each request uses two of the executor's threads, which matters only if you pass {@code
   * HealthService.on} a bounded pool. If no second thread is free and the mount has no fault, the
   * driver's check runs after the mount checks, on their thread. A hung check that ignores its
   * interrupt keeps its thread, and once such checks hold all threads of a bounded pool, every
   * request fails.
   *
   * @param own the driver's check, which returns empty if the driver does not know the volume, and
   *     a fault if it was deleted. It runs in the caller's gRPC {@code Context}. Its hung calls are
   *     interrupted, retried and limited like those of any source
   */
  public HealthSource<Optional<VolumeHealthReport>> and(
      HealthSource<Optional<VolumeHealthReport>> own) {
    return new CombinedSource(
        own,
        request -> requests.check(request).orElse(VolumeHealthReport.HEALTHY),
        options.timeout());
  }

  /**
   * Returns a source for {@code NodeGetStorageHealth}. It checks the iSCSI sessions, Fibre Channel
   * and NVMe paths, and file servers that a driver's volumes use on this node.
   *
   * <p>The storage is degraded while some of them are down. It is unreachable once all are down and
   * no volume on them is accessible. If the node has no volumes of the driver, the report has no
   * conditions. It is unknown while the paths of a volume cannot be seen, as when its device has
   * vanished.
   *
   * @param driverName the name that {@code GetPluginInfo} returns, by which the source finds the
   *     volumes in the kubelet's directories
   * @throws IllegalArgumentException if {@code driverName} is blank
   */
  public HealthSource<StorageHealthReport> storageOf(String driverName) {
    checkArgument(!driverName.isBlank(), "the driver name is empty");
    return request -> checkStorage(driverName);
  }

  private StorageHealthReport checkStorage(String driverName) throws IOException {
    var paths = new ArrayList<Path>();
    for (Mount mount : tables.getOrRead(TableAge.RECENT).all().toList()) {
      if (KubeletPaths.belongsToDriver(mount, driverName)) {
        paths.add(Path.of(mount.point()));
      }
    }
    // READ_ONLY skips the checks of writes, which say nothing about the paths to the storage.
    Map<Path, Finding> volumes =
        runner.check(paths, TableAge.RECENT, path -> VolumeAccess.READ_ONLY);
    return StoragePaths.reportOn(volumes.values());
  }

  /**
   * Returns whether mounts that other mount namespaces create in this directory propagate to this
   * process. If they do not, the checks report those volumes as missing.
   *
   * @throws IOException if the directory or the mount table cannot be read
   */
  public boolean receivesMounts(Path directory) throws IOException {
    return tables
        .getOrRead(TableAge.FRESH)
        .containing(directory.toRealPath())
        .filter(Mount::isPropagated)
        .isPresent();
  }

  /**
   * Checks a path at which a volume is expected to be published, and returns its health. For many
   * paths, use {@link #checkAll}.
   */
  public VolumeHealthReport check(Path path) {
    return requireNonNull(checkAll(List.of(path)).get(path));
  }

  /**
   * Checks several paths at which volumes are expected to be published. The checks share the mount
   * table, and hung mounts time out concurrently.
   *
   * @return a report for each path, in the given order
   */
  public Map<Path, VolumeHealthReport> checkAll(Collection<Path> paths) {
    Map<Path, Finding> findings = runner.checkAndRemember(paths, TableAge.FRESH, access);
    return ImmutableMap.copyOf(Maps.transformValues(findings, Finding::report));
  }

  /**
   * Checks paths like {@link #checkAll}, and also returns the storage layers under each path and
   * which of them has failed.
   */
  public Map<Path, MountInspection> inspectAll(Collection<Path> paths) {
    Map<Path, Finding> findings = runner.checkAndRemember(paths, TableAge.FRESH, access);
    return ImmutableMap.copyOf(
        Maps.transformEntries(findings, (path, found) -> found.toInspection(path)));
  }

  /**
   * Checks the volume of a {@code NodeGetVolumeHealth} request at its publish path. If the request
   * has none, or that path does not exist, it checks the mounts at the staging path and the raw
   * block devices that the kubelet has published from there.
   *
   * <p>If the request names a path, but there is nothing to check at either path, the health is
   * unknown. That happens after a failed mount, and while a volume is being unpublished. A request
   * without paths is healthy, because CSI requires it to succeed.
   *
   * <p>An empty publish path that this instance has never checked is unknown until it is two
   * minutes old, because the driver may be mounting it. Any other result for the path, such as one
   * of {@link #check}, ends that grace period. If one pod loses its raw block device, all pods of
   * that volume on the node show it.
   *
   * @return the report. It is never empty, because only the driver knows which volumes exist; add
   *     that check with {@link #and}
   */
  @Override
  public Optional<VolumeHealthReport> get(HealthRequest request) {
    if (request.volumePublishPath().isEmpty() && request.stagingTargetPath().isEmpty()) {
      return Optional.of(VolumeHealthReport.HEALTHY);
    }
    return Optional.of(requests.check(request).orElse(NOTHING_TO_CHECK));
  }
}
