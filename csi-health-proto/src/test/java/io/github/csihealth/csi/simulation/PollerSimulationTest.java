package io.github.csihealth.csi.simulation;

import static io.grpc.Status.Code.DEADLINE_EXCEEDED;
import static io.grpc.Status.Code.INTERNAL;
import static io.grpc.Status.Code.NOT_FOUND;
import static io.grpc.Status.Code.OK;
import static io.grpc.Status.Code.RESOURCE_EXHAUSTED;
import static io.grpc.Status.Code.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The bounds on waits and on failed calls, for one family of scenarios in each test. Times are
 * minutes.
 *
 * <p>By default, each family has only small clusters. {@code -Dcsihealth.allScenarios} adds the
 * large ones, and {@code -Dcsihealth.pollerSeed} varies the latencies, the times and the failing
 * volumes.
 */
class PollerSimulationTest {
  private static final boolean RUNS_ALL = Boolean.getBoolean("csihealth.allScenarios");

  /** When trouble begins for a running poller, which is in the middle of a poll. */
  private static final double ONSET = 2 + (0.37 * Scenario.SEED) % 1;

  private static final int CALLS_IN_AN_OUTAGE = 199;

  static final List<Code> PROMPT_ERRORS = List.of(INTERNAL, UNAVAILABLE, RESOURCE_EXHAUSTED);
  static final List<Rpcs> LISTS = List.of(Rpcs.HEALTH_LIST, Rpcs.LIST_VOLUMES);

  /** A part of the volumes, which are either the first or scattered. */
  private record Part(double share, boolean isScattered) {
    IntPredicate of(int size) {
      var volumes = new ArrayList<>(IntStream.range(0, size).boxed().toList());
      if (isScattered) {
        Collections.shuffle(volumes, new Random(977L * Scenario.SEED));
      }
      return new HashSet<>(volumes.subList(0, (int) Math.round(size * share)))::contains;
    }
  }

  private static List<Part> parts(double... shares) {
    var parts = new ArrayList<Part>();
    for (double share : shares) {
      parts.add(new Part(share, false));
      parts.add(new Part(share, true));
    }
    return parts;
  }

  /** Returns these cluster sizes, or by default only the first. */
  private static int[] sizes(int... sizes) {
    return RUNS_ALL ? sizes : new int[] {sizes[0]};
  }

  private static boolean isBetween(double minute, double from, double to) {
    return minute >= from && minute < to;
  }

  /** The wait after a recovery, which includes a backoff unless the code describes the backend. */
  private static double waitAfter(Code code) {
    return code == INTERNAL ? 9 : 2;
  }

  @ParameterizedTest
  @EnumSource
  void aGoodDayCostsOneListOrOneCallPerVolume(Rpcs rpcs) {
    for (int size : sizes(20, 10_000)) {
      Outcome outcome = new Scenario(size).offering(rpcs).measure(0, 6);
      if (LISTS.contains(rpcs)) {
        outcome.checksWithin(5.1).onlyLists();
      } else {
        assertThat(outcome.checksWithin(1.1).polls()).allMatch(poll -> poll.calls() == size);
      }
    }
  }

  // Outages

  @ParameterizedTest
  @CsvSource({
    "INTERNAL, 182",
    "UNAVAILABLE, 70",
    "RESOURCE_EXHAUSTED, 70",
    "UNAUTHENTICATED, 70",
    "DEADLINE_EXCEEDED, 50"
  })
  void aTotalOutageCostsFewCalls(Code code, int calls) {
    for (int size : sizes(200, 20, 10_000)) {
      for (Rpcs rpcs : Rpcs.values()) {
        new Scenario(size, code)
            .offering(rpcs)
            .lists(minute -> code)
            .gets((volume, minute) -> code)
            .watching(volume -> false)
            .measure(0, 16)
            .failsPerPollAtMost(calls);
      }
    }
  }

  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void allVolumesAreCheckedSoonAfterAnOutage(Code code) {
    for (int size : sizes(50, 20, 200, 2000)) {
      for (double end : List.of(ONSET + 2, ONSET + 9, ONSET + 60)) {
        for (Rpcs rpcs : List.of(Rpcs.GET, Rpcs.NODE)) {
          new Scenario(size, code, end)
              .offering(rpcs)
              .failing(code, (volume, minute) -> isBetween(minute, ONSET, end))
              .measure(end, end)
              .checksWithin(waitAfter(code))
              .failsPerPollAtMost(CALLS_IN_AN_OUTAGE);
        }
        IntPredicate isDown = new Part(0.5, true).of(size);
        new Scenario(size, code, end, "half")
            .failing(code, (volume, minute) -> isDown.test(volume) && isBetween(minute, ONSET, end))
            .watching(isDown)
            .measure(end, end)
            .checksWithin(waitAfter(code))
            .fromMinute(ONSET + 1)
            .failsPerPollAtMost(CALLS_IN_AN_OUTAGE);
      }
    }
  }

  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void failingVolumesDoNotHideWorkingOnes(Code code) {
    for (int size : sizes(200, 20, 10_000)) {
      for (Part part : parts(1.0 / size, 0.5, 0.9)) {
        for (double start : List.of(0.0, ONSET)) {
          IntPredicate isDown = part.of(size);
          new Scenario(size, code, part, start)
              .failing(code, (volume, minute) -> minute >= start && isDown.test(volume))
              .watching(isDown.negate())
              .measure(start, start + 8)
              .checksWithin(part.share > 0.5 ? 4 : 2)
              .fromMinute(start + 4)
              .failsPerPollAtMost(CALLS_IN_AN_OUTAGE);
        }
      }
    }
  }

