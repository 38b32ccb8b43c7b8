package io.github.csihealth.csi.driver;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.common.base.Ticker;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Lists;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The health of volumes in the form that callers from before CSI v1.13 know: a {@code
 * VolumeCondition} in the driver's own answers about volumes.
 *
 * @param volumes the source for one volume; null if there is none
 * @param listedVolumes the same, on the threads that all ListVolumes calls share
 * @param list the source for all unhealthy volumes; null if there is none
 */
record VolumeConditions(
    boolean areOffered,
    @Nullable SourceCalls<Optional<VolumeFindings>> volumes,
    @Nullable SourceCalls<Optional<VolumeFindings>> listedVolumes,
    @Nullable SharedScan list) {

  private static final MethodDescriptor<ListVolumesRequest, ListVolumesResponse> LIST_VOLUMES =
      ControllerGrpc.getListVolumesMethod();
  private static final MethodDescriptor<?, ControllerGetVolumeResponse> GET_VOLUME =
      ControllerGrpc.getControllerGetVolumeMethod();
  private static final MethodDescriptor<?, ControllerGetCapabilitiesResponse> GET_CAPABILITIES =
      ControllerGrpc.getControllerGetCapabilitiesMethod();

  /** VOLUME_CONDITION, whose number is reserved since CSI v1.13. */
  private static final ControllerServiceCapability CAPABILITY = HealthMethod.capability(11);

  private static final int MAX_LIST_THREADS = 128;

  VolumeConditions offered() {
    return new VolumeConditions(true, volumes, listedVolumes, list);
  }

  VolumeConditions withVolumes(SourceCalls<Optional<VolumeFindings>> source) {
    return new VolumeConditions(areOffered, source, source.limitedTo(MAX_LIST_THREADS), list);
  }

  VolumeConditions withList(SourceCalls<ImmutableMap<String, VolumeHealthReport>> source) {
    return new VolumeConditions(
        areOffered, volumes, listedVolumes, new SharedScan(source, Ticker.systemTicker()));
  }

  ServerServiceDefinition addTo(ServerServiceDefinition driver) {
    checkArgument(
        driver.getMethod(LIST_VOLUMES.getFullMethodName()) != null
            || driver.getMethod(GET_VOLUME.getFullMethodName()) != null,
        "volumeConditions() needs a driver that has ListVolumes or ControllerGetVolume");
    var service = ServerServiceDefinition.builder(driver.getServiceDescriptor());
    for (ServerMethodDefinition<?, ?> own : driver.getMethods()) {
      service.addMethod(withConditions(own));
    }
    return service.build();
  }

  private ServerMethodDefinition<?, ?> withConditions(ServerMethodDefinition<?, ?> own) {
    String name = own.getMethodDescriptor().getFullMethodName();
    if (name.equals(LIST_VOLUMES.getFullMethodName())) {
      return ResponseRewriter.rewrite(own, LIST_VOLUMES, this::addTo);
    } else if (name.equals(GET_VOLUME.getFullMethodName())) {
      return ResponseRewriter.rewrite(own, GET_VOLUME, (request, answer) -> addTo(answer));
    } else if (name.equals(GET_CAPABILITIES.getFullMethodName())) {
      return ResponseRewriter.rewrite(own, GET_CAPABILITIES, (request, answer) -> announce(answer));
    }
    return own;
  }

  /** A driver that offers neither call has no answers for conditions, though it has the methods. */
  private static CompletableFuture<ControllerGetCapabilitiesResponse> announce(
      ControllerGetCapabilitiesResponse answer) {
    List<ControllerServiceCapability> offered = answer.getCapabilitiesList();
    boolean hasAnswers =
        offered.contains(HealthMethod.capability(RPC.Type.LIST_VOLUMES_VALUE))
            || offered.contains(HealthMethod.capability(RPC.Type.GET_VOLUME_VALUE));
    return CompletableFuture.completedFuture(
        hasAnswers && !offered.contains(CAPABILITY)
            ? answer.toBuilder().addCapabilities(CAPABILITY).build()
            : answer);
  }

  private CompletableFuture<ListVolumesResponse> addTo(
      ListVolumesRequest request, ListVolumesResponse answer) {
    Function<String, CompletableFuture<VolumeHealth>> health =
        list == null
            ? volumeId -> get(listedVolumes, volumeId)
            : lookUpIn(list.forPage(request.getStartingToken()));
    var entries =
        answer.getEntriesList().stream()
            .map(
                entry -> {
                  var known = entry.toBuilder();
                  return health
                      .apply(entry.getVolume().getVolumeId())
                      .exceptionally(VolumeConditions::unknown)
                      .thenApply(HealthMapping::toVolumeCondition)
                      .thenAccept(known.getStatusBuilder()::mergeUnknownFields)
                      .thenApply(merged -> known.build());
                })
            .toList();
    return CompletableFuture.allOf(entries.toArray(CompletableFuture[]::new))
        .thenApply(
            all ->
                answer.toBuilder()
                    .clearEntries()
                    .addAllEntries(Lists.transform(entries, CompletableFuture::join))
                    .build());
  }

  private CompletableFuture<ControllerGetVolumeResponse> addTo(ControllerGetVolumeResponse answer) {
    var known = answer.toBuilder();
    return get(volumes, answer.getVolume().getVolumeId())
        .exceptionally(VolumeConditions::unknown)
        .thenApply(HealthMapping::toVolumeCondition)
        .thenAccept(known.getStatusBuilder()::mergeUnknownFields)
        .thenApply(merged -> known.build());
  }

  /**
   * Abnormal, because nothing else is safe: the old sidecar reads a missing condition as normal,
   * and the attacher reads a missing entry as detached. The error's description stays out of
   * Events.
   */
  private static VolumeHealth unknown(Throwable error) {
    var health = VolumeHealth.newBuilder();
    health
        .addHealthStatusesBuilder()
        .setReason("HealthUnknown")
        .setMessage("the health check failed with " + Causes.statusOf(error).getCode());
    return health.build();
  }

  /** The health of one volume. The calls that ask for it here have no secrets. */
  private static CompletableFuture<VolumeHealth> get(
      @Nullable SourceCalls<Optional<VolumeFindings>> source, String volumeId) {
    return requireNonNull(source)
        .get(new HealthRequest(volumeId, "", "", Map.of()))
        .thenApply(found -> HealthResponses.existing(found.map(VolumeFindings::plain)));
  }

  /** The health of volumes by one call of the source for all of them. */
  private static Function<String, CompletableFuture<VolumeHealth>> lookUpIn(
      CompletableFuture<ImmutableMap<String, VolumeHealthReport>> unhealthy) {
    return volumeId ->
        unhealthy.thenApply(
            reports ->
                HealthMapping.toMessage(
                    volumeId, reports.getOrDefault(volumeId, VolumeHealthReport.HEALTHY)));
  }
}
