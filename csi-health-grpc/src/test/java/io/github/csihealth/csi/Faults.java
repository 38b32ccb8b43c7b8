package io.github.csihealth.csi;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.statistics.Statistics;
import org.jspecify.annotations.Nullable;

/**
 * Generates lists of faults for property tests, and asserts which of them a response may lose. Each
 * fault has a {@linkplain #label label}, by which it is recognized after any repair or truncation.
 */
public final class Faults {

  /** Occurs in some reasons and messages. */
  private static final String PASSWORD = "hunter22";

  public static final Map<String, String> SECRETS = Map.of("password", PASSWORD);

  private static final char END_OF_LABEL = 'x';

  private Faults() {}

  /** Lists of faults with valid, invalid and overlong texts. */
  public static Arbitrary<List<VolumeHealthCondition>> ofVolume(int maxSize) {
    Arbitrary<VolumeHealthCondition> conditions =
        Combinators.combine(Arbitraries.of(VolumeHealthStatusType.class), texts(), texts())
            .as(VolumeHealthCondition::new);
    return lists(conditions, maxSize);
  }

  /** The counterpart of {@link #ofVolume} for storage. */
  public static Arbitrary<List<StorageHealthCondition>> ofStorage(int maxSize) {
    Arbitrary<StorageHealthCondition> conditions =
        Combinators.combine(
                Arbitraries.of(StorageHealthStatusType.class),
                texts(),
                texts(),
                Arbitraries.of(AccessMode.class).injectNull(0.5),
                Arbitraries.of(VolumeMode.class).injectNull(0.5))
            .as((status, reason, message, accessMode, volumeMode) ->
                new StorageHealthCondition(
                    status,
                    reason,
                    message,
                    accessMode,
                    volumeMode,
                    /* lastTransitionTime= */ null));
    return lists(conditions, maxSize);
  }

  /** Returns texts that are empty, valid, invalid in a reason, overlong, or have the password. */
  private static Arbitrary<String> texts() {
    return Arbitraries.of("", "Slow", " is \u20ac", "g".repeat(200), "_" + PASSWORD);
  }

  private static <C extends HealthCondition<C>> Arbitrary<List<C>> lists(
      Arbitrary<C> conditions, int maxSize) {
    return conditions
        .filter(HealthCondition::isKnown)
        .list()
        .ofMinSize(1)
        .ofMaxSize(maxSize)
        .withSizeDistribution(RandomDistribution.uniform())
        .map(Faults::labeled)
        .withoutEdgeCases();
  }

  /** Starts the reason and the message of each condition with a label of its own. */
  private static <C extends HealthCondition<C>> List<C> labeled(List<C> conditions) {
    var labeled = new ArrayList<C>();
    for (C condition : conditions) {
      String label = "Fault" + labeled.size() + END_OF_LABEL;
      labeled.add(condition.with(label + condition.reason(), label + condition.message()));
    }
    return labeled;
  }

  /** Returns the start of a generated fault's message, such as "Fault3x". */
  public static String label(HealthCondition<?> condition) {
    return condition.message().substring(0, condition.message().indexOf(END_OF_LABEL) + 1);
  }

  /** Returns 0 for the most severe status. */
  private static int rank(HealthCondition<?> condition) {
    if (condition instanceof VolumeHealthCondition volume) {
      return volume.status().ordinal();
    }
    return ((StorageHealthCondition) condition).status().ordinal();
  }

  /** Returns the faults that went in, and did not come out for all volumes that they concern. */
  public static <C extends HealthCondition<C>> List<C> lost(List<C> in, List<C> out) {
    return in.stream().filter(fault -> !isCovered(fault, out)).toList();
  }

  private static boolean isCovered(
      HealthCondition<?> fault, List<? extends HealthCondition<?>> out) {
    Set<String> uncovered = modesOf(fault);
    for (HealthCondition<?> condition : out) {
      if (label(condition).equals(label(fault)) && rank(condition) == rank(fault)) {
        uncovered.removeAll(modesOf(condition));
      }
    }
    return uncovered.isEmpty();
  }

  /** Returns the pairs of an access mode and a volume mode that a condition concerns. */
  private static Set<String> modesOf(HealthCondition<?> condition) {
    var modes = new HashSet<String>();
    for (AccessMode accessMode : EnumSet.complementOf(EnumSet.of(AccessMode.UNKNOWN))) {
      for (VolumeMode volumeMode : List.of(VolumeMode.BLOCK, VolumeMode.FILESYSTEM)) {
        if (!(condition instanceof StorageHealthCondition storage)
            || (covers(storage.accessMode(), accessMode)
                && covers(storage.volumeMode(), volumeMode))) {
          modes.add(accessMode + " " + volumeMode);
        }
      }
    }
    return modes;
  }

  /** Returns whether a condition's mode is this one, or stands for all modes. */
  private static <M extends Enum<M>> boolean covers(@Nullable M ofCondition, M mode) {
    return ofCondition == null || ofCondition == mode || ofCondition.name().equals("UNKNOWN");
  }

  /**
   * Asserts that no fault is lost while a milder one stays, or while the response has room. A full
   * response has 16 faults, or 15 and the marker of a failed check.
   */
  public static <C extends HealthCondition<C>> void assertNoMilderStays(List<C> in, List<C> out) {
    for (C lost : lost(in, out)) {
      assertThat(out)
          .as("what stays instead of %s", label(lost))
          .hasSizeBetween(15, 16)
          .allMatch(kept -> rank(kept) <= rank(lost));
    }
  }

  /**
   * Asserts that, among equally severe faults, none is lost while a narrower one stays. A fault is
   * narrower if it concerns only a subset of the other's volumes.
   */
  public static <C extends HealthCondition<C>> void assertNoNarrowerStays(List<C> in, List<C> out) {
    List<C> lost = lost(in, out);
    for (C kept : in.stream().filter(fault -> !lost.contains(fault)).toList()) {
      assertThat(lost)
          .as("what is lost while %s stays", label(kept))
          .noneMatch(fault -> rank(fault) == rank(kept) && isWider(fault, kept));
    }
  }

  private static boolean isWider(HealthCondition<?> one, HealthCondition<?> other) {
    return modesOf(one).containsAll(modesOf(other)) && !modesOf(one).equals(modesOf(other));
  }

  /** Records whether this try lost a fault. The property fails unless at least five tries do. */
  public static void requireLossesInSomeTries(List<?> lost) {
    Statistics.label("loss").collect(!lost.isEmpty());
    Statistics.label("loss")
        .coverage(tries -> tries.check(true).percentage(percent -> percent >= 5));
  }
}
