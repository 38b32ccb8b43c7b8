package io.github.csihealth.testkit.driver;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsRequest;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The RPCs that return health. Those that can carry secrets send {@link #PASSWORD}. */
enum HealthRpc {
  GET,
  LIST,
  NODE,
  NODE_AT_OTHER_PATH,
  STORAGE,
  LEGACY_GET,
  LEGACY_LIST,
  LEGACY_STATS;

  static final String PASSWORD = "hunter2hunter2";
  private static final Map<String, String> SECRETS = Map.of("password", PASSWORD);

  Object call(Channel driver, String id) {
    var controller = ControllerGrpc.newBlockingStub(driver);
    var node = NodeGrpc.newBlockingStub(driver);
    return switch (this) {
      case GET ->
          controller.controllerGetVolumeHealth(
              ControllerGetVolumeHealthRequest.newBuilder()
                  .setVolumeId(id)
                  .putAllSecrets(SECRETS)
                  .build());
      case LIST -> listAllPages(driver);
      case NODE -> node.nodeGetVolumeHealth(nodeRequest(id, "/mnt"));
      case NODE_AT_OTHER_PATH -> node.nodeGetVolumeHealth(nodeRequest(id, "/other"));
      case STORAGE ->
          node.nodeGetStorageHealth(
              NodeGetStorageHealthRequest.newBuilder().putAllSecrets(SECRETS).build());
      case LEGACY_GET ->
          controller.controllerGetVolume(
              ControllerGetVolumeRequest.newBuilder().setVolumeId(id).build());
      case LEGACY_LIST -> controller.listVolumes(ListVolumesRequest.getDefaultInstance());
      case LEGACY_STATS ->
          node.nodeGetVolumeStats(
              NodeGetVolumeStatsRequest.newBuilder().setVolumeId(id).setVolumePath("/mnt").build());
    };
  }

  static NodeGetVolumeHealthRequest nodeRequest(String id, String path) {
    return NodeGetVolumeHealthRequest.newBuilder()
        .setVolumeId(id)
        .setVolumePublishPath(path)
        .build();
  }

  static List<VolumeHealth> listAllPages(Channel driver) {
    var entries = new ArrayList<VolumeHealth>();
    var request = ControllerListVolumeHealthRequest.newBuilder().putAllSecrets(SECRETS);
    do {
      var page = ControllerGrpc.newBlockingStub(driver).controllerListVolumeHealth(request.build());
      entries.addAll(page.getEntriesList());
      request.setStartingToken(page.getNextToken());
    } while (!request.getStartingToken().isEmpty());
    return entries;
  }
}