  /** The first array has the lower half of the volumes, and the second is watched. */
  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void theOutagesOfTwoArraysMayOverlap(Code code) {
    for (int size : sizes(200, 2000)) {
      IntPredicate isSecond = volume -> volume >= size / 2;
      for (double start : List.of(ONSET, 10.0)) {
        new Scenario(size, code, "the second returns", start)
            .failing(
                code,
                (volume, minute) ->
                    isSecond.test(volume) ? isBetween(minute, start, 13) : minute > ONSET)
            .watching(isSecond)
            .measure(13, 13)
            .checksWithin(code == RESOURCE_EXHAUSTED ? Math.max(9, size / 30) : waitAfter(code))
            .failsOnAverageAtMost(300);
      }
      new Scenario(size, code, "the first flaps")
          .failing(code, (volume, minute) -> !isSecond.test(volume) && minute % 5 > ONSET)
          .watching(isSecond)
          .measure(ONSET, 14)
          .checksWithin(3)
          .failsOnAverageAtMost(300);
      var luck = new Random(Scenario.SEED);
      new Scenario(size, code, "the second is flaky")
          .failing(
              code,
              (volume, minute) ->
                  minute > ONSET && (!isSecond.test(volume) || luck.nextInt(100) == 0))
          .watching(isSecond)
          .measure(ONSET, 14)
          .checksWithin(Math.max(9, size / 30))
          .failsOnAverageAtMost(300);
    }
  }

  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void aVolumeThatReturnsAloneGetsItsTurn(Code code) {
    for (int size : sizes(200, 2000)) {
      IntPredicate returns = volume -> volume % (size / 6) == 7;
      new Scenario(size, code)
          .failing(
              code,
              (volume, minute) ->
                  volume < size / 2 && minute > ONSET && !(returns.test(volume) && minute > 12))
          .watching(returns)
          .measure(12, 12)
          .checksWithin(Math.max(9, size / 30))
          .failsOnAverageAtMost(300);
    }
  }

  /** Without lists, the rest of the first poll is the driver's normal load. */
  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void anOutageMayBeginAmongTheFirstCalls(Code code) {
    for (int size : sizes(200, 10_000)) {
      for (Rpcs rpcs : Rpcs.values()) {
        int[] calls = {0};
        boolean isRoutine = !LISTS.contains(rpcs) && code != RESOURCE_EXHAUSTED;
        new Scenario(size, code)
            .offering(rpcs)
            .lists(minute -> minute < 8 ? code : OK)
            .failing(code, (volume, minute) -> calls[0]++ >= 50 && minute < 8)
            .measure(8, 8)
            .checksWithin(LISTS.contains(rpcs) ? 5.1 : waitAfter(code))
            .fromMinute(isRoutine ? 1 : 0)
            .failsPerPollAtMost(CALLS_IN_AN_OUTAGE);
      }
    }
  }

