package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ControllerBug.DROPS_A_VOLUME_AFTER_15_FAILED_GETS;
import static io.github.csihealth.testkit.contract.ControllerBug.EMPTY_GET_IS_HEALTHY;
import static io.github.csihealth.testkit.contract.ControllerBug.GETS_WITHOUT_DEADLINE;
import static io.github.csihealth.testkit.contract.ControllerBug.STOPS_AT_FAILED_GET;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** The step in which a {@link PlainController} calls ControllerGetVolumeHealth. */
final class PlainGetter {

  private final ControllerGrpc.ControllerBlockingStub driver;
  private final Set<ControllerBug> bugs;
  private final Multiset<String> failuresInARow = HashMultiset.create();

  PlainGetter(ControllerGrpc.ControllerBlockingStub driver, Set<ControllerBug> bugs) {
    this.driver = driver;
    this.bugs = bugs;
  }

  /** Returns nothing if the call fails, except that the given errors count as healthy. */
  Optional<VolumeHealth> get(String handle, Status.Code... takenForHealthy) {
    if (bugs.contains(DROPS_A_VOLUME_AFTER_15_FAILED_GETS) && failuresInARow.count(handle) >= 15) {
      return Optional.empty();
    }
    try {
      ControllerGetVolumeHealthResponse response = call(handle);
      failuresInARow.setCount(handle, 0);
      if (response.hasVolumeHealth() || bugs.contains(EMPTY_GET_IS_HEALTHY)) {
        return Optional.of(response.getVolumeHealth());
      }
      return Optional.empty();
    } catch (StatusRuntimeException e) {
      failuresInARow.add(handle);
      if (bugs.contains(STOPS_AT_FAILED_GET)) {
        throw e;
      }
      if (List.of(takenForHealthy).contains(e.getStatus().getCode())) {
        return Optional.of(VolumeHealth.getDefaultInstance());
      }
      return Optional.empty();
    }
  }

  /** Makes a call to find out. */
  boolean isImplemented(String handle) {
    try {
      var unused = call(handle);
      return true;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode() != Status.Code.UNIMPLEMENTED;
    }
  }

  private ControllerGetVolumeHealthResponse call(String handle) {
    var stub =
        bugs.contains(GETS_WITHOUT_DEADLINE)
            ? driver
            : driver.withDeadlineAfter(1, TimeUnit.MINUTES);
    return stub.controllerGetVolumeHealth(
        ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(handle).build());
  }
}
