package io.github.csihealth.examples.driver;

import static com.google.common.base.Preconditions.checkArgument;

import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Reads health from files that you can edit. Each line in the file {@code health} of a volume's
 * folder is a condition:
 *
 * <pre>
 * echo DEGRADED ReplicaDown 1 of 3 replicas is down &gt; /tmp/volumes/$ID/health
 * </pre>
 *
 * <p>The file {@code health} next to the volume folders holds the conditions of the storage
 * backend, such as {@code STORAGE_DEGRADED PathLost 1 of 2 paths is lost}. Without these files,
 * everything is healthy. With {@code STORAGE_UNREACHABLE} in that file, the node has lost its data
 * path, so it also reports each volume as {@code Inaccessible}.
 *
 * <p>If you remove the folder of a volume that the driver has created, the volume is {@code
 * Inaccessible}. If you move the folder of all volumes away, the storage is {@code
 * StorageUnreachable}.
 */
final class HealthFiles {

  private static final Logger LOGGER = System.getLogger(HealthFiles.class.getName());

  private static final VolumeHealthReport DELETED =
      VolumeHealthReport.of(
          new VolumeHealthCondition(
              VolumeHealthStatusType.INACCESSIBLE,
              "VolumeNotFound",
              "the folder of the volume was removed"));

  private static final VolumeHealthReport CUT_OFF =
      VolumeHealthReport.of(
          new VolumeHealthCondition(
              VolumeHealthStatusType.INACCESSIBLE,
              "StorageUnreachable",
              "this node cannot reach the storage"));

  private static final StorageHealthReport UNREACHABLE =
      StorageHealthReport.of(
          new StorageHealthCondition(
              StorageHealthStatusType.STORAGE_UNREACHABLE,
              "RootFolderMissing",
              "the folder with the volumes is missing"));

  /** A line of a health file. Its message may contain spaces. */
  private record Line(String status, String reason, String message) {
    static Line parse(String text) {
      String[] fields = text.split(" ", 3);
      checkArgument(fields.length == 3);
      return new Line(fields[0], fields[1], fields[2]);
    }

    VolumeHealthCondition toVolumeCondition() {
      return new VolumeHealthCondition(VolumeHealthStatusType.valueOf(status), reason, message);
    }

    StorageHealthCondition toStorageCondition() {
      return new StorageHealthCondition(StorageHealthStatusType.valueOf(status), reason, message);
    }
  }

  private final VolumeFolders volumes;

  HealthFiles(VolumeFolders volumes) {
    this.volumes = volumes;
  }

  /**
   * Returns the health of one volume. This throws during an outage, even on a node, because a
   * mounted volume may still work.
   */
  Optional<VolumeHealthReport> ofVolume(HealthRequest request) throws IOException {
    Optional<Path> folder = volumes.find(request.volumeId());
    if (folder.isPresent()) {
      return Optional.of(readVolumeHealth(folder.get()));
    }
    return Optional.empty();
  }

  /**
   * Returns the health of one volume, with a fault if its folder is gone or the node has lost its
   * data path.
   */
  Optional<VolumeHealthReport> ofVolumeOnNode(HealthRequest request) throws IOException {
    Optional<VolumeHealthReport> health = ofVolume(request);
    // The kubelet requests only volumes in use, which are not being created or deleted.
    if (health.isEmpty() && volumes.createdIds().contains(request.volumeId())) {
      health = Optional.of(DELETED);
    }
    if (readStorageHealth().has(StorageHealthStatusType.STORAGE_UNREACHABLE)) {
      return health.map(report -> VolumeHealthReport.combine(List.of(report, CUT_OFF)));
    }
    return health;
  }

  Map<String, VolumeHealthReport> ofAllVolumes(HealthRequest request) throws IOException {
    var reports = new HashMap<String, VolumeHealthReport>();
    for (Path folder : volumes.all()) {
      reports.put(folder.getFileName().toString(), readIfPossible(folder));
    }
    return reports;
  }

  /**
   * Reads a volume's health, or returns unknown: one unreadable file must not hide the health of
   * the other volumes.
   */
  private VolumeHealthReport readIfPossible(Path folder) {
    try {
      return readVolumeHealth(folder);
    } catch (IOException | StatusRuntimeException e) {
      LOGGER.log(Level.WARNING, "cannot read the health of " + folder, e);
      return VolumeHealthReport.UNKNOWN;
    }
  }

  private VolumeHealthReport readVolumeHealth(Path folder) throws IOException {
    return VolumeHealthReport.of(readConditions(folder, Line::toVolumeCondition));
  }

  StorageHealthReport ofStorage(HealthRequest request) throws IOException {
    if (!volumes.isReachable()) {
      return UNREACHABLE; // An exception would leave the CSINode healthy.
    }
    return readStorageHealth();
  }

  private StorageHealthReport readStorageHealth() throws IOException {
    return StorageHealthReport.of(readConditions(volumes.root(), Line::toStorageCondition));
  }

  private <C> List<C> readConditions(Path folder, Function<Line, C> toCondition)
      throws IOException {
    Path file = folder.resolve("health");
    if (Files.notExists(file)) {
      volumes.requireReachable();
      return List.of();
    }
    try {
      return Files.readAllLines(file).stream().map(Line::parse).map(toCondition).toList();
    } catch (IllegalArgumentException e) {
      throw Status.INTERNAL
          .withDescription("each line of " + file + " must have a status, a reason and a message")
          .asRuntimeException();
    }
  }
}
