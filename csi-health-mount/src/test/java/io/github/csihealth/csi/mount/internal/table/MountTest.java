package io.github.csihealth.csi.mount.internal.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@EnabledOnOs(OS.LINUX)
class MountTest {

  /**
   * A path in a mount has the same place in the filesystem as a bind mount of that path would have.
   */
  @ParameterizedTest
  @CsvSource({
    // root, point, path, rootOfBind
    "/, /mnt, /mnt, /",
    "/, /mnt, /mnt/a/b, /a/b",
    "/, /, /, /",
    "/, /, /a, /a",
    "/sub, /, /, /sub",
    "/sub, /, /a, /sub/a",
    "/sub, /mnt, /mnt, /sub",
    "/sub, /mnt, /mnt/a, /sub/a"
  })
  void aPathHasThePlaceOfItsBindMount(String root, String point, String path, String rootOfBind)
      throws IOException {
    assertThat(mount(root, point).placeOf(Path.of(path)))
        .isEqualTo(mount(rootOfBind, "/bind").place());
  }

  private static Mount mount(String root, String point) throws IOException {
    return Mount.parse("2 1 8:1 " + root + " " + point + " rw - xfs /dev/sda1 rw");
  }
}
