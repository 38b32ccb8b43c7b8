package io.github.csihealth.testkit.internal.backend;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.model.VolumeHealthCondition;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackendTest {

  @Test
  void aRepeatedEntryKeepsItsHealthIfTheNextStepBeginsBetweenThePages() {
    var backend = new Backend("csi.example.com");
    try (var driver = backend.driver) {
      var stub = ControllerGrpc.newBlockingStub(driver.channel());
      var request = ControllerListVolumeHealthRequest.newBuilder();
      backend.set(Backend.Mode.REPEATED);
      backend.set("vol-a", List.of(new VolumeHealthCondition(DEGRADED, "Slow", "")));
      var first = stub.controllerListVolumeHealth(request.build());

      backend.set(Backend.Mode.NORMAL);
      backend.set("vol-a", List.of(new VolumeHealthCondition(DATA_LOSS, "Lost", "")));
      var second =
          stub.controllerListVolumeHealth(request.setStartingToken(first.getNextToken()).build());

      assertThat(second.getEntriesList()).hasSize(1).isEqualTo(first.getEntriesList());
    }
  }
}
