package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.list;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.readExpected;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.readOptional;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.common.primitives.Longs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The timeouts in sysfs after which the kernel fails a request that a disk does not respond to. */
final class Timeouts {

  /**
   * The longest timeout that counts as short. It is the default for an iSCSI session, and four
   * times the default for a request.
   */
  private static final long LONGEST_SECONDS = 120;

  /**
   * The disks whose drivers enforce the timeout that they show: SCSI and NVMe. NBD and ublk show a
   * timeout too, but can restart it indefinitely.
   */
  private static final Pattern ENFORCING = Pattern.compile("sd|nvme");

  /**
   * Matches the SCSI disks of virtio, Hyper-V and Xen, whose drivers leave a request that times out
   * to the host.
   */
  private static final Pattern OF_A_HYPERVISOR =
      Pattern.compile("(/virtio[0-9]|VMBUS|MSFT1000|/vscsi-[0-9]).*/host[0-9]");

  /**
   * Matches the sysfs directory of a Fibre Channel disk: {@code .../rport-2:0-1/target2:0:0/...}.
   */
  private static final Pattern REMOTE_PORT =
      Pattern.compile("(?<portDir>.*/(?<port>rport-[^/]+))/target.*");

  /** Matches the sysfs directory of a disk directly below its SCSI host, as for SRP. */
  private static final Pattern HOST =
      Pattern.compile("(?<hostDir>.*/host(?<number>[0-9]+))/target.*");

  private static final String UNLIMITED_RETRIES = "-1";

  private Timeouts() {}

  /**
   * Whether the timeouts of this disk or NVMe controller, and those of its connection, are all
   * short. A timeout that is missing, off or not a number does not count as short.
   */
  static boolean areShort(Device disk) throws IOException {
    Path sysfsDir = disk.sysfsDir().orElseThrow();
    return ENFORCING.matcher(disk.kernelName()).lookingAt()
        && !OF_A_HYPERVISOR.matcher(sysfsDir.toString()).find()
        && isShort(readExpected(sysfsDir, "queue/io_timeout"), MILLISECONDS)
        && limitsRetries(sysfsDir)
        && isShortWhileDisconnected(disk, sysfsDir);
  }

  /**
   * Whether the disk retries a request only a limited number of times. Since Linux 5.10, a SCSI
   * disk can be set to retry indefinitely.
   */
  private static boolean limitsRetries(Path sysfsDir) throws IOException {
    for (Path scsiDisk : list(sysfsDir, "device/scsi_disk")) {
      if (readOptional(scsiDisk, "max_retries").equals(UNLIMITED_RETRIES)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Whether requests fail soon after the disk loses its connection. Transports other than iSCSI,
   * Fibre Channel and SRP, such as NVMe over Fabrics, queue requests while they reconnect.
   */
  private static boolean isShortWhileDisconnected(Device disk, Path sysfsDir) throws IOException {
    Optional<Path> port = fibreChannelPort(sysfsDir).or(() -> srpPort(sysfsDir));
    if (port.isPresent()) {
      return isShort(readOptional(port.get(), "fast_io_fail_tmo"), SECONDS)
          || isShort(readOptional(port.get(), "dev_loss_tmo"), SECONDS);
    }
    boolean isLocal = disk.link() == Device.Link.NONE;
    return isLocal || isShort(ScsiDisks.readSessionAttribute(sysfsDir, "recovery_tmo"), SECONDS);
  }

  private static Optional<Path> fibreChannelPort(Path sysfsDir) {
    Matcher port = REMOTE_PORT.matcher(sysfsDir.toString());
    if (!port.matches()) {
      return Optional.empty();
    }
    return Optional.of(Path.of(port.group("portDir"), "fc_remote_ports", port.group("port")));
  }

  /**
   * Returns the remote port of an SRP disk. An SRP host has one such port, next to its target in
   * sysfs.
   */
  private static Optional<Path> srpPort(Path sysfsDir) {
    Matcher host = HOST.matcher(sysfsDir.toString());
    if (!host.matches()) {
      return Optional.empty();
    }
    String name = "port-" + host.group("number") + ":1";
    return Optional.of(Path.of(host.group("hostDir"), name, "srp_remote_ports", name))
        .filter(port -> port.toFile().exists());
  }

  private static boolean isShort(String text, TimeUnit unit) {
    Long value = Longs.tryParse(text);
    return value != null && value >= 0 && value <= unit.convert(LONGEST_SECONDS, SECONDS);
  }
}
