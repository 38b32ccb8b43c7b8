package io.github.csihealth.examples.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LostVolumesTest {

  @TempDir Path temp;

  @Test
  void aVolumeThatTheDriverHasDeletedIsNotLost() throws IOException {
    var volumes = new VolumeFolders(temp);

    volumes.delete(volumes.create("data", 1));

    assertThat(volumes.lostIds()).isEmpty();
    assertThat(temp).isEmptyDirectory();
  }

  @Test
  void aVolumeWithoutItsFolderIsLostUntilTheDriverDeletesIt() throws IOException {
    var volumes = new VolumeFolders(temp.resolve("volumes"));
    String id = volumes.create("data", 1);
    Files.move(volumes.root().resolve(id), temp.resolve("removed"));

    volumes.delete("./" + id); // A path is not the volume's ID.
    assertThat(volumes.lostIds()).containsExactly(id);

    volumes.delete(id);
    assertThat(volumes.lostIds()).isEmpty();
  }
}
