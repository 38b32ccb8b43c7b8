package io.github.csihealth.testkit.internal.backend;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackendTest {

  private final Backend backend = new Backend("csi.example.com");
  @AutoClose private final FakeDriver driver = backend.driver();
  private final ControllerGrpc.ControllerBlockingStub stub =
      ControllerGrpc.newBlockingStub(driver.channel());

  @BeforeEach
  void degradeVolumeA() {
    backend.setHealth("vol-a", List.of(new VolumeHealthCondition(DEGRADED, "Slow", "")));
  }

  @Test
  void aRepeatedEntryKeepsItsHealthIfTheNextStepBeginsBetweenThePages() {
    var request = ControllerListVolumeHealthRequest.newBuilder();
    backend.setMode(Backend.Mode.REPEATED);

    var first = stub.controllerListVolumeHealth(request.build());

    backend.setMode(Backend.Mode.NORMAL);
    backend.setHealth("vol-a", List.of(new VolumeHealthCondition(DATA_LOSS, "Lost", "")));
    var second =
        stub.controllerListVolumeHealth(request.setStartingToken(first.getNextToken()).build());

    assertThat(second.getEntriesList()).hasSize(1).isEqualTo(first.getEntriesList());
  }

  /** Brackets enclose a page. The backend adds vol-idle, which is healthy, and without-pv. */
  @ParameterizedTest
  @CsvSource({
    // mode, first list, status of Get, second list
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

    backend.setMode(mode);

    assertThat(readList()).isEqualTo(firstList);
    assertThat(statusOfGet()).isEqualTo(get);
    assertThat(readList()).isEqualTo(secondList);
    assertThat(backend.polls()).as("one for each list").isEqualTo(2);
  }

  @Test
  void aGapWaitsUntilANormalListHasFollowedThePreviousGap() {

    backend.setMode(Backend.Mode.GAP);
    assertThat(readList()).isEqualTo("[]");

    backend.setMode(Backend.Mode.GAP);

    assertThat(statusOfGet()).isEqualTo("OK");
    assertThat(readList()).isEqualTo("[vol-a]");
    assertThat(readList()).isEqualTo("[]");
    assertThat(readList()).isEqualTo("[vol-a]");
  }

  @Test
  void tokensExpireInThreeLists() {

    backend.setMode(Backend.Mode.TOKENS_EXPIRE);

    assertThat(List.of(readList(), readList(), readList(), readList()))
        .containsExactly("[] ABORTED", "[] ABORTED", "[] ABORTED", "[vol-a]");
  }

  @Test
  void aGapOmitsUnhealthyVolumesFromOneCallOfTheVendorApi() throws Exception {

    backend.setMode(Backend.Mode.GAP);

    assertThat(backend.serveVendorApi()).containsOnlyKeys(Backend.IDLE_VOLUME);
    assertThat(backend.serveVendorApi()).containsOnlyKeys("vol-a", Backend.IDLE_VOLUME);
  }

  /** Reads a list with one entry per page, and returns the IDs on each page, and then any error. */
  private String readList() {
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

  private String statusOfGet() {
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
