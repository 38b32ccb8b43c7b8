package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tuple;

/**
 * Generates the successive reports of one volume, as phases that vary one fault. No phase depends
 * on another, so shrinking can shorten or remove each.
 */
record ReportSeries(VolumeHealthCondition fault) {

  private static final int MAX_PHASES = 10;
  private static final int MAX_SHORT_PHASE = 4;
  private static final int MAX_LONG_PHASE = 40;

  private enum State {
    FAULT,
    HEALTHY,
    FAILED_CHECK,
    NEW_MESSAGES,
    WORSE,
    TWO_FAULTS,
    OTHER_FAULT,
    PARTLY_UNKNOWN,
    FLAPPING
  }

  private record Phase(State state, int length) {}

  static Arbitrary<List<VolumeHealthReport>> of(Arbitrary<VolumeHealthCondition> faults) {
    Arbitrary<List<Phase>> phases =
        Combinators.combine(states(), lengths())
            .as(Phase::new)
            .list()
            .ofMinSize(1)
            .ofMaxSize(MAX_PHASES)
            .withSizeDistribution(RandomDistribution.uniform());
    return Combinators.combine(phases, faults)
        .as((list, fault) -> new ReportSeries(fault).reports(list))
        .filter(reports -> !reports.isEmpty())
        .withoutEdgeCases();
  }

  private static Arbitrary<State> states() {
    return Arbitraries.frequency(
        Tuple.of(5, State.FAULT),
        Tuple.of(5, State.HEALTHY),
        Tuple.of(3, State.FAILED_CHECK),
        Tuple.of(2, State.NEW_MESSAGES),
        Tuple.of(1, State.WORSE),
        Tuple.of(1, State.TWO_FAULTS),
        Tuple.of(1, State.OTHER_FAULT),
        Tuple.of(1, State.PARTLY_UNKNOWN),
        Tuple.of(1, State.FLAPPING));
  }

  /** Generates the lengths of phases. Only shrinking gives a length of 0, which removes a phase. */
  private static Arbitrary<Integer> lengths() {
    return Arbitraries.integers()
        .between(0, MAX_LONG_PHASE)
        .withDistribution((size, min, max, center) -> ReportSeries::randomLength);
  }

  private static BigInteger randomLength(Random random) {
    boolean mayBeLong = random.nextInt(10) == 0; // One phase in ten.
    int max = mayBeLong ? MAX_LONG_PHASE : MAX_SHORT_PHASE;
    return BigInteger.valueOf(1 + random.nextInt(max));
  }

  private List<VolumeHealthReport> reports(List<Phase> phases) {
    var reports = new ArrayList<VolumeHealthReport>();
    for (Phase phase : phases) {
      for (int i = 0; i < phase.length(); i++) {
        reports.add(report(phase.state(), i));
      }
    }
    return List.copyOf(reports);
  }

  private VolumeHealthReport report(State state, int indexInPhase) {
    return switch (state) {
      case FAULT -> VolumeHealthReport.of(fault);
      case HEALTHY -> VolumeHealthReport.HEALTHY;
      case FAILED_CHECK -> VolumeHealthReport.UNKNOWN;
      case NEW_MESSAGES ->
          VolumeHealthReport.of(fault.with(fault.reason(), "check " + (indexInPhase + 1)));
      case WORSE -> VolumeHealthReport.of(worseFault());
      case TWO_FAULTS -> VolumeHealthReport.of(fault, otherFault());
      case OTHER_FAULT -> VolumeHealthReport.of(otherFault());
      case PARTLY_UNKNOWN ->
          FailedChecksConfigurator.plusFailedCheck(VolumeHealthReport.of(otherFault()));
      case FLAPPING ->
          indexInPhase % 2 == 0 ? VolumeHealthReport.of(fault) : VolumeHealthReport.HEALTHY;
    };
  }

  private VolumeHealthCondition worseFault() {
    VolumeHealthStatusType status = fault.status() == DEGRADED ? INACCESSIBLE : DATA_LOSS;
    return new VolumeHealthCondition(status, fault.reason(), fault.message());
  }

  /** Returns a second fault, whose reason always differs from that of the first. */
  private VolumeHealthCondition otherFault() {
    return new VolumeHealthCondition(
        DEGRADED, fault.reason().equals("Slow") ? "PathDown" : "Slow", "");
  }
}
