package io.github.csihealth.csi.simulation;

import static io.grpc.Status.Code.DEADLINE_EXCEEDED;
import static io.grpc.Status.Code.INTERNAL;
import static io.grpc.Status.Code.NOT_FOUND;
import static io.grpc.Status.Code.OK;
import static io.grpc.Status.Code.RESOURCE_EXHAUSTED;
import static io.grpc.Status.Code.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.grpc.Status.Code;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * The bounds on waits and on failed calls, for one family of scenarios in each test. Times are
 * minutes. A volume's <i>wait</i> is how long a new fault of it could go unnoticed.
 *
 * <p>The bounds named {@code PROMISED_...} are promises of docs/behavior.md, and similar scenarios
 * are held to them too. The other bounds, including the bare numbers in assertions, only guard
 * against regressions, and a change of the schedule may raise them.
 *
 * <p>By default, each family has only small clusters. {@code -Dcsihealth.allScenarios} adds the
 * large ones, and {@code -Dcsihealth.pollerSeed} varies the latencies, the times and the failing
 * volumes.
 */
class PollerSimulationTest {
  private static final boolean RUNS_ALL = Boolean.getBoolean("csihealth.allScenarios");

  /**
   * When trouble begins for a running poller: between minutes 2 and 3. The factor is arbitrary, and
   * only gives different seeds different times.
   */
  private static final double ONSET = 2 + (0.37 * Scenario.SEED) % 1;

  /** A poll in a total outage makes fewer than 200 calls. */
  private static final int PROMISED_FAILURES = 199;

  /** The wait of a working or a new volume, and of any volume after an outage without a backoff. */
  private static final double PROMISED_WAIT = 2;

  /** A failing volume is called at least every eighth poll, which itself takes up to a minute. */
  private static final double PROMISED_WAIT_IN_BACKOFF = 9;

  /** The timeouts per poll in a total outage, with one concurrent call. */
  private static final int PROMISED_TIMEOUTS = 5;

  /** The wait of a working volume while more than half fail, for which nothing is promised. */
  private static final double WAIT_WHILE_MOST_FAIL = 4;

  /** The failed calls per poll for the volumes of other nodes, for which nothing is promised. */
  private static final int FAILURES_FOR_OTHER_NODES = 2 * PROMISED_FAILURES;

  /** The sidecar lists every five minutes. The extra tenth is for the calls themselves. */
  private static final double ONE_LIST_INTERVAL = 5.1;

  /** Without a list, the sidecar calls each volume every minute. */
  private static final double ONE_POLL_INTERVAL = 1.1;

  /** The mean of failed calls per poll while many volumes fail and others work. */
  private static final int FAILURES_IN_PARTIAL_OUTAGE = 300;

  /** Errors that arrive at once, unlike a timeout. */
  static final List<Code> PROMPT_ERRORS = List.of(INTERNAL, UNAVAILABLE, RESOURCE_EXHAUSTED);

  static final List<Rpcs> LISTS = List.of(Rpcs.HEALTH_LIST, Rpcs.LIST_VOLUMES);

  /** A part of the volumes, which are either the first or scattered. */
  private record Part(double share, boolean isScattered) {
    IntPredicate of(int size) {
      var volumes = new ArrayList<>(IntStream.range(0, size).boxed().toList());
      if (isScattered) {
        Collections.shuffle(volumes, new Random(977L * Scenario.SEED)); // An arbitrary factor.
      }
      return new HashSet<>(volumes.subList(0, (int) Math.round(size * share)))::contains;
    }
  }

