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
    try (var driver = backend.driver()) {
      var stub = ControllerGrpc.newBlockingStub(driver.channel());
      var request = ControllerListVolumeHealthRequest.newBuilder();
      backend.setMode(Backend.Mode.REPEATED);
      backend.setHealth("vol-a", List.of(new VolumeHealthCondition(DEGRADED, "Slow", "")));
      var first = stub.controllerListVolumeHealth(request.build());

      backend.setMode(Backend.Mode.NORMAL);
      backend.setHealth("vol-a", List.of(new VolumeHealthCondition(DATA_LOSS, "Lost", "")));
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
    try (var driver = backend.driver()) {
      var stub = ControllerGrpc.newBlockingStub(driver.channel());
      backend.setHealth("vol-a", List.of(new VolumeHealthCondition(DEGRADED, "Slow", "")));
      backend.setMode(mode);

      assertThat(readList(stub)).isEqualTo(firstList);
      assertThat(statusOfGet(stub)).isEqualTo(get);
      assertThat(readList(stub)).isEqualTo(secondList);
      assertThat(backend.polls()).isEqualTo(2);
    }
  }

  @Test
  void aGapWaitsUntilANormalListHasFollowedThePreviousGap() {
    var backend = new Backend("csi.example.com");
    try (var driver = backend.driver()) {
      var stub = ControllerGrpc.newBlockingStub(driver.channel());
      backend.setHealth("vol-a", List.of(new VolumeHealthCondition(DEGRADED, "Slow", "")));
      backend.setMode(Backend.Mode.GAP);
      assertThat(readList(stub)).isEqualTo("[]");

      backend.setMode(Backend.Mode.GAP);

      assertThat(statusOfGet(stub)).isEqualTo("OK");
      assertThat(readList(stub)).isEqualTo("[vol-a]");
      assertThat(readList(stub)).isEqualTo("[]");
      assertThat(readList(stub)).isEqualTo("[vol-a]");
    }
  }

  @Test
  void tokensExpireInThreeLists() {
    var backend = new Backend("csi.example.com");
    try (var driver = backend.driver()) {
      var stub = ControllerGrpc.newBlockingStub(driver.channel());
      backend.setHealth("vol-a", List.of(new VolumeHealthCondition(DEGRADED, "Slow", "")));
      backend.setMode(Backend.Mode.TOKENS_EXPIRE);

      assertThat(List.of(readList(stub), readList(stub), readList(stub), readList(stub)))
          .containsExactly("[] ABORTED", "[] ABORTED", "[] ABORTED", "[vol-a]");
    }
  }

  @Test
  void aGapOmitsUnhealthyVolumesFromOneCallOfTheVendorApi() throws Exception {
    var backend = new Backend("csi.example.com");
    try {
      backend.setHealth("vol-a", List.of(new VolumeHealthCondition(DEGRADED, "Slow", "")));
      backend.setMode(Backend.Mode.GAP);

      assertThat(backend.serveVendorApi()).containsOnlyKeys(Backend.IDLE_VOLUME);
      assertThat(backend.serveVendorApi()).containsOnlyKeys("vol-a", Backend.IDLE_VOLUME);
    } finally {
      backend.driver().close();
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
