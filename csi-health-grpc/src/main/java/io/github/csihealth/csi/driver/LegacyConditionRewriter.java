package io.github.csihealth.csi.driver;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.collect.Lists;
import com.google.protobuf.UnknownFieldSet;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.csi.internal.mapping.EntryFields;
import io.github.csihealth.csi.internal.mapping.LegacyCondition;
import io.github.csihealth.csi.internal.mapping.Markers;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Adds a {@code VolumeCondition} to the driver's own responses about volumes. That is the form of
 * health that callers from before CSI v1.13 know.
 */
final class LegacyConditionRewriter {

  private static final MethodDescriptor<ListVolumesRequest, ListVolumesResponse> LIST_VOLUMES =
      ControllerGrpc.getListVolumesMethod();
  private static final MethodDescriptor<?, ControllerGetVolumeResponse> GET_VOLUME =
      ControllerGrpc.getControllerGetVolumeMethod();
  private static final MethodDescriptor<?, ControllerGetCapabilitiesResponse> GET_CAPABILITIES =
      ControllerGrpc.getControllerGetCapabilitiesMethod();

  /** The capability VOLUME_CONDITION. Since CSI v1.13, its number is reserved and has no name. */
  private static final ControllerServiceCapability VOLUME_CONDITION =
      HealthMethod.toCapabilityMessage(/* number= */ 11);

  private static final String TRUNCATION_WARNING =
      "the message of the VolumeCondition, which joins all reasons and messages, was truncated to CSI's limit of "
          + EntryFields.MAX_STRING_BYTES
          + " bytes";

  private final LegacySources sources;

  LegacyConditionRewriter(LegacySources sources) {
    this.sources = sources;
  }

  /**
   * Returns the driver's Controller service with conditions in its responses, and with the
   * capability for them.
   */
  ServerServiceDefinition wrapService(ServerServiceDefinition driver) {
    checkArgument(
        driver.getMethod(LIST_VOLUMES.getFullMethodName()) != null
            || driver.getMethod(GET_VOLUME.getFullMethodName()) != null,
        "volumeConditions() needs a driver that has ListVolumes or ControllerGetVolume");
    var service = ServerServiceDefinition.builder(driver.getServiceDescriptor());
    for (ServerMethodDefinition<?, ?> method : driver.getMethods()) {
      service.addMethod(wrapMethod(method));
    }
    return service.build();
  }

  private ServerMethodDefinition<?, ?> wrapMethod(ServerMethodDefinition<?, ?> method) {
    String name = method.getMethodDescriptor().getFullMethodName();
    if (name.equals(LIST_VOLUMES.getFullMethodName())) {
      return ResponseRewriter.rewrite(method, LIST_VOLUMES, this::addToListResponse);
    }
    if (name.equals(GET_VOLUME.getFullMethodName())) {
      return ResponseRewriter.rewrite(
          method, GET_VOLUME, (request, response) -> addToVolumeResponse(response));
    }
    if (name.equals(GET_CAPABILITIES.getFullMethodName())) {
      return ResponseRewriter.rewrite(
          method,
          GET_CAPABILITIES,
          (request, response) -> CompletableFuture.completedFuture(addCapability(response)));
    }
    return method;
  }

  /**
   * Adds VOLUME_CONDITION if the driver advertises an RPC whose responses carry conditions. The
   * check in {@link #wrapService} does not ensure that, because a generated service has the methods
   * of both RPCs even if the driver implements neither.
   */
  private static ControllerGetCapabilitiesResponse addCapability(
      ControllerGetCapabilitiesResponse response) {
    List<ControllerServiceCapability> advertised = response.getCapabilitiesList();
    boolean canListOrGetVolumes =
        advertised.contains(HealthMethod.toCapabilityMessage(RPC.Type.LIST_VOLUMES_VALUE))
            || advertised.contains(HealthMethod.toCapabilityMessage(RPC.Type.GET_VOLUME_VALUE));
    if (canListOrGetVolumes && !advertised.contains(VOLUME_CONDITION)) {
      return response.toBuilder().addCapabilities(VOLUME_CONDITION).build();
    }
    return response;
  }

  private CompletableFuture<ListVolumesResponse> addToListResponse(
      ListVolumesRequest request, ListVolumesResponse response) {
    var healthById = sources.startLookupForPage(request.getStartingToken());
    List<CompletableFuture<ListVolumesResponse.Entry>> entries =
        response.getEntriesList().stream().map(entry -> addToEntry(entry, healthById)).toList();
    return CompletableFuture.allOf(entries.toArray(CompletableFuture[]::new))
        .thenApply(allDone ->
            response.toBuilder()
                .clearEntries()
                .addAllEntries(Lists.transform(entries, CompletableFuture::join))
                .build());
  }

  private CompletableFuture<ListVolumesResponse.Entry> addToEntry(
      ListVolumesResponse.Entry entry,
      Function<String, CompletableFuture<VolumeHealth>> healthById) {
    var builder = entry.toBuilder();
    String volumeId = entry.getVolume().getVolumeId();
    return conditionAsUnknownFields(volumeId, healthById.apply(volumeId))
        .thenAccept(builder.getStatusBuilder()::mergeUnknownFields)
        .thenApply(merged -> builder.build());
  }

  private CompletableFuture<ControllerGetVolumeResponse> addToVolumeResponse(
      ControllerGetVolumeResponse response) {
    var builder = response.toBuilder();
    String volumeId = response.getVolume().getVolumeId();
    return conditionAsUnknownFields(volumeId, sources.fetchVolume(volumeId))
        .thenAccept(builder.getStatusBuilder()::mergeUnknownFields)
        .thenApply(merged -> builder.build());
  }

  /**
   * Converts the outcome of a health check to a {@code VolumeCondition}. The current CSI classes no
   * longer have that field, so the result has the form of protobuf's unknown fields.
   */
  private CompletableFuture<UnknownFieldSet> conditionAsUnknownFields(
      String volumeId, CompletableFuture<VolumeHealth> check) {
    return check
        .exceptionally(LegacyConditionRewriter::healthOfFailedCheck)
        .thenApply(health -> convertAndLogTruncation(volumeId, health));
  }

  private UnknownFieldSet convertAndLogTruncation(String volumeId, VolumeHealth health) {
    if (EntryFields.fits(LegacyCondition.fullMessage(health))) {
      sources.truncationLog().clear(volumeId);
    } else {
      sources
          .truncationLog()
          .report(volumeId, /* key= */ TRUNCATION_WARNING, /* text= */ TRUNCATION_WARNING);
    }
    return HealthMapping.toVolumeCondition(health);
  }

  /**
   * Returns health that makes the condition abnormal. Omitting the condition is not safe, because
   * the external-health-monitor sidecar reads that as normal. Nor is omitting the volume's list
   * entry, which the external-attacher reads as detached. The message omits the error's
   * description, to keep it out of Events.
   */
  private static VolumeHealth healthOfFailedCheck(Throwable error) {
    String message = "the health check failed with " + Causes.statusOf(error).getCode();
    return VolumeHealth.newBuilder()
        .addHealthStatuses(Markers.CHECK_FAILED.toBuilder().setMessage(message))
        .build();
  }
}
