package io.github.csihealth.examples.driver;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Stores the volumes. Each is a folder that is named after the volume ID. Its subfolder {@code
 * data} is what gets published to pods.
 *
 * <p>An empty file {@code <ID>.created} beside the folder records that the driver has created the
 * volume. It tells a volume whose folder was removed from an ID that the driver does not know.
 */
final class VolumeFolders {

  private static final String RECORD_SUFFIX = ".created";

  private final Path root;

  VolumeFolders(Path root) throws IOException {
    this.root = Files.createDirectories(root).toRealPath();
  }

  Path root() {
    return root;
  }

  /** Creates a volume, unless a volume with this name exists. Returns the volume ID. */
  synchronized String create(String name, long capacity) throws IOException {
    requireReachable();
    String id = UUID.nameUUIDFromBytes(name.getBytes(UTF_8)).toString();
    Path folder = Files.createDirectories(root.resolve(id));
    Files.createDirectories(folder.resolve("data"));
    Path capacityFile = folder.resolve("capacity");
    if (Files.notExists(capacityFile)) {
      Files.writeString(capacityFile, Long.toString(capacity));
    }
    Files.write(root.resolve(id + RECORD_SUFFIX), new byte[0]);
    return id;
  }

  /** Returns the capacity with which a volume was created, in bytes. */
  long capacity(String volumeId) throws IOException {
    return Long.parseLong(Files.readString(requireExists(volumeId).resolve("capacity")));
  }

  synchronized void delete(String volumeId) throws IOException {
    // Remove the record first, so that the volume never looks lost.
    if (createdIds().contains(volumeId)) {
      Files.deleteIfExists(root.resolve(volumeId + RECORD_SUFFIX));
    }
    Optional<Path> folder = find(volumeId);
    if (folder.isPresent()) {
      // Only Windows and macOS need ALLOW_INSECURE. On Linux, Guava still guards against a folder
      // that is replaced with a symbolic link during the deletion.
      MoreFiles.deleteRecursively(folder.get(), RecursiveDeleteOption.ALLOW_INSECURE);
    }
  }

  List<Path> all() throws IOException {
    requireReachable();
    try (Stream<Path> files = Files.list(root)) {
      return files.filter(Files::isDirectory).toList();
    }
  }

  /** Returns the IDs of the volumes that the driver has created, and has not deleted. */
  List<String> createdIds() throws IOException {
    requireReachable();
    var ids = new ArrayList<String>();
    try (DirectoryStream<Path> records = Files.newDirectoryStream(root, "*" + RECORD_SUFFIX)) {
      records.forEach(record -> ids.add(MoreFiles.getNameWithoutExtension(record)));
    }
    return ids;
  }

  /**
   * Returns the folder of a volume; empty if there is none, or if the ID is a path, such as {@code
   * ../x}, and not the name of a folder.
   */
  Optional<Path> find(String volumeId) {
    Path folder = root.resolve(volumeId).normalize();
    boolean isPlainName =
        root.equals(folder.getParent()) && folder.getFileName().toString().equals(volumeId);
    if (isPlainName && Files.isDirectory(folder)) {
      return Optional.of(folder);
    }
    requireReachable();
    return Optional.empty();
  }

  /** Returns false if the root folder is gone, which is this driver's backend outage. */
  boolean isReachable() {
    return Files.isDirectory(root);
  }

  /**
   * Fails the RPC during an outage. A missing file then means neither that a volume is healthy nor
   * that it was deleted.
   */
  void requireReachable() {
    if (!isReachable()) {
      throw Status.UNAVAILABLE
          .withDescription("the folder " + root + " with the volumes is missing: restore it")
          .asRuntimeException();
    }
  }

  /** Fails the RPC with NOT_FOUND if there is no such volume. Otherwise, returns its folder. */
  Path requireExists(String volumeId) {
    return find(volumeId)
        .orElseThrow(() ->
            Status.NOT_FOUND
                .withDescription("there is no volume " + volumeId)
                .asRuntimeException());
  }

  /** Returns the folder that is published to the pods that use a volume. */
  Path data(String volumeId) {
    Path data = requireExists(volumeId).resolve("data");
    if (!Files.isDirectory(data)) {
      throw Status.FAILED_PRECONDITION
          .withDescription("volume " + volumeId + " has lost its data")
          .asRuntimeException();
    }
    return data;
  }
}
