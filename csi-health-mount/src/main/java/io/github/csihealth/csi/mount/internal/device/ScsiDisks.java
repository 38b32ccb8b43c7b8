package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.nameOf;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.readExpected;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.readOptional;

import io.github.csihealth.csi.mount.internal.device.Device.State;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads SCSI disks in sysfs, with the state of their iSCSI or Fibre Channel connection. */
final class ScsiDisks {

  /** Matches the sysfs directory of an iSCSI disk: {@code .../session1/target2:0:0/...}. */
  private static final Pattern IN_SESSION =
      Pattern.compile("(?<sessionDir>.*/(?<session>session[0-9]+))/target.*");

  /**
   * The states that sysfs shows for a disk. Each is empty if the disk has no such state.
   *
   * @param device the state of the SCSI device, such as {@code running}
   * @param session the state of the iSCSI session
   * @param alua the ALUA (asymmetric logical unit access) state of the disk's target port
   */
  private record States(String device, String session, String alua) {

    boolean isOffline() {
      return device.equals("offline") || isTransportOffline() || device.equals("dead");
    }

    boolean isTransportOffline() {
      return device.equals("transport-offline");
    }

    boolean isDeleted() {
      return device.equals("cancel") || device.equals("deleted");
    }

    boolean isBlocked() {
      return device.equals("blocked") || device.equals("created-blocked");
    }

    boolean isSessionLost() {
      return !session.isEmpty() && !session.equals("LOGGED_IN");
    }

    boolean isAluaUnavailable() {
      return alua.equals("unavailable") || alua.equals("offline");
    }

    /** Whether the path to the storage works. A disk can be "offline" although its path is up. */
    boolean isLinkUp() {
      boolean isConnectionLost = isSessionLost() || isBlocked() || isTransportOffline();
      return !isConnectionLost && !isAluaUnavailable();
    }
  }

  private ScsiDisks() {}

  /**
   * Reads a SCSI disk, or any other disk that is not NVMe. Other disks count as up, because they
   * have no state, or none that is checked here.
   */
  static Device read(Path sysfsDir) throws IOException {
    String deviceState = readDeviceState(sysfsDir);
    boolean isIscsi = isIscsi(sysfsDir);
    String sessionState = isIscsi ? readSessionAttribute(sysfsDir, "state") : "";
    // A disk without a device state is not SCSI, and so has no ALUA state.
    String aluaState = deviceState.isEmpty() ? "" : readAluaState(sysfsDir);
    var states = new States(deviceState, sessionState, aluaState);

    // The sysfs directory of a Fibre Channel disk is below that of its remote port.
    boolean isFibreChannel = sysfsDir.toString().contains("/rport-");
    Device disk = Device.of(sysfsDir, labelOf(isIscsi, isFibreChannel), List.of());
    if (isIscsi || isFibreChannel) {
      disk = disk.withLink(states.isLinkUp());
    }
    return withDeviceState(disk, states);
  }

  /** Sets the state of a disk. The SCSI and session states take precedence over the ALUA state. */
  private static Device withDeviceState(Device disk, States states) {
    String name = disk.name();
    String why = states.isSessionLost() ? ": its iSCSI session is lost" : "";
    if (states.isOffline()) {
      return disk.withState(State.FAILED, "device " + name + " is offline" + why);
    }
    if (states.isDeleted()) {
      return Device.detached(name);
    }
    if (states.isBlocked() || states.isSessionLost()) {
      return disk.withState(State.WAITING, "device " + name + " is blocked" + why);
    }
    if (states.isAluaUnavailable()) {
      return disk.withState(State.FAILED, "the ALUA state of " + name + " is " + states.alua());
    }
    return disk;
  }

  private static String readDeviceState(Path sysfsDir) throws IOException {
    boolean isScsi = nameOf(sysfsDir).startsWith("sd");
    // Both return "" for a missing file. readExpected is only faster if the file exists.
    return isScsi ? readExpected(sysfsDir, "device/state") : readOptional(sysfsDir, "device/state");
  }

  private static boolean isIscsi(Path sysfsDir) {
    // The first test only saves the cost of the regular expression for other disks.
    return sysfsDir.toString().contains("/session")
        && IN_SESSION.matcher(sysfsDir.toString()).matches();
  }

  /** Reads an attribute of the disk's iSCSI session. It is empty for other disks. */
  static String readSessionAttribute(Path sysfsDir, String attribute) throws IOException {
    Matcher iscsi = IN_SESSION.matcher(sysfsDir.toString());
    if (!iscsi.matches()) {
      return "";
    }
    String file = "iscsi_session/" + iscsi.group("session") + "/" + attribute;
    return readExpected(Path.of(iscsi.group("sessionDir")), file);
  }

  /**
   * Reads the ALUA state of a disk. It is empty for a disk without a device handler, whose {@code
   * access_state} exists but cannot be read.
   */
  private static String readAluaState(Path sysfsDir) throws IOException {
    boolean lacksHandler = readOptional(sysfsDir, "device/dh_state").equals("detached");
    return lacksHandler ? "" : readOptional(sysfsDir, "device/access_state");
  }

  private static String labelOf(boolean isIscsi, boolean isFibreChannel) {
    if (isIscsi) {
      return "iSCSI";
    }
    return isFibreChannel ? "Fibre Channel" : "disk";
  }
}
