package io.github.csihealth.testkit.arbitraries;

import com.google.common.primitives.Ints;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.VolumeCapability;
import io.github.csihealth.csi.v1.VolumeCapability.AccessMode.Mode;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;

/**
 * Generates CSI messages. Unlike {@link HealthMapping}, it neither sorts nor repairs conditions.
 */
final class ResponseArbitraries {

  /** An enum number that CSI does not define for a status. */
  private static final int UNRECOGNIZED_STATUS = 99;

  /** The longest volume ID that CSI allows. */
  private static final String LONGEST_VOLUME_ID = "v".repeat(128);

  /**
   * The forms of a CSI volume capability that Kubernetes maps to the same modes. Except in the
   * canonical form, ReadWriteMany is MULTI_NODE_SINGLE_WRITER.
   */
  private enum CapabilityForm {
    /** The form that {@link HealthMapping} sends. */
    CANONICAL,
    /** ReadWriteOnce is SINGLE_NODE_READER_ONLY, and a mount has options. */
    READER_WITH_MOUNT_OPTIONS,
    /** ReadWriteOnce is SINGLE_NODE_MULTI_WRITER. */
    MULTI_WRITER
  }

  private ResponseArbitraries() {}

  static Arbitrary<VolumeHealth> volumes(Arbitrary<List<VolumeHealthCondition>> lists) {
    return Combinators.combine(
            Arbitraries.of("vol-0", "vol-1", "pool-1/vol-2", LONGEST_VOLUME_ID), lists)
        .as((id, list) ->
            VolumeHealth.newBuilder()
                .setVolumeId(id)
                .addAllHealthStatuses(list.stream().map(ResponseArbitraries::entry).toList())
                .build())
        .withoutEdgeCases();
  }

  static Arbitrary<VolumeHealth> validVolumes() {
    return volumes(ConditionArbitraries.volume(ApiRules.CSI).lists());
  }

  static Arbitrary<VolumeHealth> invalidVolumes() {
    return Arbitraries.frequencyOf(
        Tuple.of(1, validVolumes().map(health -> health.toBuilder().clearVolumeId().build())),
        Tuple.of(7, volumes(invalidLists(ConditionArbitraries::volume))));
  }

  /**
   * Generates invalid lists. An oversized text exceeds either the limit of CSI, or that of
   * Kubernetes too.
   */
  static <C extends HealthCondition<C>> Arbitrary<List<C>> invalidLists(
      Function<ApiRules, ConditionArbitraries<C>> conditions) {
    return Arbitraries.oneOf(
        List.of(
            conditions.apply(ApiRules.CSI).invalidLists(),
            conditions.apply(ApiRules.KUBERNETES).invalidLists()));
  }

  static <R> Arbitrary<R> orEmpty(Arbitrary<R> responses, R empty) {
    return Arbitraries.frequencyOf(Tuple.of(1, Arbitraries.just(empty)), Tuple.of(6, responses));
  }

  static Arbitrary<ControllerListVolumeHealthResponse> pages(Arbitrary<VolumeHealth> volumes) {
    return Combinators.combine(volumes.list().ofMaxSize(4), Arbitraries.of("", "page-2"))
        .as(ResponseArbitraries::page)
        .withoutEdgeCases();
  }

  /** Builds a page with the first entry of each volume ID. */
  private static ControllerListVolumeHealthResponse page(List<VolumeHealth> volumes, String token) {
    var byId = new LinkedHashMap<String, VolumeHealth>();
    volumes.forEach(volume -> byId.putIfAbsent(volume.getVolumeId(), volume));
    return ControllerListVolumeHealthResponse.newBuilder()
        .addAllEntries(byId.values())
        .setNextToken(token)
        .build();
  }

  static Arbitrary<ControllerListVolumeHealthResponse> invalidPages() {
    return Combinators.combine(pages(validVolumes()), invalidVolumes())
        .as((page, invalid) -> {
          // Put the invalid entry first, so that it is kept if another entry has the same ID.
          List<VolumeHealth> entries =
              Stream.concat(Stream.of(invalid), page.getEntriesList().stream()).toList();
          return page(entries, page.getNextToken());
        });
  }

  static Arbitrary<NodeGetStorageHealthResponse> storage(
      Arbitrary<List<StorageHealthCondition>> lists) {
    return Combinators.combine(lists, Arbitraries.of(CapabilityForm.values()))
        .as((conditions, form) ->
            NodeGetStorageHealthResponse.newBuilder()
                .addAllBackendHealth(
                    conditions.stream()
                        .flatMap(ResponseArbitraries::backends)
                        .map(backend -> withEquivalentCapability(backend, form))
                        .toList())
                .build());
  }

  /** Rewrites the entry's canonical capability in the given form. */
  private static StorageBackendHealth withEquivalentCapability(
      StorageBackendHealth backend, CapabilityForm form) {
    if (!backend.hasVolumeCapability() || form == CapabilityForm.CANONICAL) {
      return backend;
    }
    VolumeCapability.Builder capability = backend.getVolumeCapability().toBuilder();
    Mode mode = capability.getAccessMode().getMode();
    if (mode == Mode.SINGLE_NODE_WRITER) {
      mode =
          form == CapabilityForm.MULTI_WRITER
              ? Mode.SINGLE_NODE_MULTI_WRITER
              : Mode.SINGLE_NODE_READER_ONLY;
    } else if (mode == Mode.MULTI_NODE_MULTI_WRITER) {
      mode = Mode.MULTI_NODE_SINGLE_WRITER; // Both mean ReadWriteMany.
    }
    capability.getAccessModeBuilder().setMode(mode);
    if (capability.hasMount() && form == CapabilityForm.READER_WITH_MOUNT_OPTIONS) {
      capability
          .getMountBuilder()
          .setFsType("xfs")
          .addMountFlags("noatime")
          .setVolumeMountGroup("1000");
    }
    return backend.toBuilder().setVolumeCapability(capability).build();
  }

  private static VolumeHealthEntry entry(VolumeHealthCondition condition) {
    return VolumeHealthEntry.newBuilder()
        .setStatusValue(statusNumber(condition))
        .setReason(condition.reason())
        .setMessage(condition.message())
        .build();
  }

  private static int statusNumber(VolumeHealthCondition condition) {
    if (!condition.isKnown()) {
      return unrecognizedNumber(condition.statusText());
    }
    VolumeHealth mapped =
        HealthMapping.toMessage(/* volumeId= */ "", VolumeHealthReport.of(condition));
    return mapped.getHealthStatuses(0).getStatusValue();
  }

  /**
   * Returns the entries for a condition. {@link HealthMapping} supplies the status and capability,
   * and the original texts are then restored, because a report repairs them.
   */
  private static Stream<StorageBackendHealth> backends(StorageHealthCondition condition) {
    List<StorageBackendHealth> backends =
        condition.isKnown()
            ? HealthMapping.toMessage(StorageHealthReport.of(condition)).getBackendHealthList()
            : List.of(
                StorageBackendHealth.newBuilder()
                    .setStatusValue(unrecognizedNumber(condition.statusText()))
                    .build());
    return backends.stream()
        .map(backend ->
            backend.toBuilder()
                .setReason(condition.reason())
                .setMessage(condition.message())
                .build());
  }

  /** Returns the enum number for an unrecognized status: the text itself, if that is a number. */
  private static int unrecognizedNumber(String statusText) {
    Integer number = Ints.tryParse(statusText);
    return number == null ? UNRECOGNIZED_STATUS : number;
  }
}
