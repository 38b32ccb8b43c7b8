package io.github.csihealth.csi.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.model.VolumeHealthReport;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the mount checks on imitations of other systems: an empty root directory, which has no
 * /proc, and a zip file system, which has no Unix file attributes.
 */
class WithoutLinuxTest {
  private static final String CAUSE = "mount checks need Linux";

  @TempDir private Path root;
  private MountHealth mounts;

  @BeforeEach
  void createChecks() {
    mounts = checksOf(root);
  }

  private static MountHealth checksOf(Path root) {
    return new MountHealth(new CheckOptions(root, new Time(), Duration.ofHours(1), Set.of()));
  }

  @Test
  void aVolumeIsUnknownAndNamesTheCause() throws Exception {
    var published = new HealthRequest("vol-1", root.toString(), "", Map.of());
    var staged = new HealthRequest("vol-1", "", root.toString(), Map.of());
    assertThat(List.of(mounts.check(root), mounts.get(published).get(), mounts.get(staged).get()))
        .allMatch(VolumeHealthReport::isUnknown)
        .allSatisfy(report -> assertThat(report.unknownConditions()).asString().contains(CAUSE));
  }

  @Test
  void theOtherChecksThrowAndNameTheCause() {
    var request = new HealthRequest("", "", "", Map.of());
    assertThatThrownBy(() -> mounts.storageOf("csi.vendor.com").get(request))
        .hasMessageContaining(CAUSE);
    assertThatThrownBy(() -> mounts.receivesMounts(root))
        .isInstanceOf(NoSuchFileException.class)
        .hasMessageContaining(CAUSE);
  }

  @Test
  void aMountTableIsNotEnoughWithoutUnixFileAttributes() throws Exception {
    try (var drive = FileSystems.newFileSystem(root.resolve("drive.zip"), Map.of("create", true))) {
      Files.createFile(Files.createDirectories(drive.getPath("/proc/self")).resolve("mountinfo"));
      assertThatThrownBy(() -> checksOf(drive.getPath("/")).receivesMounts(root))
          .hasMessageContaining(CAUSE);
    }
  }
}
