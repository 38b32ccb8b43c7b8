package io.github.csihealth.testkit.internal.backend;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.model.VolumeHealthCondition;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

  @ParameterizedTest
  @CsvSource({
    "NORMAL,          [vol-a],                   OK,          [vol-a]",
    "PAGED,           [without-pv] [] [vol-a],   OK,          [without-pv] [] [vol-a]",
    "LAST_PAGE_FAILS, [without-pv] [] INTERNAL,  OK,          [without-pv] [] INTERNAL",
    "UNAVAILABLE,     UNAVAILABLE,               UNAVAILABLE, UNAVAILABLE",
    "NOT_FOUND,       UNAVAILABLE,               NOT_FOUND,   UNAVAILABLE",
    "EMPTY_GET,       UNAVAILABLE,               OK,          UNAVAILABLE",
    "GAP,             [],                        UNAVAILABLE, [vol-a]",
    "GAP_NOT_FOUND,   [],                        NOT_FOUND,   [vol-a]",
    "HEALTHY_LISTED,  [vol-a] [vol-idle],        OK,          [vol-a] [vol-idle]",
    "REPEATED,        [vol-a] [vol-a] [],        OK,          [vol-a] [vol-a] []",
    "TOKENS_EXPIRE,   [] ABORTED,                OK,          [] ABORTED"
  })
  void eachModeServesItsListsAndGets(
      Backend.Mode mode, String firstList, String get, String secondList) {
    var backend = new Backend("csi.example.com");
    try (var driver = backend.driver) {
      var stub = ControllerGrpc.newBlockingStub(driver.channel());
      backend.set("vol-a", List.of(new VolumeHealthCondition(DEGRADED, "Slow", "")));
      backend.set(mode);

      assertThat(readList(stub)).isEqualTo(firstList);
      assertThat(statusOfGet(stub)).isEqualTo(get);
      assertThat(readList(stub)).isEqualTo(secondList);
      assertThat(backend.polls()).isEqualTo(2);
    }
  }

  /** Reads a list with one entry per page, and returns the IDs on each page, and then any error. */
  private static String readList(ControllerGrpc.ControllerBlockingStub stub) {
    var pages = new ArrayList<String>();
    var request = ControllerListVolumeHealthRequest.newBuilder().setMaxEntries(1);
    try {
      do {
        var page = stub.controllerListVolumeHealth(request.build());
        pages.add(
            page.getEntriesList().stream().map(entry -> entry.getVolumeId()).toList().toString());
        request.setStartingToken(page.getNextToken());
      } while (!request.getStartingToken().isEmpty());
    } catch (StatusRuntimeException e) {
      pages.add(e.getStatus().getCode().name());
    }
    return String.join(" ", pages);
  }

  private static String statusOfGet(ControllerGrpc.ControllerBlockingStub stub) {
    try {
      var unused =
          stub.controllerGetVolumeHealth(
              ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("vol-a").build());
      return "OK";
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode().name();
    }
  }
}