  // Lists

  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void deadVolumesDoNotSlowDownTheCallsInPlaceOfABrokenList(Code code) {
    for (int size : sizes(200, 2000)) {
      for (Rpcs rpcs : LISTS) {
        for (int dead : List.of(0, 1, size / 2)) {
          new Scenario(size, code, dead)
              .offering(rpcs)
              .lists(minute -> minute > ONSET ? code : OK)
              .failing(code, (volume, minute) -> volume < dead)
              .watching(volume -> volume >= dead)
              .measure(17, 23)
              .checksWithin(2)
              .fromMinute(17)
              .failsPerPollAtMost(CALLS_IN_AN_OUTAGE);
        }
      }
    }
  }

  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void aNewRecoveryIsConfirmedAmongFailingOnes(Code code) {
    for (int size : sizes(200, 2000)) {
      for (Rpcs rpcs : LISTS) {
        new Scenario(size, code)
            .offering(rpcs)
            .inDoubt(volume -> true)
            .bound((volume, minute) -> volume > 0 || minute > 19)
            .failing(code, (volume, minute) -> volume > 0)
            .watching(volume -> volume == 0)
            .measure(19, 19)
            .checksWithin(2)
            .failsPerPollAtMost(CALLS_IN_AN_OUTAGE);
      }
    }
  }

  // A controller plugin on each node, which fails for the volumes of other nodes

  @ParameterizedTest
  @ValueSource(strings = {"NOT_FOUND", "INTERNAL", "UNAVAILABLE"})
  void aNodeFindsAndKeepsItsOwnVolumes(Code code) {
    for (int size : sizes(200, 50, 2000, 5000)) {
      IntPredicate isOwn = new Part(Math.max(0.01, 3.0 / size), true).of(size);
      int failures = code == NOT_FOUND ? size : 2 * CALLS_IN_AN_OUTAGE;
      new Scenario(size, code, "start")
          .failing(code, (volume, minute) -> !isOwn.test(volume))
          .watching(isOwn)
          .measure(0, 12)
          .checksWithin(6)
          .fromMinute(8)
          .failsPerPollAtMost(failures);
      for (double start : List.of(6.0, 27.0)) {
        new Scenario(size, code, "outage", start)
            .bound((volume, minute) -> isOwn.test(volume) || minute > ONSET)
            .gets(
                (volume, minute) -> {
                  if (isBetween(minute, start, 30)) {
                    return UNAVAILABLE;
                  }
                  return isOwn.test(volume) ? OK : code;
                })
            .watching(isOwn)
            .measure(30, 33)
            .checksWithin(2)
            .fromMinute(8)
            .failsPerPollAtMost(failures);
      }
      new Scenario(size, code, "first volume")
          .bound((volume, minute) -> volume > 0 || minute > 10 + ONSET)
          .failing(code, (volume, minute) -> volume > 0)
          .watching(volume -> volume == 0)
          .measure(10 + ONSET, 10 + ONSET)
          .checksWithin(2)
          .failsOnAverageAtMost(failures);
    }
  }

  // Rate limits

  /** A cluster, the requests that its backend grants per minute, and those that a list takes. */
  private record Limit(int size, int perMinute, int perList) {}

  private static List<Limit> limits() {
    return Stream.of(
            new Limit(20, 12, 3),
            new Limit(50, 15, 3),
            new Limit(200, 120, 2),
            new Limit(300, 40, 3),
            new Limit(300, 250, 3),
            new Limit(500, 300, 5),
            new Limit(2000, 300, 10))
        .filter(limit -> RUNS_ALL || limit.size <= 50)
        .toList();
  }

  private static Scenario throttled(Limit limit, Quota quota, Code code) {
    return new Scenario(limit.size, limit, code)
        .failing(code, (volume, minute) -> !quota.grants(1, minute));
  }

  @ParameterizedTest
  @EnumSource
  void aQuotaIsSharedBetweenAllVolumes(Quota.Kind kind) {
    for (Limit limit : limits()) {
      for (Host host : List.of(Host.SIDECAR, Host.MONITOR)) {
        double shortage = limit.size / host.perVolumeInterval / limit.perMinute;
        throttled(limit, new Quota(kind, limit.perMinute), RESOURCE_EXHAUSTED)
            .polledBy(host)
            .measure(10, 40)
            .checksWithin(10 + 6 * shortage)
            .fromMinute(10)
            .failsOnAverageAtMost(350);
      }
    }
  }

  @Test
  void throttledRetriesSlowAPollDownToAboutHalfItsSpeed() {
    List<Outcome.Poll> polls =
        new Scenario(50)
            .gets((volume, minute) -> RESOURCE_EXHAUSTED)
            .watching(volume -> false)
            .measure(0, 5)
            .polls();
    assertThat(polls.get(2).start() - polls.get(1).start()).isBetween(1.5, 2.0);
  }

