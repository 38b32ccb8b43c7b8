package io.github.csihealth.examples.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VolumeFoldersTest {
  private static final long CAPACITY = 1;

  @TempDir Path temp;

  /** A ZIP file system lacks {@code SecureDirectoryStream}, as that of Windows does. */
  @Test
  void aVolumeIsDeletedOnAnyFileSystem() throws IOException {
    try (var zip = FileSystems.newFileSystem(temp.resolve("disk.zip"), Map.of("create", true))) {
      var volumes = new VolumeFolders(zip.getPath("/volumes"));
      String id = volumes.create("data", CAPACITY);
      assertThat(volumes.all()).hasSize(1);

      volumes.delete(id);

      assertThat(volumes.all()).isEmpty();
    }
  }

  @Test
  void aPathToAVolumeIsNotItsId() throws IOException {
    var volumes = new VolumeFolders(temp);
    String id = volumes.create("data", CAPACITY);

    for (String path : List.of("x/../" + id, id + "/", "./" + id, temp.resolve(id).toString())) {
      volumes.delete(path);
      assertThat(volumes.all()).as(path).hasSize(1);
    }
  }

  @Test
  void aVolumeThatTheDriverHasDeletedIsNotLost() throws IOException {
    var volumes = new VolumeFolders(temp);

    volumes.delete(volumes.create("data", CAPACITY));

    assertThat(volumes.createdIds()).isEmpty();
    assertThat(temp).isEmptyDirectory();
  }

  @Test
  void aVolumeWithoutItsFolderIsLostUntilTheDriverDeletesIt() throws IOException {
    var volumes = new VolumeFolders(temp.resolve("volumes"));
    String id = volumes.create("data", CAPACITY);
    Files.move(volumes.root().resolve(id), temp.resolve("removed"));

    volumes.delete("./" + id); // A path is not the volume's ID.
    assertThat(volumes.createdIds()).containsExactly(id);

    volumes.delete(id);
    assertThat(volumes.createdIds()).isEmpty();
  }
}
