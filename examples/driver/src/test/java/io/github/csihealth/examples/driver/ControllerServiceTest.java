package io.github.csihealth.examples.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.examples.driver.csi.CapacityRange;
import io.github.csihealth.examples.driver.csi.ControllerGrpc;
import io.github.csihealth.examples.driver.csi.CreateVolumeRequest;
import io.github.csihealth.examples.driver.csi.Volume;
import io.github.csihealth.examples.driver.csi.VolumeCapability;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(600)
class ControllerServiceTest {

  @TempDir Path temp;
  private UnixServer server;
  private UnixChannel channel;

  @BeforeEach
  void start() throws IOException {
    UnixEndpoint endpoint = UnixEndpoint.parse(temp.resolve("csi.sock").toString());
    server = FolderDriver.start(endpoint, temp.resolve("volumes"), new Publisher(false));
    channel = UnixChannel.dial(endpoint);
  }

  @AfterEach
  void stop() {
    channel.close();
    server.close();
  }

  private Volume create(long required, long limit) {
    var request =
        CreateVolumeRequest.newBuilder()
            .setName("data")
            .addVolumeCapabilities(VolumeCapability.getDefaultInstance())
            .setCapacityRange(
                CapacityRange.newBuilder().setRequiredBytes(required).setLimitBytes(limit));
    return ControllerGrpc.newBlockingStub(channel.channel())
        .createVolume(request.build())
        .getVolume();
  }

  @ParameterizedTest
  @CsvSource({"10, 0", "10, 10", "5, 10", "5, 20", "5, 0", "0, 10", "0, 0"})
  void anExistingVolumeWithinTheRangeIsReturned(long required, long limit) {
    Volume existing = create(10, 0);

    assertThat(create(required, limit)).isEqualTo(existing);
  }

  @ParameterizedTest
  @CsvSource({"11, 0", "11, 20", "5, 9", "0, 9"})
  void anExistingVolumeOutsideTheRangeIsAConflict(long required, long limit) {
    create(10, 0);

    assertThatThrownBy(() -> create(required, limit)).hasMessageStartingWith("ALREADY_EXISTS");
  }

  @Test
  void aNewVolumeIsNeverAConflict() {
    assertThat(create(10, 5).getCapacityBytes()).isEqualTo(10);
  }
}
