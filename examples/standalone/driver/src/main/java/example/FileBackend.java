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
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;

/** Replace this with your storage API. It reads lines such as "disk-1=offline" from a file. */
record FileBackend(Path file) implements DiskDriver.Backend, NodePlugin.DataPath {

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

  @Override
  public synchronized void create(String id) throws IOException {
    if (disk(id).isEmpty()) {
      replaceLines(id, Stream.of(id + "=online"));
    }
  }

  @Override
  public synchronized void delete(String id) throws IOException {
    replaceLines(id, Stream.empty());
  }

  /** Replaces the lines of one disk. It swaps the whole file, so that no reader sees a part. */
  private void replaceLines(String id, Stream<String> lines) throws IOException {
    var others = Files.readAllLines(file).stream().filter(line -> !line.startsWith(id + "="));
    Path next = Files.write(file.resolveSibling("disks.next"), Stream.concat(others, lines).toList());
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }

  /** The data path is up, unless a file "path-down" or "path-degraded" is beside the disks. */
  @Override
  public State state() {
    if (Files.exists(file.resolveSibling("path-down"))) {
      return State.DOWN;
    }
    return Files.exists(file.resolveSibling("path-degraded")) ? State.DEGRADED : State.UP;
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
