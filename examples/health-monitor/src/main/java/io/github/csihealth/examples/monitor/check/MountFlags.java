package io.github.csihealth.examples.monitor.check;

import io.github.csihealth.csi.mount.MountHealth;
import java.time.Duration;
import picocli.CommandLine.Option;

/** The flags of the commands that check mounts. */
@SuppressWarnings("NullAway.Init") // picocli sets the options.
public final class MountFlags {

  @Option(
      names = "--mount-timeout",
      defaultValue = "5s",
      description =
          "Timeout after which a mount is reported as unresponsive. Default:"
              + " ${DEFAULT-VALUE}.")
  private Duration timeout;

  @Option(
      names = "--write-probe",
      description =
          "Also write, sync and delete a small file in each read-write file system."
              + " Default: false.")
  private boolean writeProbe;

  @Option(
      names = "--read-all-devices",
      description =
          "Also read devices that may queue I/O, such as multipath or RBD. A queued read blocks"
              + " the detach of the device. Default: false.")
  private boolean readsAllDevices;

  /** Returns a new {@link MountHealth} with the options that these flags set. */
  public MountHealth checks() {
    MountHealth mounts = MountHealth.defaults().withTimeout(timeout);
    if (readsAllDevices) {
      mounts = mounts.withReadsOfAllDevices();
    }
    return writeProbe ? mounts.withWriteProbe() : mounts;
  }
}
