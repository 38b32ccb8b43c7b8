package io.github.csihealth.csi.internal.poll;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.github.csihealth.csi.internal.mapping.LegacyCondition;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerGrpc.ControllerBlockingStub;
import io.github.csihealth.csi.v1.ControllerGrpc.ControllerFutureStub;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.Channel;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The two generations of a controller plugin's health RPCs. The older one is adapted to the
 * messages of the newer one, so that callers handle both alike.
 */
enum HealthRpcs {

  /** The health RPCs of CSI v1.13 and later. */
  VOLUME_HEALTH(
      "ControllerListVolumeHealth",
      RPC.Type.LIST_VOLUME_HEALTH,
      "ControllerGetVolumeHealth",
      RPC.Type.GET_VOLUME_HEALTH,
      false,
      true) {

    @Override
    ControllerListVolumeHealthResponse list(
        ControllerBlockingStub controller,
        ControllerListVolumeHealthRequest request,
        Consumer<String> withoutHealth) {
      return controller.controllerListVolumeHealth(request);
    }

    @Override
    ListenableFuture<Optional<VolumeHealth>> get(
        ControllerFutureStub controller, ControllerGetVolumeHealthRequest request) {
      return Futures.transform(
          controller.controllerGetVolumeHealth(request),
          answer ->
              answer.hasVolumeHealth() ? Optional.of(answer.getVolumeHealth()) : Optional.empty(),
          MoreExecutors.directExecutor());
    }
  },

  /** The RPCs that returned a {@code VolumeCondition}, the first alpha, before CSI v1.13. */
  VOLUME_CONDITION(
      "ListVolumes",
      RPC.Type.LIST_VOLUMES,
      "ControllerGetVolume",
      RPC.Type.GET_VOLUME,
      true,
      false) {

    @Override
    ControllerListVolumeHealthResponse list(
        ControllerBlockingStub controller,
        ControllerListVolumeHealthRequest request,
        Consumer<String> withoutHealth) {
      // The Kubernetes CSI sidecars let the driver choose the page size, and some drivers fail if a
      // large one is requested.
      int maxEntries =
          request.getMaxEntries() == ListCalls.MAX_PAGE_SIZE ? 0 : request.getMaxEntries();
      var answer =
          controller.listVolumes(
              ListVolumesRequest.newBuilder()
                  .setMaxEntries(maxEntries)
                  .setStartingToken(request.getStartingToken())
                  .build());
      var page =
          ControllerListVolumeHealthResponse.newBuilder().setNextToken(answer.getNextToken());
      for (var entry : answer.getEntriesList()) {
        LegacyCondition.read(entry.getVolume().getVolumeId(), entry.getStatus())
            .ifPresentOrElse(
                page::addEntries, () -> withoutHealth.accept(entry.getVolume().getVolumeId()));
      }
      return page.build();
    }

    @Override
    ListenableFuture<Optional<VolumeHealth>> get(
        ControllerFutureStub controller, ControllerGetVolumeHealthRequest request) {
      String volume = request.getVolumeId();
      return Futures.transform(
          controller.controllerGetVolume(
              ControllerGetVolumeRequest.newBuilder().setVolumeId(volume).build()),
          // Some drivers return only part of the ID, or no volume if it is lost.
          answer -> LegacyCondition.read(volume, answer.getStatus()),
          MoreExecutors.directExecutor());
    }
  };

  /** The capability VOLUME_CONDITION, whose number is reserved since CSI v1.13. */
  private static final int HAS_VOLUME_CONDITION = 11;

  final String listName;
  final int listCapability;
  final String getName;
  final int getCapability;

  /**
   * Whether lists include healthy volumes too, so that an omitted volume cannot be assumed healthy.
   */
  final boolean listsAll;

  /** Whether the requests have a field for secrets. */
  final boolean hasSecrets;

  HealthRpcs(
      String listName,
      RPC.Type list,
      String getName,
      RPC.Type get,
      boolean listsAll,
      boolean hasSecrets) {
    this.listName = listName;
    this.listCapability = list.getNumber();
    this.getName = getName;
    this.getCapability = get.getNumber();
    this.listsAll = listsAll;
    this.hasSecrets = hasSecrets;
  }

  /** Chooses the RPCs for a driver: the newer ones, unless it offers only the older ones. */
  static HealthRpcs of(Set<Integer> capabilities) {
    return capabilities.contains(HAS_VOLUME_CONDITION)
            && !capabilities.contains(VOLUME_HEALTH.listCapability)
            && !capabilities.contains(VOLUME_HEALTH.getCapability)
        ? VOLUME_CONDITION
        : VOLUME_HEALTH;
  }

  GetCalls.Rpc<String> getRpc(Channel channel, Options options) {
    var controller = ControllerGrpc.newFutureStub(channel);
    return new GetCalls.Rpc<>(
        getName,
        volume -> volume,
        hasSecrets ? options.secrets() : volume -> Map.of(),
        (volume, secrets, deadline) ->
            get(
                controller.withDeadline(deadline),
                ControllerGetVolumeHealthRequest.newBuilder()
                    .setVolumeId(volume)
                    .putAllSecrets(secrets)
                    .build()));
  }

  /** Fetches a page. The ids of entries without a condition go to {@code withoutHealth}. */
  abstract ControllerListVolumeHealthResponse list(
      ControllerBlockingStub controller,
      ControllerListVolumeHealthRequest request,
      Consumer<String> withoutHealth);

  abstract ListenableFuture<Optional<VolumeHealth>> get(
      ControllerFutureStub controller, ControllerGetVolumeHealthRequest request);
}
