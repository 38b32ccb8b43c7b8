package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;
import static io.github.csihealth.testkit.conformance.RuleEndedException.skipped;

import com.google.protobuf.Message;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.grpc.Status;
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
    return Rule.of(
        method + " " + name,
        "CSI v1.12 " + source,
        trial -> {
          if (!isOffered(trial)) {
            throw skipped("the driver does not offer " + method + " with VOLUME_CONDITION");
          }
          check.run(trial);
        });
  }

  /** Returns whether the driver offers this RPC, and volume conditions in its service. */
  boolean isOffered(Trial trial) throws RuleEndedException {
    if (this == NODE) {
      // VOLUME_CONDITION alone obliges the node to implement the RPC, even without
      // GET_VOLUME_STATS.
      return trial.capabilities().ofNode().stream()
          .anyMatch(rpc -> rpc.getTypeValue() == NODE_CONDITION);
    }
    var offered = trial.capabilities().ofController().stream().map(RPC::getTypeValue).toList();
    int rpcCapability = this == GET ? RPC.Type.GET_VOLUME_VALUE : RPC.Type.LIST_VOLUMES_VALUE;
    return offered.contains(CONTROLLER_CONDITION) && offered.contains(rpcCapability);
  }

  /** Returns whether the driver offers volume conditions in any RPC. */
  static boolean isAnyOffered(Trial trial) throws RuleEndedException {
    return GET.isOffered(trial) || LIST.isOffered(trial) || NODE.isOffered(trial);
  }

  /** Takes a healthy volume that this RPC can report on, and returns its ID. */
  String takeVolume(Trial trial) throws Exception {
    String volumeId = trial.volumes().takeFor(successor);
    requireUsableIfUserSupplied(trial, volumeId);
    return volumeId;
  }

  /** Ends the rule if the user supplied the volume, and this RPC cannot report on it. */
  void requireUsableIfUserSupplied(Trial trial, String volumeId) throws RuleEndedException {
    if (!trial.volumes().isUserSupplied(volumeId)) {
      return;
    }
    if (this == NODE && trial.volumes().pathsOf(volumeId).publish().isEmpty()) {
      throw inconclusive(
          "needs the path at which "
              + volumeId
              + " is published: use volumePaths() to give it (--volume-path)");
    }
    if (this != LIST && send(trial, volumeId).codeOrInconclusive() == Status.Code.NOT_FOUND) {
      throw userVolumeNotFound(volumeId);
    }
  }

  /**
   * Returns an inconclusive verdict and not a failure, because the user may have misspelled the ID.
   */
  RuleEndedException userVolumeNotFound(String volumeId) {
    return inconclusive(
        "%s does not find volume %s: check volumes() (--volume-id)%s"
            .formatted(method, volumeId, this == NODE ? " and volumePaths() (--volume-path)" : ""));
  }

  /** Injects a fault into a volume, for this RPC to report. */
  TrialFaults.Fault degrade(Trial trial, String volumeId) throws RuleEndedException {
    return trial.faults().degrade(successor, volumeId);
  }

  /** Calls this RPC once. The list ignores the volume ID, and returns its first page. */
  RpcResult<?> send(Trial trial, String volumeId) {
    return switch (this) {
      case GET -> trial.legacy().get(volumeId);
      case LIST -> trial.legacy().list(PageLimit.UNLIMITED, Paging.FIRST_PAGE);
      case NODE -> trial.legacy().getStats(volumeId);
    };
  }

  /** Calls this RPC, and returns the volume's condition; empty if that is missing or malformed. */
  Optional<LegacyCondition> readCondition(Trial trial, String volumeId) throws RuleEndedException {
    Message parent =
        switch (this) {
          case GET -> trial.legacy().get(volumeId).responseWithoutSecret().getStatus();
          case NODE -> trial.legacy().getStats(volumeId).responseWithoutSecret();
          case LIST ->
              LegacyClient.findEntry(trial.legacy().readPages(PageLimit.UNLIMITED), volumeId)
                  .orElseThrow(() -> inconclusive("volume " + volumeId + " is not listed"))
                  .getStatus();
        };
    return LegacyCondition.readFrom(parent);
  }

  @Override
  public String toString() {
    return method;
  }
}
