package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.BackendFixture.VOLUMES;
import static io.github.csihealth.testkit.conformance.Rules.CATCHES_UP;
import static io.github.csihealth.testkit.conformance.Rules.FOLLOWS_CHANGES;
import static io.github.csihealth.testkit.conformance.Rules.KEEPS_VOLUMES_APART;
import static io.github.csihealth.testkit.conformance.Rules.SURVIVES_AN_OUTAGE;
import static io.github.csihealth.testkit.conformance.Verdict.FAIL;
import static io.github.csihealth.testkit.conformance.Verdict.WARN;

import io.github.csihealth.testkit.conformance.BackendFixture.Source;
import io.grpc.Status;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;

/**
 * The ways in which a driver misreports a change, each with the rule that finds it and the verdict.
 */
enum DriverBug {
  CACHES_HEALTHY(FOLLOWS_CHANGES, FAIL),
  CACHES_A_FAULT(FOLLOWS_CHANGES, FAIL),
  MISSES_A_SECOND_FAULT(FOLLOWS_CHANGES, FAIL),
  REPORTS_A_FAULT_ONCE(FOLLOWS_CHANGES, FAIL),

  // These only warn, because an injector could cause the same.
  SPREADS_A_FAULT_TO_ALL(KEEPS_VOLUMES_APART, WARN),
  SPREADS_A_FAULT_BACKWARD(KEEPS_VOLUMES_APART, WARN),
  CLEARS_ALL_ON_ONE_REPAIR(KEEPS_VOLUMES_APART, WARN),
  REPORTS_ONLY_ONE_FAULT(KEEPS_VOLUMES_APART, WARN),

  // These fail, because the only faulty volume looks healthy.
  BLAMES_THE_NEXT_VOLUME(KEEPS_VOLUMES_APART, FAIL),
  BLAMES_THE_PREVIOUS_VOLUME(KEEPS_VOLUMES_APART, FAIL),

  TAKES_AN_ERROR_FOR_HEALTHY(SURVIVES_AN_OUTAGE, FAIL),
  TAKES_AN_ERROR_FOR_NOT_FOUND(SURVIVES_AN_OUTAGE, FAIL),
  LOSES_HEALTHY_VOLUMES(SURVIVES_AN_OUTAGE, FAIL),
  FAILS_FOR_EVER(SURVIVES_AN_OUTAGE, FAIL),
  FREEZES_WITH_A_FAULT(SURVIVES_AN_OUTAGE, FAIL),
  FREEZES_WHILE_HEALTHY(SURVIVES_AN_OUTAGE, FAIL),

  // These show only after several polls of an outage. Without a recovery time, there is only one.
  GIVES_UP_AFTER_FIVE_ERRORS(SURVIVES_AN_OUTAGE, FAIL, Duration.ofMinutes(1)),
  EMPTIES_A_SNAPSHOT_AT_THE_EIGHTH_READ(SURVIVES_AN_OUTAGE, FAIL, Duration.ofMinutes(1)),

  DOES_NOT_RESYNC(CATCHES_UP, FAIL),
  RESYNCS_ONLY_FAULTS(CATCHES_UP, FAIL);

  final String rule;
  final Verdict verdict;

  /** How long the suite waits for the driver to show a change. */
  final Duration recoveryTime;

  DriverBug(String rule, Verdict verdict) {
    this(rule, verdict, Duration.ZERO);
  }

  DriverBug(String rule, Verdict verdict, Duration recoveryTime) {
    this.rule = rule;
    this.verdict = verdict;
    this.recoveryTime = recoveryTime;
  }

