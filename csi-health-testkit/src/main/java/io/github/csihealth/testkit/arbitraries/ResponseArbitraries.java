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

  private static final int UNRECOGNIZED = 99;

  private ResponseArbitraries() {}

  static Arbitrary<VolumeHealth> volumes(Arbitrary<List<VolumeHealthCondition>> lists) {
    return Combinators.combine(
            Arbitraries.of("vol-0", "vol-1", "pool-1/vol-2", "v".repeat(128)), lists)
        .as(
            (id, list) ->
                VolumeHealth.newBuilder()
                    .setVolumeId(id)
                    .addAllHealthStatuses(list.stream().map(ResponseArbitraries::entry).toList())
                    .build())
        .withoutEdgeCases();
  }

  static Arbitrary<VolumeHealth> validVolumes() {
    return volumes(ConditionArbitraries.volume(TextLimit.CSI).lists());
  }

  static Arbitrary<VolumeHealth> invalidVolumes() {
    return Arbitraries.frequencyOf(
        Tuple.of(1, validVolumes().map(health -> health.toBuilder().clearVolumeId().build())),
        Tuple.of(7, volumes(invalidLists(ConditionArbitraries::volume))));
  }

  /** Texts exceed the limits of CSI, or those of Kubernetes too. */
  static <C extends HealthCondition<C>> Arbitrary<List<C>> invalidLists(
      Function<TextLimit, ConditionArbitraries<C>> conditions) {
    return Arbitraries.oneOf(
        List.of(
            conditions.apply(TextLimit.CSI).invalidLists(),
            conditions.apply(TextLimit.KUBERNETES).invalidLists()));
  }

  static <R> Arbitrary<R> orEmpty(Arbitrary<R> responses, R empty) {
    return Arbitraries.frequencyOf(Tuple.of(1, Arbitraries.just(empty)), Tuple.of(6, responses));
  }

  static Arbitrary<ControllerListVolumeHealthResponse> pages(Arbitrary<VolumeHealth> volumes) {
    return Combinators.combine(volumes.list().ofMaxSize(4), Arbitraries.of("", "page-2"))
        .as(ResponseArbitraries::page)
        .withoutEdgeCases();
  }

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
        .as(
            (page, invalid) ->
                page(
                    ConditionArbitraries.prepend(invalid, page.getEntriesList()),
                    page.getNextToken()));
  }

  static Arbitrary<NodeGetStorageHealthResponse> storage(
      Arbitrary<List<StorageHealthCondition>> lists) {
    return Combinators.combine(lists, Arbitraries.of(0, 1, 2))
        .as(
            (conditions, variant) ->
                NodeGetStorageHealthResponse.newBuilder()
                    .addAllBackendHealth(
                        conditions.stream()
                            .flatMap(ResponseArbitraries::backends)
                            .map(backend -> withEquivalentCapability(backend, variant))
                            .toList())
                    .build());
  }

  /** Several CSI capabilities mean the same modes in Kubernetes. Variant 0 is the one we send. */
  private static StorageBackendHealth withEquivalentCapability(
      StorageBackendHealth backend, int variant) {
    if (!backend.hasVolumeCapability() || variant == 0) {
      return backend;
    }
    VolumeCapability.Builder capability = backend.getVolumeCapability().toBuilder();
    Mode mode = capability.getAccessMode().getMode();
    if (mode == Mode.SINGLE_NODE_WRITER) {
      mode = variant == 1 ? Mode.SINGLE_NODE_READER_ONLY : Mode.SINGLE_NODE_MULTI_WRITER;
    } else if (mode == Mode.MULTI_NODE_MULTI_WRITER) {
      mode = Mode.MULTI_NODE_SINGLE_WRITER;
    }
    capability.getAccessModeBuilder().setMode(mode);
    if (capability.hasMount() && variant == 1) {
      capability
          .getMountBuilder()
          .setFsType("xfs")
          .addMountFlags("noatime")
          .setVolumeMountGroup("1000");
    }
    return backend.toBuilder().setVolumeCapability(capability).build();
  }

  private static VolumeHealthEntry entry(VolumeHealthCondition condition) {
    int status =
        condition.isKnown()
            ? HealthMapping.toMessage("", VolumeHealthReport.of(condition))
                .getHealthStatuses(0)
                .getStatusValue()
            : number(condition.statusText());
    return VolumeHealthEntry.newBuilder()
        .setStatusValue(status)
        .setReason(condition.reason())
        .setMessage(condition.message())
        .build();
  }

  private static Stream<StorageBackendHealth> backends(StorageHealthCondition condition) {
    List<StorageBackendHealth> backends =
        condition.isKnown()
            ? HealthMapping.toMessage(StorageHealthReport.of(condition)).getBackendHealthList()
            : List.of(
                StorageBackendHealth.newBuilder()
                    .setStatusValue(number(condition.statusText()))
                    .build());
    return backends.stream()
        .map(
            backend ->
                backend.toBuilder()
                    .setReason(condition.reason())
                    .setMessage(condition.message())
                    .build());
  }

  private static int number(String statusText) {
    Integer number = Ints.tryParse(statusText);
    return number == null ? UNRECOGNIZED : number;
  }
}
