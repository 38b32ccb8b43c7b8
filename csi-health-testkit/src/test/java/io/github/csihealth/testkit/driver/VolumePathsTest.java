package io.github.csihealth.testkit.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.testkit.conformance.DriverConformance;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The fake driver and the conformance rules accept only absolute volume paths. */
@Timeout(600)
class VolumePathsTest {
  @AutoClose private final FakeDriver driver = FakeDriver.start().healthy("vol-1");

  @Test
  void absolutePathsOfThisMachineAndOfALinuxNodeAreAccepted() {
    for (String path : List.of(Path.of("vol-1").toAbsolutePath().toString(), "/mnt/iqn:vol-1")) {
      assertThat(usesOf(path)).allSatisfy(use -> assertThatCode(use).doesNotThrowAnyException());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"mnt/vol-1", "C:vol-1", "\\vol-1"})
  void relativePathsAreRejected(String path) {
    assertThat(usesOf(path))
        .allSatisfy(use -> assertThatThrownBy(use).hasMessageContaining("not absolute"));
  }

  @Test
  void conformanceRejectsAPathWithANulCharacter() {
    var conformance = DriverConformance.of(driver.channel());
    assertThatThrownBy(() -> conformance.volumePaths(Map.of("vol-1", "/mnt/a\0b")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("NUL");
  }

  private List<ThrowingCallable> usesOf(String path) {
    var request =
        NodeGetVolumeHealthRequest.newBuilder().setVolumeId("vol-1").setVolumePublishPath(path);
    return List.of(
        () -> NodeGrpc.newBlockingStub(driver.channel()).nodeGetVolumeHealth(request.build()),
        () -> DriverConformance.of(driver.channel()).volumePaths(Map.of("vol-1", path)));
  }
}
