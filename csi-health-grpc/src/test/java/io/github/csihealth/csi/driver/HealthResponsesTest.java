package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.HealthResponses.send;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A driver that implements the four health RPCs in its own service classes, with {@link
 * HealthResponses}.
 */
@Isolated("It captures a logger that other tests use.")
class HealthResponsesTest {

  private final class Controller extends ControllerGrpc.ControllerImplBase {
    @Override
    public void controllerGetVolumeHealth(
        ControllerGetVolumeHealthRequest request,
        StreamObserver<ControllerGetVolumeHealthResponse> observer) {
      send(observer, () -> HealthResponses.volume(request, find(request.getVolumeId())));
    }

    @Override
    public void controllerListVolumeHealth(
        ControllerListVolumeHealthRequest request,
        StreamObserver<ControllerListVolumeHealthResponse> observer) {
      send(observer, () -> HealthResponses.list(request, reports));
    }
  }

  private final class Node extends NodeGrpc.NodeImplBase {
    @Override
    public void nodeGetVolumeHealth(
        NodeGetVolumeHealthRequest request, StreamObserver<NodeGetVolumeHealthResponse> observer) {
      send(observer, () -> HealthResponses.nodeVolume(request, find(request.getVolumeId())));
    }

    @Override
    public void nodeGetStorageHealth(
        NodeGetStorageHealthRequest request,
        StreamObserver<NodeGetStorageHealthResponse> observer) {
      send(observer, () -> HealthResponses.storage(request, storage));
    }
  }

  /**
   * The password "sunshine" is a credential. The pool name "replicated" is none, so it may stay
   * within a word. A reason that has a credential is replaced as a whole, by "Redacted".
   */
  private static final Map<String, String> SECRETS =
      Map.of("pool", "replicated", "url", "smb://joe:sunshine@files");

  private static final VolumeHealthReport SLOW = degraded("Slow", /* message= */ null);

  private final Map<String, VolumeHealthReport> reports = new ConcurrentHashMap<>();
  private volatile StorageHealthReport storage = StorageHealthReport.UNKNOWN;

  @AutoClose private final DriverLog log = new DriverLog();

  @AutoClose
  private final DriverServer driver =
      new DriverServer(new Controller().bindService(), new Node().bindService());

  @Test
  void aNullMessageIsEmpty() {
    reports.put("a", SLOW);
    storage = storageReport(null);
    assertThat(List.of(getFromController("a"), getFromNode("a", "/mnt")))
        .containsOnly(degraded("Slow", ""));
    assertThat(getStorage()).isEqualTo(storageReport(""));
  }

  @Test
  void absolutePathsOfThisMachineAndOfALinuxNodeAreAccepted() {
    reports.put("a", VolumeHealthReport.HEALTHY);
    assertThat(getFromNode("a", Path.of("a").toAbsolutePath().toString()))
        .isEqualTo(getFromNode("a", "/mnt/a"));
  }

  @Test
  void errorsReachTheCallerWithTheirCodes() {
    reports.put("unknown", VolumeHealthReport.UNKNOWN);
    Map.of("", "INVALID_ARGUMENT", "gone", "NOT_FOUND", "unknown", "INTERNAL")
        .forEach((volumeId, code) -> {
          assertThatThrownBy(() -> getFromController(volumeId)).hasMessageStartingWith(code);
          assertThatThrownBy(() -> getFromNode(volumeId, /* publishPath= */ ""))
              .hasMessageStartingWith(code);
        });
    assertThatThrownBy(() -> getFromNode("a", "relative"))
        .hasMessageStartingWith("INVALID_ARGUMENT");
    var relativeStagingPath =
        NodeGetVolumeHealthRequest.newBuilder().setVolumeId("a").setStagingTargetPath("relative");
    assertThatThrownBy(() -> driver.node().nodeGetVolumeHealth(relativeStagingPath.build()))
        .hasMessageStartingWith("INVALID_ARGUMENT");
    assertThatThrownBy(() -> listPage("", /* maxEntries= */ -1))
        .hasMessageStartingWith("INVALID_ARGUMENT");
    String invalidToken = "7";
    assertThatThrownBy(() -> listPage(invalidToken, /* maxEntries= */ 0))
        .hasMessageStartingWith("ABORTED");
    assertThatThrownBy(this::getStorage)
        .as("the health of the storage is still UNKNOWN")
        .hasMessageStartingWith("INTERNAL");
  }

  @Test
  void aListOmitsOnlyHealthyVolumes() {
    reports.putAll(
        Map.of("a", SLOW, "b", VolumeHealthReport.UNKNOWN, "c", VolumeHealthReport.HEALTHY));
    var page = listPage("", /* maxEntries= */ 2);
    assertThat(page.getEntriesList())
        .extracting(HealthMapping::toReport)
        .containsExactly(SLOW, VolumeHealthReport.UNKNOWN);
    assertThat(page.getNextToken()).isEmpty();
  }

