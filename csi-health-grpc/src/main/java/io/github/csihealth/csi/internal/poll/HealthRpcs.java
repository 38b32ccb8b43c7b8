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
      RPC.Type.GET_VOLUME_HEALTH) {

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
          response ->
              response.hasVolumeHealth()
                  ? Optional.of(response.getVolumeHealth())
                  : Optional.empty(),
          MoreExecutors.directExecutor());
    }
  },

  /** The RPCs that returned a {@code VolumeCondition}, the first alpha, before CSI v1.13. */
  VOLUME_CONDITION(
      "ListVolumes", RPC.Type.LIST_VOLUMES, "ControllerGetVolume", RPC.Type.GET_VOLUME) {

    @Override
    ControllerListVolumeHealthResponse list(
        ControllerBlockingStub controller,
        ControllerListVolumeHealthRequest request,
        Consumer<String> withoutHealth) {
      // Let the driver choose the page size, as the Kubernetes CSI sidecars do, because some
      // drivers fail if a large one is requested. Send a size only after a page was too large.
      boolean isPageSizeReduced = request.getMaxEntries() != ListCalls.MAX_PAGE_SIZE;
      int maxEntries = isPageSizeReduced ? request.getMaxEntries() : DRIVER_CHOOSES_PAGE_SIZE;
      var response =
          controller.listVolumes(
              ListVolumesRequest.newBuilder()
                  .setMaxEntries(maxEntries)
                  .setStartingToken(request.getStartingToken())
                  .build());
      var page =
          ControllerListVolumeHealthResponse.newBuilder().setNextToken(response.getNextToken());
      for (var entry : response.getEntriesList()) {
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
          // Use the requested ID: some drivers return only part of it, or none for a lost volume.
          response -> LegacyCondition.read(volume, response.getStatus()),
          MoreExecutors.directExecutor());
    }
  };

  /** The controller capability VOLUME_CONDITION, whose number is reserved since CSI v1.13. */
  private static final int VOLUME_CONDITION_CAPABILITY = 11;

  /** The value of {@code max_entries} that sets no limit. */
  private static final int DRIVER_CHOOSES_PAGE_SIZE = 0;

  private final String listName;
  private final int listCapability;
  private final String getName;
  private final int getCapability;

  HealthRpcs(String listName, RPC.Type listCapability, String getName, RPC.Type getCapability) {
    this.listName = listName;
    this.listCapability = listCapability.getNumber();
    this.getName = getName;
    this.getCapability = getCapability.getNumber();
  }

  /** Chooses the RPCs for a driver: the newer ones, unless it offers only the older ones. */
  static HealthRpcs of(Set<Integer> capabilities) {
    if (VOLUME_HEALTH.canList(capabilities) || VOLUME_HEALTH.canGet(capabilities)) {
      return VOLUME_HEALTH;
    }
    return capabilities.contains(VOLUME_CONDITION_CAPABILITY) ? VOLUME_CONDITION : VOLUME_HEALTH;
  }

  /** Returns whether a driver with these capabilities offers this generation's list RPC. */
  boolean canList(Set<Integer> capabilities) {
    return capabilities.contains(listCapability);
  }

  /** Returns whether a driver with these capabilities offers this generation's per-volume RPC. */
  boolean canGet(Set<Integer> capabilities) {
    return capabilities.contains(getCapability);
  }

  /** Returns whether the requests have a field for secrets. */
  boolean acceptsSecrets() {
    return this == VOLUME_HEALTH;
  }

  String listName() {
    return listName;
  }

  /** Returns the per-volume RPC on this channel. */
  VolumeRpc<String> volumeRpc(Channel channel, Options options) {
    var controller = ControllerGrpc.newFutureStub(channel);
    return new VolumeRpc<>(
        getName,
        /* volumeId= */ volume -> volume,
        acceptsSecrets() ? options.secrets() : volume -> Map.of(),
        (volume, secrets, deadline) ->
            get(
                controller.withDeadline(deadline),
                ControllerGetVolumeHealthRequest.newBuilder()
                    .setVolumeId(volume)
                    .putAllSecrets(secrets)
                    .build()));
  }

  /** Fetches a page. The IDs of entries without a condition go to {@code withoutHealth}. */
  abstract ControllerListVolumeHealthResponse list(
      ControllerBlockingStub controller,
      ControllerListVolumeHealthRequest request,
      Consumer<String> withoutHealth);

  /** Starts the call for one volume. Its result is empty if the response has no health. */
  abstract ListenableFuture<Optional<VolumeHealth>> get(
      ControllerFutureStub controller, ControllerGetVolumeHealthRequest request);
}