  private static List<Part> parts(double... shares) {
    var parts = new ArrayList<Part>();
    for (double share : shares) {
      parts.add(new Part(share, /* isScattered= */ false));
      parts.add(new Part(share, /* isScattered= */ true));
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

  /**
   * The wait after a recovery. The poller blames INTERNAL on the volume, which backs off. It blames
   * UNAVAILABLE and RESOURCE_EXHAUSTED on the whole backend, so they cause no backoff.
   */
  private static double waitAfter(Code code) {
    return code == INTERNAL ? PROMISED_WAIT_IN_BACKOFF : PROMISED_WAIT;
  }

  /**
   * The wait of a volume that recovers among failing ones. In a large cluster, it grows with their
   * number.
   */
  private static double waitAmongFailing(int size) {
    int volumesPerMinuteOfWait = 30; // Only a guard against regressions.
    return Math.max(PROMISED_WAIT_IN_BACKOFF, size / volumesPerMinuteOfWait);
  }

  @ParameterizedTest
  @EnumSource
  void aGoodDayCostsOneListOrOneCallPerVolume(Rpcs rpcs) {
    for (int size : sizes(20, 10_000)) {
      Outcome outcome = new Scenario(size).offering(rpcs).measureWaitsBetween(0, 6);
      if (LISTS.contains(rpcs)) {
        outcome.assertWaitAtMost(ONE_LIST_INTERVAL).assertOnlyLists();
      } else {
        assertThat(outcome.assertWaitAtMost(ONE_POLL_INTERVAL).polls())
            .allMatch(poll -> poll.calls() == size);
      }
    }
  }

  // Outages

  /**
   * A poll stops after 180 failed per-volume calls. It stops after at most 60 if the failures add
   * to an overload or can lock an account, and sooner still after timeouts. The bounds leave room
   * for a failed list and its retry.
   */
  @ParameterizedTest
  @CsvSource({
    // code, maxFailures
    "INTERNAL, 182",
    "UNAVAILABLE, 70",
    "RESOURCE_EXHAUSTED, 70",
    "UNAUTHENTICATED, 70",
    "DEADLINE_EXCEEDED, 50"
  })
  void aTotalOutageCostsFewCalls(Code code, int maxFailures) {
    for (int size : sizes(200, 20, 10_000)) {
      for (Rpcs rpcs : Rpcs.values()) {
        new Scenario(size)
            .labeled(code)
            .offering(rpcs)
            .endingListsWith(minute -> code)
            .endingGetsWith((volume, minute) -> code)
            .countCallsUntil(16)
            .assertFailuresPerPollAtMost(maxFailures);
      }
    }
  }

  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void allVolumesAreCheckedSoonAfterAnOutage(Code code) {
    for (int size : sizes(50, 20, 200, 2000)) {
      for (double end : List.of(ONSET + 2, ONSET + 9, ONSET + 60)) {
        for (Rpcs rpcs : List.of(Rpcs.GET, Rpcs.NODE)) {
          new Scenario(size)
              .labeled(code, end)
              .offering(rpcs)
              .failing(code, (volume, minute) -> isBetween(minute, ONSET, end))
              .measureWaitFrom(end)
              .assertWaitAtMost(waitAfter(code))
              .assertFailuresPerPollAtMost(PROMISED_FAILURES);
        }
        // The same outage, but of only half of the volumes.
        IntPredicate isDown = new Part(0.5, /* isScattered= */ true).of(size);
        new Scenario(size)
            .labeled(code, end, "half")
            .failing(code, (volume, minute) -> isDown.test(volume) && isBetween(minute, ONSET, end))
            .watching(isDown)
            .measureWaitFrom(end)
            .assertWaitAtMost(waitAfter(code))
            .pollsFromMinute(ONSET + 1)
            .assertFailuresPerPollAtMost(PROMISED_FAILURES);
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
          new Scenario(size)
              .labeled(code, part, start)
              .failing(code, (volume, minute) -> minute >= start && isDown.test(volume))
              .watching(isDown.negate())
              .measureWaitsBetween(start, start + 8)
              .assertWaitAtMost(part.share > 0.5 ? WAIT_WHILE_MOST_FAIL : PROMISED_WAIT)
              .pollsFromMinute(start + 4)
              .assertFailuresPerPollAtMost(PROMISED_FAILURES);
        }
      }
    }
  }

  /** The volumes are on two arrays, of which the second has the upper half. */
  private static IntPredicate secondArrayOf(int size) {
    return volume -> volume >= size / 2;
  }

  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void anArrayReturnsWhileTheOtherStaysDown(Code code) {
    for (int size : sizes(200, 2000)) {
      IntPredicate isSecond = secondArrayOf(size);
      double recovery = 13;
      // After throttling, the wait is longer. Arrays that fail together share a limit on throttled
      // retries, and the array that stays down uses up that limit.
      double maxWait = code == RESOURCE_EXHAUSTED ? waitAmongFailing(size) : waitAfter(code);
      for (double start : List.of(ONSET, 10.0)) { // With the first array, or after it.
        new Scenario(size)
            .labeled(code, start)
            .failing(
                code,
                (volume, minute) ->
                    isSecond.test(volume) ? isBetween(minute, start, recovery) : minute > ONSET)
            .watching(isSecond)
            .measureWaitFrom(recovery)
            .assertWaitAtMost(maxWait)
            .assertMeanFailuresAtMost(FAILURES_IN_PARTIAL_OUTAGE);
      }
    }
  }

  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void anArrayThatFlapsDoesNotHideTheOther(Code code) {
    double minutesUp = ONSET; // So the first outage begins at the onset.
    for (int size : sizes(200, 2000)) {
      IntPredicate isSecond = secondArrayOf(size);
      new Scenario(size)
          .labeled(code)
          // The first array is up at the start of every five minutes, and down for the rest.
          .failing(code, (volume, minute) -> !isSecond.test(volume) && minute % 5 > minutesUp)
          .watching(isSecond)
          .measureWaitsBetween(ONSET, 14)
          .assertWaitAtMost(3)
          .assertMeanFailuresAtMost(FAILURES_IN_PARTIAL_OUTAGE);
    }
  }

  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void aFlakyArrayIsCheckedWhileTheOtherIsDown(Code code) {
    for (int size : sizes(200, 2000)) {
      IntPredicate isSecond = secondArrayOf(size);
      var luck = new Random(Scenario.SEED); // The second array fails one call in 100.
      new Scenario(size)
          .labeled(code)
          .failing(
              code,
              (volume, minute) ->
                  minute > ONSET && (!isSecond.test(volume) || luck.nextInt(100) == 0))
          .watching(isSecond)
          .measureWaitsBetween(ONSET, 14)
          .assertWaitAtMost(waitAmongFailing(size))
          .assertMeanFailuresAtMost(FAILURES_IN_PARTIAL_OUTAGE);
    }
  }

  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void aVolumeThatReturnsAloneGetsItsTurn(Code code) {
    double recovery = 12;
    for (int size : sizes(200, 2000)) {
      IntPredicate isDown = volume -> volume < size / 2;
      int firstWatched = 7; // The poller's order is random, so the number does not matter.
      // Six evenly spaced volumes. Three of them are down and return, and the others never fail.
      IntPredicate isWatched = volume -> volume % (size / 6) == firstWatched;
      new Scenario(size)
          .labeled(code)
          .failing(
              code,
              (volume, minute) ->
                  isDown.test(volume)
                      && minute > ONSET
                      && !(isWatched.test(volume) && minute > recovery))
          .watching(isWatched)
          .measureWaitFrom(recovery)
          .assertWaitAtMost(waitAmongFailing(size))
          .assertMeanFailuresAtMost(FAILURES_IN_PARTIAL_OUTAGE);
    }
  }

  /**
   * Without lists, the first poll still calls each volume, unless it is throttled. The bound on
   * failures then applies only to the later polls.
   */
  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void anOutageMayBeginAmongTheFirstCalls(Code code) {
    int callsBeforeOutage = 50;
    double recovery = 8;
    for (int size : sizes(200, 10_000)) {
      for (Rpcs rpcs : Rpcs.values()) {
        var calls = new AtomicInteger();
        boolean firstPollCallsAll = !LISTS.contains(rpcs) && code != RESOURCE_EXHAUSTED;
        new Scenario(size)
            .labeled(code)
            .offering(rpcs)
            .endingListsWith(minute -> minute < recovery ? code : OK)
            .failing(
                code,
                (volume, minute) ->
                    calls.getAndIncrement() >= callsBeforeOutage && minute < recovery)
            .measureWaitFrom(recovery)
            .assertWaitAtMost(LISTS.contains(rpcs) ? ONE_LIST_INTERVAL : waitAfter(code))
            .pollsFromMinute(firstPollCallsAll ? 1 : 0)
            .assertFailuresPerPollAtMost(PROMISED_FAILURES);
      }
    }
  }

  // Lists

  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void deadVolumesDoNotSlowDownTheCallsInPlaceOfABrokenList(Code code) {
    // The first failures after the onset look like a used-up quota, so the poller pauses for its
    // list interval. Those pauses are over by this minute.
    double fallbackHasSettled = 17;
    for (int size : sizes(200, 2000)) {
      for (Rpcs rpcs : LISTS) {
        for (int dead : List.of(0, 1, size / 2)) {
          new Scenario(size)
              .labeled(code, dead)
              .offering(rpcs)
              .endingListsWith(minute -> minute > ONSET ? code : OK)
              .failing(code, (volume, minute) -> volume < dead)
              .watching(volume -> volume >= dead)
              .measureWaitsBetween(fallbackHasSettled, fallbackHasSettled + 6)
              .assertWaitAtMost(PROMISED_WAIT)
              .pollsFromMinute(fallbackHasSettled)
              .assertFailuresPerPollAtMost(PROMISED_FAILURES);
        }
      }
    }
  }

  /**
   * All volumes have a stored fault that the lists omit, so each needs its own call. Only the call
   * for volume 0 succeeds. That volume gets its PVC later than the others.
   */
  @ParameterizedTest
  @FieldSource("PROMPT_ERRORS")
  void aNewRecoveryIsConfirmedAmongFailingOnes(Code code) {
    double arrival = 19;
    for (int size : sizes(200, 2000)) {
      for (Rpcs rpcs : LISTS) {
        new Scenario(size)
            .labeled(code)
            .offering(rpcs)
            .unhealthyButUnlisted(volume -> true)
            .havingPvc((volume, minute) -> volume > 0 || minute > arrival)
            .failing(code, (volume, minute) -> volume > 0)
            .watching(volume -> volume == 0)
            .measureWaitFrom(arrival)
            .assertWaitAtMost(PROMISED_WAIT)
            .assertFailuresPerPollAtMost(PROMISED_FAILURES);
      }
    }
  }

  // A controller plugin on each node, which fails for the volumes of other nodes

  static final List<Code> ERRORS_FOR_OTHER_NODES = List.of(NOT_FOUND, INTERNAL, UNAVAILABLE);

  /** A node has 1% of the volumes, but at least three. */
  private static IntPredicate ownVolumesOf(int size) {
    return new Part(Math.max(0.01, 3.0 / size), /* isScattered= */ true).of(size);
  }

  /** NOT_FOUND is no sign of an outage, so it does not limit the calls. */
  private static int failuresOnANode(Code code, int size) {
    return code == NOT_FOUND ? size : FAILURES_FOR_OTHER_NODES;
  }

  @ParameterizedTest
  @FieldSource("ERRORS_FOR_OTHER_NODES")
  void aNodeFindsItsOwnVolumesAtStartup(Code code) {
    double endOfWarmUp = 8;
    for (int size : sizes(200, 50, 2000, 5000)) {
      IntPredicate isOwn = ownVolumesOf(size);
      new Scenario(size)
          .labeled(code)
          .failing(code, (volume, minute) -> !isOwn.test(volume))
          .watching(isOwn)
          .measureWaitsBetween(0, 12)
          .assertWaitAtMost(6)
          .pollsFromMinute(endOfWarmUp)
          .assertFailuresPerPollAtMost(failuresOnANode(code, size));
    }
  }

  @ParameterizedTest
  @FieldSource("ERRORS_FOR_OTHER_NODES")
  void aNodeFindsItsOwnVolumesAgainAfterAnOutage(Code code) {
    double endOfWarmUp = 8;
    double recovery = 30;
    for (int size : sizes(200, 50, 2000, 5000)) {
      IntPredicate isOwn = ownVolumesOf(size);
      for (double start : List.of(6.0, 27.0)) { // A long outage, and a short one.
        new Scenario(size)
            .labeled(code, start)
            // The volumes of other nodes come later, when the poller has already found its own.
            .havingPvc((volume, minute) -> isOwn.test(volume) || minute > ONSET)
            .endingGetsWith((volume, minute) -> {
              if (isBetween(minute, start, recovery)) {
                return UNAVAILABLE;
              }
              return isOwn.test(volume) ? OK : code;
            })
            .watching(isOwn)
            .measureWaitsBetween(recovery, recovery + 3)
            .assertWaitAtMost(PROMISED_WAIT)
            .pollsFromMinute(endOfWarmUp)
            .assertFailuresPerPollAtMost(failuresOnANode(code, size));
      }
    }
  }

  @ParameterizedTest
  @FieldSource("ERRORS_FOR_OTHER_NODES")
  void aNodeFindsItsFirstVolume(Code code) {
    double arrival = 10 + ONSET;
    for (int size : sizes(200, 50, 2000, 5000)) {
      new Scenario(size)
          .labeled(code)
          .havingPvc((volume, minute) -> volume > 0 || minute > arrival)
          .failing(code, (volume, minute) -> volume > 0)
          .watching(volume -> volume == 0)
          .measureWaitFrom(arrival)
          .assertWaitAtMost(PROMISED_WAIT)
          .assertMeanFailuresAtMost(failuresOnANode(code, size));
    }
  }

  // Rate limits

  /** The last minute in which the tests of a quota measure waits. */
  private static final double END_OF_QUOTA_RUN = 40;

  /** A cluster, the requests that its backend grants per minute, and those that a list takes. */
  private record Limit(int size, int perMinute, int perList) {}

  private static List<Limit> limits() {
    return Stream.of(
            // size, perMinute, perList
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
    return new Scenario(limit.size)
        .labeled(limit, code)
        .failing(code, (volume, minute) -> !quota.tryAcquire(minute));
  }

  @ParameterizedTest
  @EnumSource
  void aQuotaIsSharedBetweenAllVolumes(Quota.Kind kind) {
    double endOfWarmUp = 10;
    for (Limit limit : limits()) {
      for (Host host : List.of(Host.SIDECAR, Host.MONITOR)) {
        // How many times as many calls the poller needs as the quota allows.
        double shortage = limit.size / host.perVolumeInterval / limit.perMinute;
        double maxWait = 10 + 6 * shortage; // Only a guard against regressions.
        throttled(limit, new Quota(kind, limit.perMinute), RESOURCE_EXHAUSTED)
            .polledBy(host)
            .measureWaitsBetween(endOfWarmUp, END_OF_QUOTA_RUN)
            .assertWaitAtMost(maxWait)
            .pollsFromMinute(endOfWarmUp)
            .assertMeanFailuresAtMost(350);
      }
    }
  }

  @Test
  void throttledRetriesSlowAPollDownToAboutHalfItsSpeed() {
    List<Outcome.Poll> polls =
        new Scenario(50)
            .endingGetsWith((volume, minute) -> RESOURCE_EXHAUSTED)
            .countCallsUntil(5)
            .polls();
    // The poll would take one minute without throttling.
    assertThat(polls.get(2).start() - polls.get(1).start()).isBetween(1.5, 2.0);
  }

  /** Waits have no bound here, as the manual says. */
  @ParameterizedTest
  @EnumSource
  void aQuotaThatIsReportedAsAnotherErrorStillSlowsTheCalls(Quota.Kind kind) {
    double endOfWarmUp = 10;
    for (Limit limit : limits()) {
      throttled(limit, new Quota(kind, limit.perMinute), INTERNAL)
          .countCallsUntil(END_OF_QUOTA_RUN)
          .pollsFromMinute(endOfWarmUp)
          .assertMeanFailuresAtMost(0.4 * limit.size);
    }
  }

  @ParameterizedTest
  @EnumSource
  void listsWorkAgainOnceAnotherClientHasLeftTheQuota(Quota.Kind kind) {
    double otherClientArrives = 9;
    double otherClientLeaves = 16;
    double maxWait = 11;
    for (Limit limit : limits()) {
      for (Host host : List.of(Host.SIDECAR, Host.MONITOR)) {
        for (Code code : List.of(RESOURCE_EXHAUSTED, INTERNAL)) {
          for (Rpcs rpcs : LISTS) {
            var quota = new Quota(kind, limit.perMinute);
            throttled(limit, quota, code)
                .offering(rpcs)
                .polledBy(host)
                .endingListsWith(minute -> {
                  if (isBetween(minute, otherClientArrives, otherClientLeaves)) {
                    quota.exhaust(minute);
                  }
                  return quota.tryAcquire(limit.perList, minute) ? OK : code;
                })
                .measureWaitsBetween(otherClientLeaves, END_OF_QUOTA_RUN)
                .assertWaitAtMost(maxWait)
                .pollsFromMinute(otherClientLeaves + maxWait)
                .assertOnlyLists();
          }
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void theAuditLeavesEnoughOfAQuotaForEachList(Quota.Kind kind) {
    for (int perMinute : List.of(9, 12, 15, 20, 27, 40, 70)) {
      for (Host host : List.of(Host.SIDECAR, Host.MONITOR)) {
        for (Code code : List.of(RESOURCE_EXHAUSTED, INTERNAL)) {
          var limit = new Limit(/* size= */ 50, perMinute, /* perList= */ 3);
          var quota = new Quota(kind, limit.perMinute);
          Outcome outcome =
              throttled(limit, quota, code)
                  .offering(Rpcs.HEALTH_LIST)
                  .polledBy(host)
                  .endingListsWith(minute -> quota.tryAcquire(limit.perList, minute) ? OK : code)
                  .countCallsUntil(240);
          outcome.assertOnlyLists();
          assertThat(outcome.polls().stream().mapToInt(Outcome.Poll::auditCalls).sum())
              .as("the audit goes on")
              .isGreaterThan(outcome.polls().size() / 2);
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"SIDECAR, 45", "MONITOR, 343"})
  void theAuditReachesItsFullSizeSoonerIfPollsAreRarer(Host host, int minute) {
    List<Outcome.Poll> polls =
        new Scenario(50).offering(Rpcs.HEALTH_LIST).polledBy(host).countCallsUntil(360).polls();

    Outcome.Poll firstFull =
        polls.stream().filter(poll -> poll.auditCalls() == 32).findFirst().orElseThrow();
    assertThat(firstFull.start()).isCloseTo(minute, within(3.0));
  }

  @ParameterizedTest
  @EnumSource
  void aThrottledArrayDoesNotHideAnother(Quota.Kind kind) {
    for (int size : sizes(200, 1000)) {
      var quota = new Quota(kind, size / 8.0); // A quarter of what the first array needs.
      new Scenario(size)
          .failing(
              RESOURCE_EXHAUSTED,
              (volume, minute) -> volume < size / 2 && !quota.tryAcquire(minute))
          .watching(volume -> volume >= size / 2)
          .measureWaitsBetween(0, 20)
          .assertWaitAtMost(3)
          .assertMeanFailuresAtMost(PROMISED_FAILURES);
    }
  }

  @ParameterizedTest
  @EnumSource
  void deadVolumesDoNotUseUpTheQuota(Quota.Kind kind) {
    double endOfWarmUp = 20;
    for (int size : sizes(200, 1000)) {
      // A fifth of the volumes work. The quota is enough for those, but not for all volumes.
      var quota = new Quota(kind, 0.3 * size);
      IntPredicate works = volume -> volume % 5 == 0;
      new Scenario(size)
          .endingGetsWith((volume, minute) -> {
            if (!quota.tryAcquire(minute)) {
              return RESOURCE_EXHAUSTED;
            }
            return works.test(volume) ? OK : INTERNAL;
          })
          .watching(works)
          .measureWaitsBetween(endOfWarmUp, END_OF_QUOTA_RUN)
          .assertWaitAtMost(12)
          .pollsFromMinute(endOfWarmUp)
          .assertMeanFailuresAtMost(150)
          .assertFailuresPerPollAtMost(250);
    }
  }

  // Timeouts

  @ParameterizedTest
  @CsvSource({
    // host, maxTimeouts
    "SIDECAR_WITH_ONE_CALL, " + PROMISED_TIMEOUTS,
    "SIDECAR, 50",
    "MONITOR, 110"
  })
  void aSilentBackendCostsFewTimeouts(Host host, int maxTimeouts) {
    double recovery = 30;
    for (int size : sizes(20, 200, 1000)) {
      new Scenario(size)
          .polledBy(host)
          .failing(DEADLINE_EXCEEDED, (volume, minute) -> isBetween(minute, ONSET, recovery))
          .measureWaitFrom(recovery)
          .assertWaitAtMost(PROMISED_WAIT)
          .assertFailuresPerPollAtMost(maxTimeouts);
    }
  }

  @ParameterizedTest
  @CsvSource({
    // rpcs, host, maxTimeouts
    "GET, SIDECAR_WITH_ONE_CALL, " + PROMISED_TIMEOUTS,
    "GET, SIDECAR, 50",
    "NODE, MONITOR, 110"
  })
  void volumesThatTimeOutDelayTheOthersOnlyAtFirst(Rpcs rpcs, Host host, int maxTimeouts) {
    for (int size : sizes(20, 200, 1000)) {
      for (Part part : parts(0.1, 0.5, 0.9)) {
        IntPredicate isDown = part.of(size);
        Scenario scenario =
            new Scenario(size)
                .labeled(part)
                .offering(rpcs)
                .polledBy(host)
                .failing(
                    DEADLINE_EXCEEDED, (volume, minute) -> minute > ONSET && isDown.test(volume))
                .watching(isDown.negate());
        double timeoutMinutes = 0.25; // The default of 15 seconds.
        double timeForAllTimeouts = size * part.share * timeoutMinutes / host.maxCalls;
        // The working volumes are delayed until each failing volume has timed out once. Nothing is
        // promised about that delay, so the test allows twice the time of those timeouts.
        double allowedDelay = 2 * timeForAllTimeouts;
        double waitAtOnset = PROMISED_WAIT + allowedDelay;
        scenario.measureWaitsBetween(ONSET, ONSET + 2).assertWaitAtMost(waitAtOnset);
        double endOfWarmUp = 10;
        double afterFirstTimeouts = endOfWarmUp + allowedDelay;
        scenario
            .measureWaitsBetween(afterFirstTimeouts, afterFirstTimeouts + 20)
            .assertWaitAtMost(3)
            .pollsFromMinute(afterFirstTimeouts)
            .assertFailuresPerPollAtMost(maxTimeouts);
      }
    }
  }
}
