package example;

import static example.Uses.show;

import com.google.protobuf.BoolValue;
import com.google.protobuf.Message;
import com.google.protobuf.Timestamp;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.RedactedText;
import io.github.csihealth.csi.driver.HealthResponses;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.v1.*;
import io.github.csihealth.model.*;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

class CsiUses {
  static void printMessages() {
    var request =
        ControllerGetVolumeHealthRequest.newBuilder()
            .setVolumeId("v")
            .putSecrets("key", "made-up")
            .build();
    var lost = new VolumeHealthCondition(VolumeHealthStatusType.DATA_LOSS, "Lost", "");
    var block = VolumeCapability.newBuilder().setBlock(VolumeCapability.BlockVolume.newBuilder());
    List<Message> messages =
        List.of(
            request,
            HealthResponses.volume(request, Optional.of(VolumeHealthReport.of(lost))),
            CreateVolumeRequest.newBuilder()
                .putParameters("a", "b")
                .addVolumeCapabilities(block)
                .build(),
            ProbeResponse.newBuilder().setReady(BoolValue.of(true)).build(),
            Snapshot.newBuilder().setCreationTime(Timestamp.newBuilder().setSeconds(1)).build());
    for (Message message : messages) {
      show("printed", message::toString);
      show("redacted", () -> RedactedText.of(message));
      show(
          "parsed",
          () -> message.getParserForType().parseFrom(message.toByteArray()).equals(message));
    }
  }

  static void printDevice(String device) {
    show(
        "a direct read",
        () -> MountHealth.defaults().withReadsOfAllDevices().check(Path.of(device)).state());
  }

  static void printPoll(String socket) {
    try (var driver = UnixChannel.dial(UnixEndpoint.parse(socket))) {
      show("a poll", () -> HealthPoller.on(driver.channel()).poll(List.of("vol-1"), List.of()));
    }
  }
}