  /** Waits have no bound here, which is a documented limit. */
  @ParameterizedTest
  @EnumSource
  void aQuotaThatIsReportedAsAnotherErrorStillSlowsTheCalls(Quota.Kind kind) {
    for (Limit limit : limits()) {
      throttled(limit, new Quota(kind, limit.perMinute), INTERNAL)
          .watching(volume -> false)
          .measure(10, 40)
          .fromMinute(10)
          .failsOnAverageAtMost(0.4 * limit.size);
    }
  }

  @ParameterizedTest
  @EnumSource
  void listsWorkAgainOnceAnotherClientHasLeftTheQuota(Quota.Kind kind) {
    for (Limit limit : limits()) {
      for (Host host : List.of(Host.SIDECAR, Host.MONITOR)) {
        for (Code code : List.of(RESOURCE_EXHAUSTED, INTERNAL)) {
          for (Rpcs rpcs : LISTS) {
            var quota = new Quota(kind, limit.perMinute);
            throttled(limit, quota, code)
                .offering(rpcs)
                .polledBy(host)
                .lists(
                    minute -> {
                      if (isBetween(minute, 9, 16)) {
                        quota.exhaust(minute);
                      }
                      return quota.grants(limit.perList, minute) ? OK : code;
                    })
                .measure(16, 40)
                .checksWithin(11)
                .fromMinute(27)
                .onlyLists();
          }
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void aThrottledArrayDoesNotHideAnother(Quota.Kind kind) {
    for (int size : sizes(200, 1000)) {
      var quota = new Quota(kind, size / 8.0);
      new Scenario(size)
          .failing(
              RESOURCE_EXHAUSTED, (volume, minute) -> volume < size / 2 && !quota.grants(1, minute))
          .watching(volume -> volume >= size / 2)
          .measure(0, 20)
          .checksWithin(3)
          .failsOnAverageAtMost(CALLS_IN_AN_OUTAGE);
    }
  }

  @ParameterizedTest
  @EnumSource
  void deadVolumesDoNotUseUpTheQuota(Quota.Kind kind) {
    for (int size : sizes(200, 1000)) {
      var quota = new Quota(kind, 0.3 * size);
      IntPredicate works = volume -> volume % 5 == 0;
      new Scenario(size)
          .gets(
              (volume, minute) -> {
                if (!quota.grants(1, minute)) {
                  return RESOURCE_EXHAUSTED;
                }
                return works.test(volume) ? OK : INTERNAL;
              })
          .watching(works)
          .measure(20, 40)
          .checksWithin(12)
          .fromMinute(20)
          .failsOnAverageAtMost(150)
          .failsPerPollAtMost(250);
    }
  }

  // Timeouts

  @ParameterizedTest
  @CsvSource({"SIDECAR_WITH_ONE_CALL, 5", "SIDECAR, 50", "MONITOR, 110"})
  void aSilentBackendCostsFewTimeouts(Host host, int timeouts) {
    for (int size : sizes(20, 200, 1000)) {
      new Scenario(size)
          .polledBy(host)
          .failing(DEADLINE_EXCEEDED, (volume, minute) -> isBetween(minute, ONSET, 30))
          .measure(30, 30)
          .checksWithin(2)
          .failsPerPollAtMost(timeouts);
    }
  }

  @ParameterizedTest
  @CsvSource({"GET, SIDECAR_WITH_ONE_CALL, 5", "GET, SIDECAR, 50", "NODE, MONITOR, 110"})
  void volumesThatTimeOutDelayTheOthersOnlyAtFirst(Rpcs rpcs, Host host, int timeouts) {
    for (int size : sizes(20, 200, 1000)) {
      for (Part part : parts(0.1, 0.5, 0.9)) {
        IntPredicate isDown = part.of(size);
        Scenario scenario =
            new Scenario(size, part)
                .offering(rpcs)
                .polledBy(host)
                .failing(
                    DEADLINE_EXCEEDED, (volume, minute) -> minute > ONSET && isDown.test(volume))
                .watching(isDown.negate());
        double timeForAllTimeouts = size * part.share * 0.25 / host.maxCalls;
        scenario.measure(ONSET, ONSET + 2).checksWithin(2 + 2 * timeForAllTimeouts);
        double later = 10 + 2 * timeForAllTimeouts;
        scenario
            .measure(later, later + 20)
            .checksWithin(3)
            .fromMinute(later)
            .failsPerPollAtMost(timeouts);
      }
    }
  }
}
