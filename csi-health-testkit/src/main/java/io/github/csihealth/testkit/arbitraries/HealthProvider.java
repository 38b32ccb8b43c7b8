package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.claims;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.controllerGetResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.controllerListResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.csiNodes;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidControllerGetResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidControllerListResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidNodeGetResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidNodeStorageResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidStorageConditionLists;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidStorageConditions;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidStorageReports;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidStorageStatuses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidVolumeConditionLists;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidVolumeConditions;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidVolumeReports;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidVolumeStatuses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.nodeGetResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.nodeStorageResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.persistentVolumes;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.podsInAnyPhase;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.storageConditions;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.storageReports;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.storageStatuses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.storageUpdates;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.volumeConditions;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.volumeReports;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.volumeStatuses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.volumeUpdates;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.StorageUpdate;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.VolumeUpdate;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;
import net.jqwik.api.providers.ArbitraryProvider;
import net.jqwik.api.providers.TypeUsage;

/**
 * Resolves {@code @ForAll} parameters to the generators of {@link HealthArbitraries}. jqwik loads
 * this class as a service, so tests do not use it directly.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not allow @hidden on a class.
public final class HealthProvider implements ArbitraryProvider {

  /**
   * The generators for one type: for a plain parameter, and for a parameter with {@link Invalid}.
   */
  private record Choice(Arbitrary<?> byDefault, Arbitrary<?> invalid) {}

  private final Map<Class<?>, Choice> choices =
      Map.ofEntries(
          entry(VolumeHealthCondition.class, volumeConditions(), invalidVolumeConditions()),
          entry(
              VolumeHealthReport.class,
              mostlyValid(volumeReports(), invalidVolumeReports()),
              invalidVolumeReports()),
          entry(VolumeHealthStatus.class, volumeStatuses(), invalidVolumeStatuses()),
          entry(
              VolumeUpdate.class,
              volumeUpdates(volumeStatuses()),
              Combinators.combine(volumeStatuses(), invalidVolumeConditionLists())
                  .as((stored, reported) ->
                      new VolumeUpdate(stored, reported, /* hasFailedCheck= */ false))),
          entry(StorageHealthCondition.class, storageConditions(), invalidStorageConditions()),
          entry(
              StorageHealthReport.class,
              mostlyValid(storageReports(), invalidStorageReports()),
              invalidStorageReports()),
          entry(StorageHealthStatus.class, storageStatuses(), invalidStorageStatuses()),
          entry(
              StorageUpdate.class,
              storageUpdates(storageStatuses()),
              Combinators.combine(storageStatuses(), invalidStorageConditionLists())
                  .as((stored, reported) ->
                      new StorageUpdate(stored, reported, /* hasFailedCheck= */ false))),
          entry(Claim.class, claims(volumeStatuses()), claims(invalidVolumeStatuses())),
          entry(
              PersistentVolume.class,
              persistentVolumes(),
              VolumeArbitraries.invalid().map(PersistentVolume::parse)),
          entry(
              Pod.class, podsInAnyPhase(volumeStatuses()), podsInAnyPhase(invalidVolumeStatuses())),
          entry(CsiNode.class, csiNodes(storageStatuses()), csiNodes(invalidStorageStatuses())),
          entry(
              ControllerGetVolumeHealthResponse.class,
              controllerGetResponses(),
              invalidControllerGetResponses()),
          entry(NodeGetVolumeHealthResponse.class, nodeGetResponses(), invalidNodeGetResponses()),
          entry(
              ControllerListVolumeHealthResponse.class,
              controllerListResponses(),
              invalidControllerListResponses()),
          entry(
              NodeGetStorageHealthResponse.class,
              nodeStorageResponses(),
              invalidNodeStorageResponses()),
          entry(
              VolumeHealth.class,
              mostlyValid(
                  ResponseArbitraries.validVolumes(),
                  ResponseArbitraries.volumes(invalidVolumeConditionLists())),
              ResponseArbitraries.invalidVolumes()));

  private static <T> Map.Entry<Class<?>, Choice> entry(
      Class<T> type, Arbitrary<T> byDefault, Arbitrary<T> invalid) {
    return Map.entry(type, new Choice(byDefault, new InvalidConfigurator.InvalidValues<>(invalid)));
  }

  private static <T> Arbitrary<T> mostlyValid(Arbitrary<T> valid, Arbitrary<T> invalid) {
    return Arbitraries.frequencyOf(Tuple.of(5, valid), Tuple.of(1, invalid));
  }

  @Override
  public boolean canProvideFor(TypeUsage type) {
    return choices.containsKey(type.getRawType());
  }

  @Override
  public Set<Arbitrary<?>> provideFor(TypeUsage type, SubtypeProvider subtypes) {
    Choice choice = Objects.requireNonNull(choices.get(type.getRawType()));
    return Set.of(type.isAnnotated(Invalid.class) ? choice.invalid() : choice.byDefault());
  }

  /**
   * Returns a priority below the default of 0, so that a user's provider for the same type wins.
   */
  @Override
  public int priority() {
    return -1;
  }
}
