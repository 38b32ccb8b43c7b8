package io.github.csihealth.examples.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.examples.driver.csi.CapacityRange;
import io.github.csihealth.examples.driver.csi.ControllerGrpc;
import io.github.csihealth.examples.driver.csi.CreateVolumeRequest;
import io.github.csihealth.examples.driver.csi.Volume;
import io.github.csihealth.examples.driver.csi.VolumeCapability;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(600)
class ControllerServiceTest {

  @TempDir Path temp;
  @AutoClose private FolderDriverFixture fixture;

  @BeforeEach
  void start() throws IOException {
    fixture = new FolderDriverFixture(temp);
  }

  private Volume create(long required, long limit) {
    var request =
        CreateVolumeRequest.newBuilder()
            .setName("data")
            .addVolumeCapabilities(VolumeCapability.getDefaultInstance())
            .setCapacityRange(
                CapacityRange.newBuilder().setRequiredBytes(required).setLimitBytes(limit));
    return ControllerGrpc.newBlockingStub(fixture.channel())
        .createVolume(request.build())
        .getVolume();
  }

  @ParameterizedTest
  @CsvSource({
    // required bytes, limit; 0 is unspecified
    "10, 0",
    "10, 10",
    "5, 10",
    "5, 20",
    "5, 0",
    "0, 10",
    "0, 0"
  })
  void anExistingVolumeWithinTheRangeIsReturned(long required, long limit) {
    Volume existing = create(/* required= */ 10, /* limit= */ 0);

    assertThat(create(required, limit)).isEqualTo(existing);
  }

  @ParameterizedTest
  @CsvSource({
    // required bytes, limit; 0 is unspecified
    "11, 0",
    "11, 20",
    "5, 9",
    "0, 9"
  })
  void anExistingVolumeOutsideTheRangeIsAConflict(long required, long limit) {
    create(/* required= */ 10, /* limit= */ 0);

    assertThatThrownBy(() -> create(required, limit)).hasMessageStartingWith("ALREADY_EXISTS");
  }

  @Test
  void aNewVolumeIsNeverAConflict() {
    assertThat(create(/* required= */ 10, /* limit= */ 5).getCapacityBytes()).isEqualTo(10);
  }
}
