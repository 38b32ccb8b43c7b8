package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.testkit.driver.CsiMethods;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Calls the health RPCs of CSI v1.13, with the secrets and paths that their requests need. */
final class HealthClient {
  private final DriverClient driver;
  private final PageSize pageSize;
  private final VolumeProvisioner provisioner;

  HealthClient(DriverClient driver, PageSize pageSize, VolumeProvisioner provisioner) {
    this.driver = driver;
    this.pageSize = pageSize;
    this.provisioner = provisioner;
  }

  /** Calls any health RPC once. The list and the storage RPC ignore the volume ID. */
  RpcResult<?> call(HealthCall call, String volumeId) {
    return switch (call) {
      case GET, NODE -> get(call, volumeId);
      case LIST -> list(PageLimit.UNLIMITED, Paging.FIRST_PAGE);
      case STORAGE -> getStorage();
    };
  }

  /**
   * Requests the health of one volume. It is empty if the response has no {@code volume_health}.
   *
   * @param call {@link HealthCall#GET} or {@link HealthCall#NODE}
   */
  RpcResult<Optional<VolumeHealth>> get(HealthCall call, String volumeId) {
    if (call == HealthCall.NODE) {
      return getFromNode(volumeId, provisioner.pathsOf(volumeId));
    }
    var request =
        ControllerGetVolumeHealthRequest.newBuilder()
            .setVolumeId(volumeId)
            .putAllSecrets(driver.secrets())
            .build();
    return driver
        .call(CsiMethods.GET_VOLUME_HEALTH, request)
        .map(response -> ifSet(response.hasVolumeHealth(), response.getVolumeHealth()));
  }

  /** Calls NodeGetVolumeHealth. The health is empty if the response has none. */
  RpcResult<Optional<VolumeHealth>> getFromNode(String volumeId, NodePaths paths) {
    var request =
        NodeGetVolumeHealthRequest.newBuilder()
            .setVolumeId(volumeId)
            .setVolumePublishPath(paths.publish())
            .setStagingTargetPath(paths.staging())
            .build();
    return driver
        .call(CsiMethods.NODE_GET_VOLUME_HEALTH, request)
        .map(response -> ifSet(response.hasVolumeHealth(), response.getVolumeHealth()));
  }

  private static Optional<VolumeHealth> ifSet(boolean isSet, VolumeHealth health) {
    return isSet ? Optional.of(health) : Optional.empty();
  }

  RpcResult<NodeGetStorageHealthResponse> getStorage() {
    return driver.call(
        CsiMethods.NODE_GET_STORAGE_HEALTH,
        NodeGetStorageHealthRequest.newBuilder().putAllSecrets(driver.secrets()).build());
  }

  /** Requests one page of ControllerListVolumeHealth. */
  RpcResult<ControllerListVolumeHealthResponse> list(PageLimit limit, String startingToken) {
    return pageSize.requestPage(limit, maxEntries -> sendList(maxEntries, startingToken));
  }

  private RpcResult<ControllerListVolumeHealthResponse> sendList(
      int maxEntries, String startingToken) {
    return driver.call(
        CsiMethods.LIST_VOLUME_HEALTH,
        ControllerListVolumeHealthRequest.newBuilder()
            .setMaxEntries(maxEntries)
            .setStartingToken(startingToken)
            .putAllSecrets(driver.secrets())
            .build());
  }

  /** Reads the pages of a list. If the list does not end, the last page has a next token. */
  List<ControllerListVolumeHealthResponse> readPages(PageLimit limit) throws RuleEndedException {
    return Paging.readPages(token -> list(limit, token), page -> page.getNextToken());
  }

  /**
   * Reads the list without a limit and in small pages, and returns the volume's entries in both.
   */
  List<VolumeHealth> readListEntries(String volumeId) throws RuleEndedException {
    var entries = new ArrayList<VolumeHealth>();
    for (PageLimit limit : PageLimit.UNLIMITED_AND_SMALLEST) {
      for (var page : readPages(limit)) {
        page.getEntriesList().stream()
            .filter(entry -> entry.getVolumeId().equals(volumeId))
            .forEach(entries::add);
      }
    }
    return entries;
  }

  /**
   * Returns what an RPC reports about a volume or the storage backends. The list gives one report
   * for each of the {@linkplain #readListEntries volume's entries}, and other RPCs exactly one.
   */
  List<Report> readReports(HealthCall call, String volumeId) throws RuleEndedException {
    return switch (call) {
      case LIST -> readListEntries(volumeId).stream().map(health -> Report.of(health)).toList();
      case STORAGE -> List.of(Report.of(getStorage().responseWithoutSecret()));
      case GET, NODE -> {
        Optional<VolumeHealth> health = get(call, volumeId).responseWithoutSecret();
        if (health.isEmpty()) {
          throw inconclusive(call + " sets no volume_health");
        }
        yield List.of(Report.of(health.get()));
      }
    };
  }
}
