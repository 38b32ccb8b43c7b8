package io.github.csihealth.examples.driver;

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
 * everything is healthy.
 */
final class HealthFiles {

  private static final Logger LOGGER = System.getLogger(HealthFiles.class.getName());

  private final VolumeFolders volumes;

  HealthFiles(VolumeFolders volumes) {
    this.volumes = volumes;
  }

  Optional<VolumeHealthReport> ofVolume(HealthRequest request) throws IOException {
    Optional<Path> folder = volumes.find(request.volumeId());
    return folder.isPresent() ? Optional.of(read(folder.get())) : Optional.empty();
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
      return read(folder);
    } catch (IOException | StatusRuntimeException e) {
      LOGGER.log(Level.WARNING, "cannot read the health of " + folder, e);
      return VolumeHealthReport.UNKNOWN;
    }
  }

  private VolumeHealthReport read(Path folder) throws IOException {
    return VolumeHealthReport.of(
        read(
            folder,
            words ->
                new VolumeHealthCondition(
                    VolumeHealthStatusType.valueOf(words[0]), words[1], words[2])));
  }

  StorageHealthReport ofStorage(HealthRequest request) throws IOException {
    return StorageHealthReport.of(
        read(
            volumes.root(),
            words ->
                new StorageHealthCondition(
                    StorageHealthStatusType.valueOf(words[0]), words[1], words[2])));
  }

  private <C> List<C> read(Path folder, Function<String[], C> toCondition) throws IOException {
    Path file = folder.resolve("health");
    if (Files.notExists(file)) {
      volumes.requireReachable();
      return List.of();
    }
    try {
      return Files.readAllLines(file).stream()
          .map(line -> toCondition.apply(line.split(" ", 3)))
          .toList();
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw Status.INTERNAL
          .withDescription("each line of " + file + " must have a status, a reason and a message")
          .asRuntimeException();
    }
  }
}