  @Test
  void eachVolumeIsListedOnceWhileOthersRecover() {
    // Ten IDs of 110 to 128 bytes. The longest do not fit into a token, which then has their hash.
    var ids = IntStream.range(55, 65).mapToObj("ä"::repeat).toList();
    ids.forEach(id -> reports.put(id, SLOW));
    var listed = new ArrayList<String>();
    String token = "";
    for (int i = 0; i < 5; i++) { // Five pages of two.
      var page = listPage(token, /* maxEntries= */ 2);
      assertThat(page.getNextTokenBytes().size()).isLessThanOrEqualTo(128);
      page.getEntriesList().forEach(entry -> listed.add(entry.getVolumeId()));
      reports.remove(page.getEntries(0).getVolumeId()); // It recovers.
      token = page.getNextToken();
    }
    assertThat(token).isEmpty();
    assertThat(listed).containsExactlyInAnyOrderElementsOf(ids);
  }

  @ParameterizedTest
  @CsvSource({
    // maxEntries, pages
    "0, 1",
    "1, 100",
    "7, 15",
    "99, 2",
    "100, 1",
    "2147483647, 1"
  })
  void allVolumesAreListedInOrderWhateverThePageSize(int maxEntries, int expectedPages) {
    var ids = IntStream.range(100, 200).mapToObj(i -> "vol-" + i).toList();
    ids.forEach(id -> reports.put(id, SLOW));
    var listed = new ArrayList<String>();
    int pages = 0;
    String token = "";
    do {
      var page = listPage(token, maxEntries);
      page.getEntriesList().forEach(entry -> listed.add(entry.getVolumeId()));
      token = page.getNextToken();
      pages++;
    } while (!token.isEmpty());
    assertThat(listed).isEqualTo(ids);
    assertThat(pages).isEqualTo(expectedPages);
  }

  @Test
  void aTokenOutlivesItsVolume() {
    reports.putAll(Map.of("a", SLOW, "b", SLOW, "c", SLOW));
    String token = listPage("", /* maxEntries= */ 1).getNextToken();
    reports.remove("b"); // The token names this volume, which would start the next page.
    assertThat(listPage(token, /* maxEntries= */ 0).getEntriesList())
        .extracting(VolumeHealth::getVolumeId)
        .containsExactly("c");
  }

  @Test
  void credentialsAreRedactedAndOrdinaryWordsStay() {
    reports.put("a", degraded("UnderReplicated", "a replica rejects sunshine"));
    storage = storageReport("wrong sunshine");
    assertThat(
            List.of(
                getFromController("a"),
                HealthMapping.toReport(listPage("", /* maxEntries= */ 0).getEntries(0))))
        .containsOnly(degraded("UnderReplicated", "a replica rejects ***"));
    assertThat(getStorage()).isEqualTo(storageReport("wrong ***"));
  }

  @Test
  void aRewrittenReasonRevealsNoCredential() {
    reports.put("a", degraded("wrong sunshine", ""));
    assertThat(getFromController("a")).isEqualTo(degraded("Redacted", ""));
    assertThat(log.lines.toString()).contains("wrong ***").doesNotContainIgnoringCase("sunshine");
  }

  @Test
  void aValidReasonIsKeptBesideOneThatWasRedacted() {
    reports.put("a", degraded("wrong sunshine", "").plus(SLOW));
    assertThat(getFromController("a")).isEqualTo(degraded("Redacted", "").plus(SLOW));
  }

  private Optional<VolumeHealthReport> find(String volumeId) {
    return Optional.ofNullable(reports.get(volumeId));
  }

  private static VolumeHealthReport degraded(String reason, @Nullable String message) {
    return VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, reason, message));
  }

  private static StorageHealthReport storageReport(@Nullable String message) {
    return StorageHealthReport.of(new StorageHealthCondition(STORAGE_DEGRADED, "Login", message));
  }

  private VolumeHealthReport getFromController(String volumeId) {
    var request =
        ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(volumeId).putAllSecrets(SECRETS);
    return HealthMapping.toReport(
        driver.controller().controllerGetVolumeHealth(request.build()).getVolumeHealth());
  }

  private VolumeHealthReport getFromNode(String volumeId, String publishPath) {
    var request =
        NodeGetVolumeHealthRequest.newBuilder()
            .setVolumeId(volumeId)
            .setVolumePublishPath(publishPath);
    return HealthMapping.toReport(
        driver.node().nodeGetVolumeHealth(request.build()).getVolumeHealth());
  }

  private StorageHealthReport getStorage() {
    var request = NodeGetStorageHealthRequest.newBuilder().putAllSecrets(SECRETS);
    return HealthMapping.toReport(driver.node().nodeGetStorageHealth(request.build()));
  }

  private ControllerListVolumeHealthResponse listPage(String token, int maxEntries) {
    var request =
        ControllerListVolumeHealthRequest.newBuilder()
            .setStartingToken(token)
            .setMaxEntries(maxEntries)
            .putAllSecrets(SECRETS);
    return driver.controller().controllerListVolumeHealth(request.build());
  }
}
