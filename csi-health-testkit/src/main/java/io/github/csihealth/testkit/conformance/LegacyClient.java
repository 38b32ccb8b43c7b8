package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;

import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.testkit.driver.CsiMethods;
import java.util.List;
import java.util.Optional;

/** Calls the RPCs that carry a {@code VolumeCondition} in CSI v1.12. */
final class LegacyClient {
  private final DriverClient driver;
  private final PageSize pageSize;
  private final TrialVolumes volumes;

  LegacyClient(DriverClient driver, PageSize pageSize, TrialVolumes volumes) {
    this.driver = driver;
    this.pageSize = pageSize;
    this.volumes = volumes;
  }

  RpcResult<ControllerGetVolumeResponse> get(String volumeId) {
    return driver.call(
        CsiMethods.GET_VOLUME,
        ControllerGetVolumeRequest.newBuilder().setVolumeId(volumeId).build());
  }

  /** Requests one page of ListVolumes. */
  RpcResult<ListVolumesResponse> list(PageLimit limit, String startingToken) {
    var request = ListVolumesRequest.newBuilder().setStartingToken(startingToken);
    return pageSize.requestPage(
        limit,
        maxEntries ->
            driver.call(CsiMethods.LIST_VOLUMES, request.setMaxEntries(maxEntries).build()));
  }

  /**
   * Reads the pages of ListVolumes. If a token repeats, the last page has a next token. If there
   * are too many pages, the rule is inconclusive.
   */
  List<ListVolumesResponse> readPages(PageLimit limit) throws RuleEndedException {
    var pages = Paging.readPages(token -> list(limit, token), ListVolumesResponse::getNextToken);
    if (pages.size() == Paging.MAX_PAGES) {
      throw inconclusive("stopped listing after " + pages.size() + " pages");
    }
    return pages;
  }

  static Optional<ListVolumesResponse.Entry> findEntry(
      List<ListVolumesResponse> pages, String volumeId) {
    return pages.stream()
        .flatMap(page -> page.getEntriesList().stream())
        .filter(entry -> entry.getVolume().getVolumeId().equals(volumeId))
        .findFirst();
  }

  /** Calls NodeGetVolumeStats with the path at which the volume is published. */
  RpcResult<NodeGetVolumeStatsResponse> getStats(String volumeId) {
    return getStats(volumeId, volumes.pathsOf(volumeId).publish());
  }

  RpcResult<NodeGetVolumeStatsResponse> getStats(String volumeId, String volumePath) {
    return driver.call(
        NodeGrpc.getNodeGetVolumeStatsMethod(),
        NodeGetVolumeStatsRequest.newBuilder()
            .setVolumeId(volumeId)
            .setVolumePath(volumePath)
            .setStagingTargetPath(volumes.pathsOf(volumeId).staging())
            .build());
  }
}
