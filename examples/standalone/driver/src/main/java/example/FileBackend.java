package example;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;

/** Replace this with your storage API. It reads lines such as "disk-1=offline" from a file. */
record FileBackend(Path file) implements DiskDriver.Backend {

  @Override
  public Map<String, VolumeHealthReport> disks() {
    var states = new Properties();
    try {
      // Strip the byte order mark that some editors add, or it becomes part of the first disk's ID.
      states.load(new StringReader(Files.readString(file).replace("\uFEFF", "")));
    } catch (IOException e) {
      throw Status.UNAVAILABLE.withDescription("cannot read the disks: " + e).asRuntimeException();
    }
    // Treat an empty file as an outage. It may be in the middle of a rewrite, which must not look
    // as if all disks were deleted.
    if (states.isEmpty()) {
      throw Status.UNAVAILABLE.withDescription(file + " has no disks").asRuntimeException();
    }
    var disks = new HashMap<String, VolumeHealthReport>();
    states.stringPropertyNames().forEach(id -> disks.put(id, report(states.getProperty(id))));
    return disks;
  }

  /**
   * Looks up one disk by reading the whole file, so a disk counts as deleted if the file omits it.
   * With a real storage API, request this one disk instead.
   */
  @Override
  public Optional<VolumeHealthReport> disk(String id) {
    return Optional.ofNullable(disks().get(id));
  }

  private static VolumeHealthReport report(String state) {
    return switch (state.strip()) {
      case "online" -> VolumeHealthReport.HEALTHY;
      case "rebuilding" -> VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Rebuilding", ""));
      case "offline" -> VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "Offline", ""));
      default -> VolumeHealthReport.UNKNOWN;
    };
  }
}
