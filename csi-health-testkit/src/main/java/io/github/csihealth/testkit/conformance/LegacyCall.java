package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;
import static io.github.csihealth.testkit.conformance.RuleEndedException.notSetUp;
import static io.github.csihealth.testkit.conformance.RuleEndedException.skipped;

import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;

/** The RPCs that carry a {@code VolumeCondition} in CSI v1.12. */
enum LegacyCall {
  GET("ControllerGetVolume", HealthCall.GET),
  LIST("ListVolumes", HealthCall.LIST),
  NODE("NodeGetVolumeStats", HealthCall.NODE);

  // The VOLUME_CONDITION capabilities, whose numbers are reserved since CSI v1.13.
  private static final int CONTROLLER_CONDITION = 11;
  private static final int NODE_CONDITION = 4;

  private final String method;
  private final HealthCall successor;

  LegacyCall(String method, HealthCall successor) {
    this.method = method;
    this.successor = successor;
  }

  /** The RPC that replaces this one in CSI v1.13. */
  HealthCall successor() {
    return successor;
  }

  /** A required rule, which is skipped unless the driver offers conditions in this RPC. */
  Rule rule(String name, String source, Rule.Check check) {
    return Rule.required(
        method + " " + name,
        "CSI v1.12 " + source,
        trial -> {
          if (!isOffered(trial)) {
            throw skipped("the driver does not offer " + method + " with VOLUME_CONDITION");
          }
          check.on(trial);
        });
  }

  boolean isOffered(Trial trial) throws RuleEndedException {
    if (this == NODE) { // This capability requires the RPC even without GET_VOLUME_STATS.
      return trial.nodeCapabilities().stream()
          .anyMatch(rpc -> rpc.getTypeValue() == NODE_CONDITION);
    }
    var offered = trial.controllerCapabilities().stream().map(RPC::getTypeValue).toList();
    return offered.contains(CONTROLLER_CONDITION)
        && offered.contains(this == GET ? RPC.Type.GET_VOLUME_VALUE : RPC.Type.LIST_VOLUMES_VALUE);
  }

  /** A healthy volume that this RPC can report on. */
  String volume(Trial trial) throws Exception {
    String volumeId = trial.volume(successor);
    requireIfGiven(trial, volumeId);
    return volumeId;
  }

  /** Ends the rule if the user supplied the volume, and this RPC cannot report on it. */
  void requireIfGiven(Trial trial, String volumeId) throws RuleEndedException {
    if (trial.isGiven(volumeId)) {
      if (this == NODE && trial.paths(volumeId).getVolumePublishPath().isEmpty()) {
        throw notSetUp("needs the path at which " + volumeId + " is published (--volume-path)");
      }
      if (this != LIST && ask(trial, volumeId).code() == Status.Code.NOT_FOUND) {
        throw notFound(volumeId);
      }
    }
  }

  /** A volume that the user supplied may be misspelled, which is not the driver's fault. */
  RuleEndedException notFound(String volumeId) {
    return inconclusive(
        "%s does not find volume %s: check --volume-id%s"
            .formatted(method, volumeId, this == NODE ? " and --volume-path" : ""));
  }

  TrialFaults.Fault degrade(Trial trial, String volumeId) throws RuleEndedException {
    return trial.faults().degrade(successor, volumeId);
  }

  Answer<?> ask(Trial trial, String volumeId) {
    return switch (this) {
      case GET -> get(trial, volumeId);
      case LIST -> list(trial, 0, "");
      case NODE -> stats(trial, volumeId);
    };
  }

  /** The condition of a volume; empty if the response has no valid one. */
  Optional<LegacyCondition> condition(Trial trial, String volumeId) throws RuleEndedException {
    return LegacyCondition.in(
        switch (this) {
          case GET -> get(trial, volumeId).requireNoSecret().getStatus();
          case NODE -> stats(trial, volumeId).requireNoSecret();
          case LIST ->
              entry(pages(trial, 0), volumeId)
                  .orElseThrow(() -> inconclusive("volume " + volumeId + " is not listed"))
                  .getStatus();
        });
  }

  static Answer<ControllerGetVolumeResponse> get(Trial trial, String volumeId) {
    return trial.ask(
        CsiMethods.GET_VOLUME,
        ControllerGetVolumeRequest.newBuilder().setVolumeId(volumeId).build());
  }

  static Answer<ListVolumesResponse> list(Trial trial, int maxEntries, String token) {
    var request = ListVolumesRequest.newBuilder().setStartingToken(token);
    return trial
        .pageSize()
        .request(
            maxEntries,
            size -> trial.ask(CsiMethods.LIST_VOLUMES, request.setMaxEntries(size).build()));
  }

  static List<ListVolumesResponse> pages(Trial trial, int maxEntries) throws RuleEndedException {
    var pages =
        Paging.all(token -> list(trial, maxEntries, token), ListVolumesResponse::getNextToken);
    if (pages.size() == Paging.MAX_PAGES) {
      throw inconclusive("stopped listing after " + pages.size() + " pages");
    }
    return pages;
  }

  static Optional<ListVolumesResponse.Entry> entry(
      List<ListVolumesResponse> pages, String volumeId) {
    return pages.stream()
        .flatMap(page -> page.getEntriesList().stream())
        .filter(entry -> entry.getVolume().getVolumeId().equals(volumeId))
        .findFirst();
  }

  static Answer<NodeGetVolumeStatsResponse> stats(Trial trial, String volumeId) {
    return stats(trial, volumeId, trial.paths(volumeId).getVolumePublishPath());
  }

  static Answer<NodeGetVolumeStatsResponse> stats(Trial trial, String volumeId, String path) {
    return trial.ask(
        NodeGrpc.getNodeGetVolumeStatsMethod(),
        NodeGetVolumeStatsRequest.newBuilder()
            .setVolumeId(volumeId)
            .setVolumePath(path)
            .setStagingTargetPath(trial.paths(volumeId).getStagingTargetPath())
            .build());
  }

  @Override
  public String toString() {
    return method;
  }
}
