package io.github.csihealth.csi.driver;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.common.base.Ticker;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Lists;
import com.google.protobuf.UnknownFieldSet;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.csi.internal.mapping.EntryFields;
import io.github.csihealth.csi.internal.mapping.LegacyCondition;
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
 * @param log logs the messages that are truncated
 */
record VolumeConditions(
    boolean areOffered,
    @Nullable SourceCalls<Optional<VolumeFindings>> volumes,
    @Nullable SourceCalls<Optional<VolumeFindings>> listedVolumes,
    @Nullable SharedScan list,
    ProblemLog log) {

  private static final MethodDescriptor<ListVolumesRequest, ListVolumesResponse> LIST_VOLUMES =
      ControllerGrpc.getListVolumesMethod();
  private static final MethodDescriptor<?, ControllerGetVolumeResponse> GET_VOLUME =
      ControllerGrpc.getControllerGetVolumeMethod();
  private static final MethodDescriptor<?, ControllerGetCapabilitiesResponse> GET_CAPABILITIES =
      ControllerGrpc.getControllerGetCapabilitiesMethod();

  /** VOLUME_CONDITION, whose number is reserved since CSI v1.13. */
  private static final ControllerServiceCapability CAPABILITY = HealthMethod.capability(11);

  private static final int MAX_LIST_THREADS = 128;

  private static final String TRUNCATED =
      "the message of the VolumeCondition, which joins all reasons and messages, was truncated to CSI's limit of "
          + EntryFields.MAX_STRING_BYTES
          + " bytes";

  static VolumeConditions notOffered() {
    return new VolumeConditions(false, null, null, null, new ProblemLog("volumeConditions"));
  }

  VolumeConditions offered() {
    return new VolumeConditions(true, volumes, listedVolumes, list, log);
  }

  VolumeConditions withVolumes(SourceCalls<Optional<VolumeFindings>> source) {
    return new VolumeConditions(areOffered, source, source.limitedTo(MAX_LIST_THREADS), list, log);
  }

  VolumeConditions withList(SourceCalls<ImmutableMap<String, VolumeHealthReport>> source) {
    return new VolumeConditions(
        areOffered, volumes, listedVolumes, new SharedScan(source, Ticker.systemTicker()), log);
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
                  String volumeId = entry.getVolume().getVolumeId();
                  return health
                      .apply(volumeId)
                      .exceptionally(VolumeConditions::unknown)
                      .thenApply(found -> toCondition(volumeId, found))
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
    String volumeId = answer.getVolume().getVolumeId();
    return get(volumes, volumeId)
        .exceptionally(VolumeConditions::unknown)
        .thenApply(found -> toCondition(volumeId, found))
        .thenAccept(known.getStatusBuilder()::mergeUnknownFields)
        .thenApply(merged -> known.build());
  }

  /** Converts health to a {@code VolumeCondition}, and logs if that truncates its message. */
  private UnknownFieldSet toCondition(String volumeId, VolumeHealth health) {
    if (EntryFields.fits(LegacyCondition.fullMessage(health))) {
      log.remove(volumeId);
    } else {
      log.add(volumeId, TRUNCATED, TRUNCATED);
    }
    return HealthMapping.toVolumeCondition(health);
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
