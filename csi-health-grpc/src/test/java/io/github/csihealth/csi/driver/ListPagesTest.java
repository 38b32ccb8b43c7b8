package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The pages of ControllerListVolumeHealth. All pages of a list come from one call of the source, so
 * they do not show what changes after the first page.
 */
class ListPagesTest {

  private static final int NO_LIMIT = 0;
  private static final int MAX_GRPC_MESSAGE_BYTES = 4 << 20;
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "DiskSlow", ""));

  private final Map<String, VolumeHealthReport> volumes = new ConcurrentSkipListMap<>();

  @AutoClose
  private final DriverServer driver =
      new DriverServer(
          HealthService.on(Runnable::run)
              .volumes(request -> Optional.ofNullable(volumes.get(request.volumeId())))
              .list(request -> volumes)
              .addTo(emptyController()));

  @Test
  void healthyVolumesAreLeftOut() {
    volumes.put("vol-1", VolumeHealthReport.HEALTHY);
    volumes.put("vol-2", SLOW);

    assertThat(ids(listPage("", NO_LIMIT))).containsExactly("vol-2");
  }

  /** The volume is listed as unknown, so that a caller keeps its last known health. */
  @Test
  void aVolumeOfUnknownHealthDoesNotSilenceTheOthers() {
    volumes.put("vol-1", VolumeHealthReport.UNKNOWN);
    volumes.put("vol-2", SLOW);

    assertThat(listPage("", NO_LIMIT).getEntriesList())
        .extracting(HealthMapping::toReport)
        .containsExactly(VolumeHealthReport.UNKNOWN, SLOW);
  }

  @Test
  void volumesAreListedOnceWhateverComesAndGoes() {
    for (int i = 10; i < 20; i++) { // With two digits each, the IDs sort like their numbers.
      volumes.put("vol-" + i, SLOW);
    }
    var listed = new ArrayList<String>();
    String token = "";
    do {
      ControllerListVolumeHealthResponse page = listPage(token, /* maxEntries= */ 3);
      listed.addAll(ids(page));
      volumes.remove(listed.get(listed.size() - 1));
      volumes.put("new-" + listed.size(), SLOW);
      token = page.getNextToken();
    } while (!token.isEmpty());

    assertThat(listed)
        .containsExactlyElementsOf(IntStream.range(10, 20).mapToObj(i -> "vol-" + i).toList());
  }

  @Test
  void aPageFitsIntoAMessageOfGrpc() {
    // Each volume has 16 conditions, whose messages are truncated to 128 bytes: over 6 MB in all.
    int volumeCount = 3000;
    var conditions =
        IntStream.range(10, 10 + 16)
            .mapToObj(i -> new VolumeHealthCondition(DEGRADED, "R" + i, "m".repeat(1024)))
            .toList();
    for (int i = 0; i < volumeCount; i++) {
      volumes.put("vol-" + i, VolumeHealthReport.of(conditions));
    }
    int listed = 0;
    String token = "";
    do {
      ControllerListVolumeHealthResponse page = listPage(token, NO_LIMIT);
      assertThat(page.getSerializedSize()).isLessThan(MAX_GRPC_MESSAGE_BYTES);
      listed += page.getEntriesCount();
      token = page.getNextToken();
    } while (!token.isEmpty());

    assertThat(listed).isEqualTo(volumeCount);
  }

  /**
   * A valid token is the key of its list, a slash and a position. KEY stands for that key. The list
   * has two volumes, so position 2 is past its end.
   */
  @ParameterizedTest
  @ValueSource(strings = {"x", "/", "/1", "KEY", "KEY/", "KEY/-1", "KEY/2", "KEY/1x"})
  void anInvalidTokenIsAborted(String token) {
    volumes.putAll(Map.of("vol-1", SLOW, "vol-2", SLOW));
    String valid = listPage("", /* maxEntries= */ 1).getNextToken();
    String key = valid.substring(0, valid.indexOf('/'));

    assertThatThrownBy(() -> listPage(token.replace("KEY", key), /* maxEntries= */ 1))
        .hasMessageStartingWith("ABORTED: starting_token is not valid");
    assertThat(ids(listPage(valid, /* maxEntries= */ 1))).hasSize(1);
  }

  /** The service keeps only its last four lists. */
  @Test
  void theTokenOfAnOldListExpires() {
    volumes.putAll(Map.of("vol-1", SLOW, "vol-2", SLOW));
    String token = listPage("", /* maxEntries= */ 1).getNextToken();
    for (int i = 0; i < 4; i++) {
      listPage("", /* maxEntries= */ 1);
    }

    assertThatThrownBy(() -> listPage(token, /* maxEntries= */ 1))
        .hasMessageStartingWith("ABORTED");
  }

  @Test
  void aNegativePageSizeIsRejected() {
    assertThatThrownBy(() -> listPage("", /* maxEntries= */ -1))
        .hasMessage("INVALID_ARGUMENT: max_entries is negative");
  }

  @CanIgnoreReturnValue
  private ControllerListVolumeHealthResponse listPage(String token, int maxEntries) {
    return driver
        .controller()
        .controllerListVolumeHealth(
            ControllerListVolumeHealthRequest.newBuilder()
                .setStartingToken(token)
                .setMaxEntries(maxEntries)
                .build());
  }

  private static List<String> ids(ControllerListVolumeHealthResponse page) {
    return page.getEntriesList().stream().map(VolumeHealth::getVolumeId).toList();
  }
}
