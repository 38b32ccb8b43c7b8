package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import java.util.List;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Each fault that goes into a report comes out, or the report's problems name its loss. */
class NoFaultVanishesFromReportsTest {
  private static final String SEED = "1432";
  private static final int FAULTS_PER_CHECK = 3;
  private static final int MAX_PROBLEMS = 20;

  @Provide
  Arbitrary<List<VolumeHealthCondition>> volume() {
    return Faults.ofVolume();
  }

  @Provide
  Arbitrary<List<StorageHealthCondition>> storage() {
    return Faults.ofStorage();
  }

  @Property(seed = SEED)
  void aVolumeReportKeepsItsFaults(@ForAll("volume") List<VolumeHealthCondition> faults) {
    assertKeptOrNamed(faults, VolumeHealthReport.of(faults));
  }

  @Property(seed = SEED)
  void aStorageReportKeepsItsFaults(@ForAll("storage") List<StorageHealthCondition> faults) {
    assertKeptOrNamed(faults, StorageHealthReport.of(faults));
  }

  @Property(seed = SEED)
  void plusKeepsTheFaultsOfEachPart(@ForAll("volume") List<VolumeHealthCondition> faults) {
    var parts = faults.stream().map(VolumeHealthReport::of);
    assertKeptOrNamed(faults, parts.reduce(VolumeHealthReport::plus).orElseThrow());
  }

  @Property(seed = SEED)
  void combineKeepsTheVolumeFaultsOfEachCheck(
      @ForAll("volume") List<VolumeHealthCondition> faults) {
    var checks =
        Lists.partition(faults, FAULTS_PER_CHECK).stream().map(VolumeHealthReport::of).toList();
    assertKeptOrNamed(faults, VolumeHealthReport.combine(checks));
  }

  @Property(seed = SEED)
  void combineKeepsTheStorageFaultsOfEachCheck(
      @ForAll("storage") List<StorageHealthCondition> faults) {
    var checks =
        Lists.partition(faults, FAULTS_PER_CHECK).stream().map(StorageHealthReport::of).toList();
    assertKeptOrNamed(faults, StorageHealthReport.combine(checks));
  }

  @Property(seed = SEED)
  void aPartlyUnknownVolumeReportKeepsEarlierFaults(
      @ForAll("volume") List<VolumeHealthCondition> faults) {
    int half = faults.size() / 2;
    var earlier = VolumeHealthReport.of(faults.subList(0, half));
    var found = VolumeHealthReport.of(faults.subList(half, faults.size()));
    var partial = VolumeHealthReport.combine(List.of(found, VolumeHealthReport.UNKNOWN));
    assertKeptOrNamed(faultsOf(earlier, partial), partial.after(earlier));
  }

  @Property(seed = SEED)
  void aPartlyUnknownStorageReportKeepsEarlierFaults(
      @ForAll("storage") List<StorageHealthCondition> faults) {
    int half = faults.size() / 2;
    var earlier = StorageHealthReport.of(faults.subList(0, half));
    var found = StorageHealthReport.of(faults.subList(half, faults.size()));
    var partial = StorageHealthReport.combine(List.of(found, StorageHealthReport.UNKNOWN));
    assertKeptOrNamed(faultsOf(earlier, partial), partial.after(earlier));
  }

  private static <C extends HealthCondition<C>> List<C> faultsOf(
      HealthReport<C> one, HealthReport<C> other) {
    return ImmutableList.copyOf(Iterables.concat(one.faults(), other.faults()));
  }

  private static <C extends HealthCondition<C>> void assertKeptOrNamed(
      List<C> in, HealthReport<C> report) {
    Faults.assertWorstStay(in.stream().filter(HealthCondition::isKnown).toList(), report.faults());
    boolean hasNoRoomForMoreProblems = report.problems().size() == MAX_PROBLEMS;
    for (C lost : Faults.lost(in, report.all())) {
      if (lost.isKnown()) {
        assertThat(report.problems()).anyMatch(problem -> problem.startsWith("only the worst 16"));
      } else if (!hasNoRoomForMoreProblems) {
        assertThat(report.problems()).anyMatch(problem -> namesAsUnknown(problem, lost));
      }
    }
  }

  private static boolean namesAsUnknown(String problem, HealthCondition<?> condition) {
    return problem.startsWith("unknown status or mode, not written")
        && problem.contains(Faults.label(condition));
  }
}
