package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthDiff;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.StorageUpdate;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.VolumeUpdate;
import io.github.csihealth.testkit.support.UpdatesOfV138;
import java.util.List;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.lifecycle.PerProperty;
import net.jqwik.api.lifecycle.PropertyExecutionResult;

/**
 * Counterexamples shrink. Each {@code @Property} here is false, and passes if its counterexample
 * has at most two stored and two reported conditions.
 */
@PropertyDefaults(tries = 1000, afterFailure = AfterFailureMode.RANDOM_SEED)
class ShrinkingTest implements UpdatesOfV138 {

  public static class FailsWithASmallSample implements PerProperty.Lifecycle {
    @Override
    public void onSuccess() {
      throw new AssertionError("no counterexample was generated");
    }

    @Override
    public PropertyExecutionResult onFailure(PropertyExecutionResult result) {
      Object sample = result.falsifiedParameters().orElseThrow().get(0);
      List<List<?>> lists =
          sample instanceof VolumeUpdate volume
              ? List.of(volume.stored().conditions(), volume.reported())
              : List.of(
                  ((StorageUpdate) sample).stored().conditions(),
                  ((StorageUpdate) sample).reported());
      assertThat(lists).as("%s", sample).allMatch(conditions -> conditions.size() <= 2);
      return result.mapToSuccessful();
    }
  }

  @Property
  @PerProperty(FailsWithASmallSample.class)
  boolean noReasonChangesInCaseAlone(@ForAll("volumeUpdatesOfV138") VolumeUpdate update) {
    return !changesOnlyTheCase(update.stored(), update.report());
  }

  @Property
  @PerProperty(FailsWithASmallSample.class)
  boolean noStorageReasonChangesInCaseAlone(@ForAll("storageUpdatesOfV138") StorageUpdate update) {
    return !changesOnlyTheCase(update.stored(), update.report());
  }

  @Property
  @PerProperty(FailsWithASmallSample.class)
  boolean noMessageChanges(@ForAll("storageUpdatesOfV138") StorageUpdate update) {
    return update.stored().diff(update.report()).changed().isEmpty();
  }

  @Property
  @PerProperty(FailsWithASmallSample.class)
  boolean aPartlyUnknownReportHasAllStoredFaults(
      @ForAll("volumeUpdatesOfV138") @WithFailedChecks VolumeUpdate update) {
    return !update.hasFailedCheck()
        || update.report().faults().isEmpty()
        || update.report().diff(update.stored()).added().isEmpty();
  }

  @Example
  void conditionsThatDoNotMatterAreRemovedFromALongList() {
    for (int seed = 1; seed <= 10; seed++) {
      var shrunk =
          Counterexamples.find(
              HealthArbitraries.volumeStatuses(V1_38),
              /* tries= */ 1000,
              seed,
              status -> status.conditions().size() < 4);

      assertThat(shrunk.conditions()).hasSize(4);
    }
  }

  private static <C extends HealthCondition<C>> boolean changesOnlyTheCase(
      Health<C> stored, Health<C> report) {
    HealthDiff<C> diff = stored.diff(report);
    return diff.added().size() == 1
        && diff.removed().size() == 1
        && !diff.added().get(0).reason().equals(diff.removed().get(0).reason())
        && diff.added().get(0).reason().equalsIgnoreCase(diff.removed().get(0).reason());
  }
}
