package io.github.csihealth.runtime.internal.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

class FoundVolumesTest {
  private final FoundVolumes found = new FoundVolumes();

  private boolean isUnseen(String handle) {
    return found.isForUnseenVolume(
        ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(handle).build());
  }

  @Test
  void aVolumeThatIsNoLongerPolledIsForgotten() {
    found.add("kept");
    found.add("deleted");

    found.trimTo(List.of("kept"));

    assertThat(isUnseen("kept")).isFalse();
    assertThat(isUnseen("deleted")).isTrue();
  }
}