  /**
   * Returns the logic of a new driver with this bug. It returns whether the driver reports a fault
   * of a volume. A correct one returns {@code backend.read(id)}.
   */
  Source newSource() {
    return switch (this) {
      case CACHES_HEALTHY -> {
        var seenHealthy = new HashSet<String>();
        yield (backend, id) -> {
          if (!seenHealthy.contains(id) && !backend.read(id)) {
            seenHealthy.add(id);
          }
          return !seenHealthy.contains(id);
        };
      }
      case CACHES_A_FAULT -> {
        var seenFaulty = new HashSet<String>();
        yield (backend, id) -> {
          if (!seenFaulty.contains(id) && backend.read(id)) {
            seenFaulty.add(id);
          }
          return seenFaulty.contains(id);
        };
      }
      case MISSES_A_SECOND_FAULT ->
          (backend, id) -> backend.read(id) && !backend.everRepairedVolumes().contains(id);
      case REPORTS_A_FAULT_ONCE -> {
        // A fault after a repair gets another key, and is reported once more.
        var reported = new HashSet<String>();
        yield (backend, id) -> backend.read(id) && reported.add(id + backend.everRepairedVolumes());
      }
      case SPREADS_A_FAULT_TO_ALL -> (backend, id) -> !backend.faultyVolumes().isEmpty();
      // A volume shows the fault of the next one, so the fault spreads backward.
      case SPREADS_A_FAULT_BACKWARD -> (backend, id) -> backend.read(id) || backend.read(next(id));
      case CLEARS_ALL_ON_ONE_REPAIR ->
          (backend, id) -> backend.read(id) && backend.everRepairedVolumes().isEmpty();
      case REPORTS_ONLY_ONE_FAULT ->
          (backend, id) -> backend.read(id) && backend.faultyVolumes().iterator().next().equals(id);
      // A volume shows its neighbor's fault, so the blame moves the opposite way.
      case BLAMES_THE_NEXT_VOLUME -> (backend, id) -> backend.read(previous(id));
      case BLAMES_THE_PREVIOUS_VOLUME -> (backend, id) -> backend.read(next(id));
      case TAKES_AN_ERROR_FOR_HEALTHY ->
          (backend, id) -> !backend.isDisconnected() && backend.read(id);
      case TAKES_AN_ERROR_FOR_NOT_FOUND ->
          (backend, id) -> backend.isDisconnected() ? failWith(Status.NOT_FOUND) : backend.read(id);
      case LOSES_HEALTHY_VOLUMES ->
          (backend, id) ->
              backend.isDisconnected() && backend.faultyVolumes().isEmpty()
                  ? failWith(Status.NOT_FOUND)
                  : backend.read(id);
      case FAILS_FOR_EVER ->
          (backend, id) ->
              backend.endedOutages() > 0 ? failWith(Status.UNAVAILABLE) : backend.read(id);
      case FREEZES_WITH_A_FAULT -> {
        // The rule's first outage happens while the volumes have a fault.
        var cache = new HashMap<String, Boolean>();
        yield (backend, id) ->
            backend.endedOutages() > 0 ? cache.get(id) : backend.readInto(cache, id);
      }
      case FREEZES_WHILE_HEALTHY -> // The second outage happens while the volumes are healthy.
          (backend, id) -> backend.endedOutages() < 2 && backend.read(id);
      case GIVES_UP_AFTER_FIVE_ERRORS ->
          (backend, id) -> {
            boolean hasGivenUp = backend.isDisconnected() && backend.countRead() > 5;
            return !hasGivenUp && backend.read(id);
          };
      case EMPTIES_A_SNAPSHOT_AT_THE_EIGHTH_READ ->
          (backend, id) -> {
            boolean isEmptied = backend.isDisconnected() && backend.countRead() >= 8;
            return !isEmptied && backend.faultyVolumes().contains(id);
          };
      case DOES_NOT_RESYNC -> FakeBackend::hasAlert;
      case RESYNCS_ONLY_FAULTS ->
          (backend, id) -> {
            if (backend.read(id)) {
              backend.raiseAlert(id);
            }
            return backend.hasAlert(id);
          };
    };
  }

  private static String next(String volumeId) {
    return VOLUMES.get((VOLUMES.indexOf(volumeId) + 1) % VOLUMES.size());
  }

  private static String previous(String volumeId) {
    return VOLUMES.get(Math.floorMod(VOLUMES.indexOf(volumeId) - 1, VOLUMES.size()));
  }

  private static boolean failWith(Status status) {
    throw status.asRuntimeException();
  }
}
