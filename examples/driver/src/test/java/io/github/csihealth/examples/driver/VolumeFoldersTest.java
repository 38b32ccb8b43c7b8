package io.github.csihealth.examples.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VolumeFoldersTest {

  /** A ZIP file system lacks {@code SecureDirectoryStream}, as that of Windows does. */
  @Test
  void aVolumeIsDeletedOnAnyFileSystem(@TempDir Path temp) throws IOException {
    try (var zip = FileSystems.newFileSystem(temp.resolve("disk.zip"), Map.of("create", true))) {
      var volumes = new VolumeFolders(zip.getPath("/volumes"));
      String id = volumes.create("data", 1);
      assertThat(volumes.all()).hasSize(1);

      volumes.delete(id);

      assertThat(volumes.all()).isEmpty();
    }
  }

  @Test
  void aPathToAVolumeIsNotItsId(@TempDir Path root) throws IOException {
    var volumes = new VolumeFolders(root);
    String id = volumes.create("data", 1);

    for (String path : List.of("x/../" + id, id + "/", "./" + id, root.resolve(id).toString())) {
      volumes.delete(path);
      assertThat(volumes.all()).as(path).hasSize(1);
    }
  }
}
