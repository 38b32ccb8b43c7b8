package io.github.csihealth.testkit.conformance;

import static com.google.common.base.Preconditions.checkState;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.driver.FakeDriver.health;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterators;
import com.google.protobuf.UnknownFieldSet;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.CreateVolumeResponse;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodePublishVolumeResponse;
import io.github.csihealth.csi.v1.Volume;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.support.DynamicTestTimeout;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Crosses each way to misreport a change, or to report it late but honestly, with each RPC. */
@Timeout(600)
@ExtendWith(DynamicTestTimeout.class)
class LyingDriversTest {

  static final String FOLLOWS = "follows repeated faults and repairs";
  static final String APART = "keeps the health of two volumes apart";
  static final String OUTAGE = "hides no fault during a backend outage, and works again after it";
  static final String FIRST = "reports a fault that precedes its first poll";
  static final String CATCHES_UP =
      "reports faults and repairs that happened during a backend outage";

  private static final List<String> VOLUMES = List.of("a", "b", "c");
  private static final String STORAGE = "";
  private static final List<HealthView> VIEWS =
      Stream.concat(CurrentView.ALL.stream(), LegacyView.ALL.stream()).toList();

  @AutoClose private final FakeDriver fake = FakeDriver.start();

  /** The storage system, and the memory of the driver in front of it. */
  private static class Backend implements FaultInjector {
    final Set<String> faulty = new HashSet<>();
    final Set<String> repaired = new HashSet<>();
    final Map<String, Boolean> cache = new HashMap<>();
    final Set<String> alerts = new HashSet<>(); // These miss the events during an outage.
    Status error = Status.UNAVAILABLE;
    boolean isAway;
    int outages;
    int readsSinceChange;

    boolean read(String volumeId) {
      if (isAway) {
        throw error.asRuntimeException();
      }
      return faulty.contains(volumeId);
    }

    boolean readAndCache(String volumeId) {
      cache.put(volumeId, read(volumeId));
      return cache.get(volumeId);
    }

    /** Returns this value for ever, once it has been read. */
    boolean keep(boolean value, String volumeId) {
      return cache.getOrDefault(volumeId, !value) == value ? value : readAndCache(volumeId);
    }

    @Override
    public void degradeVolume(String volumeId) {
      faulty.add(volumeId);
      if (!isAway) {
        alerts.add(volumeId);
      }
      readsSinceChange = 0;
    }

    @Override
    public void recoverVolume(String volumeId) {
      faulty.remove(volumeId);
      if (!isAway) {
        alerts.remove(volumeId);
      }
      repaired.add(volumeId);
      readsSinceChange = 0;
    }

    @Override
    public void degradeStorage() {
      degradeVolume(STORAGE);
    }

    @Override
    public void recoverStorage() {
      recoverVolume(STORAGE);
    }

    @Override
    public void disconnectBackend() {
      isAway = true;
      readsSinceChange = 0;
    }

    @Override
    public void reconnectBackend() {
      isAway = false;
      outages++;
      readsSinceChange = 0;
    }
  }

  /** Decides whether a driver reports a fault for a volume. */
  private interface Source {
    boolean hasFault(Backend backend, String volumeId);
  }

  private record Bug(String name, String rule, Source source) {}

  private static final List<Bug> BUGS =
      List.of(
          new Bug("caches healthy", FOLLOWS, (b, id) -> b.keep(false, id)),
          new Bug("caches a fault", FOLLOWS, (b, id) -> b.keep(true, id)),
          new Bug(
              "misses a second fault", FOLLOWS, (b, id) -> b.read(id) && !b.repaired.contains(id)),
          new Bug(
              "reports a fault once",
              FOLLOWS,
              (b, id) -> b.read(id) && b.cache.put(id + b.repaired, true) == null),
          new Bug("spreads a fault to all", APART, (b, id) -> !b.faulty.isEmpty()),
          new Bug("spreads a fault backward", APART, (b, id) -> b.read(id) || b.read(next(id))),
          new Bug("blames the next volume", APART, (b, id) -> b.read(next(next(id)))),
          new Bug("blames the previous volume", APART, (b, id) -> b.read(next(id))),
          new Bug("clears all on one repair", APART, (b, id) -> b.read(id) && b.repaired.isEmpty()),
          new Bug(
              "reports only one fault",
              APART,
              (b, id) -> b.read(id) && b.faulty.iterator().next().equals(id)),
          new Bug("takes an error for healthy", OUTAGE, (b, id) -> !b.isAway && b.read(id)),
          new Bug(
              "takes an error for NOT_FOUND",
              OUTAGE,
              (b, id) -> b.isAway ? fail(Status.NOT_FOUND) : b.read(id)),
          new Bug(
              "loses healthy volumes",
              OUTAGE,
              (b, id) -> b.isAway && b.faulty.isEmpty() ? fail(Status.NOT_FOUND) : b.read(id)),
          new Bug(
              "gives up after five errors",
              OUTAGE,
              (b, id) -> !(b.isAway && ++b.readsSinceChange > 5) && b.read(id)),
          new Bug(
              "refreshes a snapshot to empty",
              OUTAGE,
              (b, id) -> b.isAway ? ++b.readsSinceChange < 8 && b.faulty.contains(id) : b.read(id)),
          new Bug(
              "fails for ever",
              OUTAGE,
              (b, id) -> b.outages > 0 ? fail(Status.UNAVAILABLE) : b.read(id)),
          new Bug(
              "freezes with a fault",
              OUTAGE,
              (b, id) -> b.outages > 0 ? b.cache.get(id) : b.readAndCache(id)),
          new Bug("freezes while healthy", OUTAGE, (b, id) -> b.outages < 2 && b.read(id)),
          new Bug("does not resync", CATCHES_UP, (b, id) -> b.alerts.contains(id)),
          new Bug(
              "resyncs only faults",
              CATCHES_UP,
              (b, id) -> {
                if (b.read(id)) {
                  b.alerts.add(id);
                }
                return b.alerts.contains(id);
              }));

  private static String next(String volumeId) {
    return VOLUMES.get((VOLUMES.indexOf(volumeId) + 1) % VOLUMES.size());
  }

  private static boolean fail(Status status) {
    throw status.asRuntimeException();
  }

  @TestFactory
  @Execution(ExecutionMode.SAME_THREAD)
  List<DynamicTest> eachBugFailsOnEachRpc() {
    var tests = new ArrayList<DynamicTest>();
    for (HealthView view : VIEWS) {
      for (Bug bug : BUGS) {
        if (view.call() != HealthCall.STORAGE || !bug.rule.equals(APART)) {
          tests.add(
              DynamicTest.dynamicTest(
                  view + " " + bug.name,
                  () -> {
                    var conformance = driver(view, new Backend(), bug.source);
                    // Without time to wait, an outage ends after its first poll.
                    boolean isLate = bug.name.matches("gives up.*|refreshes.*");
                    conformance.overrideRecoveryTime(
                        isLate ? Duration.ofMinutes(1) : Duration.ZERO);
                    // An injector can cause the same, unless the faulty volume looks healthy.
                    boolean isAmbiguous = bug.rule.equals(APART) && !bug.name.startsWith("blames");
                    assertVerdict(
                        check(conformance, view, bug.rule),
                        isAmbiguous ? Verdict.WARN : Verdict.FAIL);
                  }));
        }
      }
    }
    return tests;
  }

  @TestFactory
  @Execution(ExecutionMode.SAME_THREAD)
  Stream<DynamicTest> honestDriversPass() {
    return VIEWS.stream().map(view -> DynamicTest.dynamicTest(view.toString(), () -> passes(view)));
  }

  private void passes(HealthView view) {
    for (Status.Code code : Status.Code.values()) {
      if (code != Status.Code.OK && code != Status.Code.NOT_FOUND) {
        var backend = new Backend();
        backend.error = code.toStatus();
        assertVerdict(check(driver(view, backend, Backend::read), view, OUTAGE), Verdict.PASS);
      }
    }
    Source lastKnown = (b, id) -> b.isAway ? b.cache.get(id) : b.readAndCache(id);
    assertVerdict(check(driver(view, new Backend(), lastKnown), view, OUTAGE), Verdict.PASS);
    for (String rule : List.of(FIRST, CATCHES_UP)) {
      assertVerdict(check(driver(view, new Backend(), lastKnown), view, rule), Verdict.PASS);
    }
  }

  @Test
  void theFirstPollIsNoBaseline() {
    Source baselined = (b, id) -> !b.cache.merge(id, b.read(id), Boolean::logicalAnd) && b.read(id);
    for (HealthView view : VIEWS) {
      var conformance = driver(view, new Backend(), baselined);
      if (view.equals(new CurrentView(HealthCall.GET))) {
        conformance = creatingDriver(view, baselined);
      }
      // No earlier rule may use up the first poll.
      conformance
          .volumeConditions()
          .selectedRules()
          .takeWhile(rule -> !rule.name().equals(view + " " + FIRST))
          .filter(rule -> rule.name().matches("(Health calls|" + view + ") .*"))
          .forEach(conformance::check);
      RuleResult result = check(conformance, view, FIRST);
      assertVerdict(result, Verdict.FAIL);
      assertThat(result.detail()).startsWith("after a fault that preceded the first poll");
    }
  }

  @Test
  void aColdCacheIsNotHealthyDuringAnOutage() {
    Source assumesHealthy =
        (b, id) -> b.isAway ? b.cache.getOrDefault(id, false) : b.readAndCache(id);
    Source failsIfCold =
        (b, id) -> b.isAway && b.cache.containsKey(id) ? b.cache.get(id) : b.readAndCache(id);
    Source snapshot = (b, id) -> b.alerts.contains(id);
    for (HealthView view : VIEWS.stream().filter(HealthView::isPerVolume).toList()) {
      Function<Source, RuleResult> check =
          source -> check(creatingDriver(view, source), view, OUTAGE);
      assertVerdict(check.apply(assumesHealthy), Verdict.FAIL);
      assertVerdict(check.apply(failsIfCold), Verdict.PASS);
      assertVerdict(check.apply(snapshot), Verdict.PASS);

      // The driver may know an existing volume's health from before the rule.
      var warm = new Backend();
      VOLUMES.forEach(warm::readAndCache);
      assertVerdict(check(driver(view, warm, failsIfCold), view, OUTAGE), Verdict.PASS);
    }
  }

  @Test
  void anInjectorNeedNotWorkDuringAnOutage() {
    for (HealthView view : VIEWS) {
      for (Backend backend : limitedInjectors()) {
        RuleResult result = check(driver(view, backend, Backend::read), view, CATCHES_UP);
        assertVerdict(result, Verdict.SKIPPED);
        assertThat(result.detail()).startsWith("not enabled: ").contains("during a backend outage");
        assertThat(backend.faulty).isEmpty();
        assertThat(backend.isAway).isFalse();
      }
    }
  }

  /** During an outage, these fail before any change, after a fault, and before a repair. */
  private static List<Backend> limitedInjectors() {
    return List.of(
        new Backend() {
          @Override
          public void degradeVolume(String volumeId) {
            checkState(!isAway, "unreachable");
            super.degradeVolume(volumeId);
          }

          @Override
          public void recoverVolume(String volumeId) {
            checkState(faulty.contains(volumeId), "nothing to repair");
            super.recoverVolume(volumeId);
          }
        },
        new Backend() {
          @Override
          public void degradeVolume(String volumeId) {
            super.degradeVolume(volumeId);
            checkState(!isAway, "timed out waiting for the driver");
          }
        },
        new Backend() {
          @Override
          public void recoverVolume(String volumeId) {
            checkState(!isAway, "unreachable");
            super.recoverVolume(volumeId);
          }
        });
  }

  /** Returns the check of a driver on which the suite creates and publishes its own volumes. */
  private DriverConformance creatingDriver(HealthView view, Source source) {
    Iterator<String> ids = Iterators.cycle(VOLUMES);
    fake.answer(
            ControllerGrpc.getCreateVolumeMethod(),
            request ->
                CreateVolumeResponse.newBuilder()
                    .setVolume(Volume.newBuilder().setVolumeId(ids.next()))
                    .build())
        .answer(
            NodeGrpc.getNodePublishVolumeMethod(),
            request -> NodePublishVolumeResponse.getDefaultInstance());
    var canCreate =
        Lie.changing(
            CsiMethods.CONTROLLER_GET_CAPABILITIES,
            response -> {
              var more = response.toBuilder();
              more.addCapabilitiesBuilder().getRpcBuilder().setType(RPC.Type.CREATE_DELETE_VOLUME);
              return more.build();
            });
    return driver(view, new Backend(), source, canCreate).volumes(List.of()).volumePaths(Map.of());
  }

  @Test
  void aDriverMayShowAChangeLate() {
    HealthView view = CurrentView.ALL.get(0);
    Source lagging =
        (b, id) -> b.readsSinceChange++ == 0 ? b.cache.getOrDefault(id, false) : b.readAndCache(id);
    for (String rule : List.of(FOLLOWS, APART, OUTAGE)) {
      var conformance = driver(view, new Backend(), lagging);
      conformance.overrideRecoveryTime(Duration.ofMinutes(1));
      assertVerdict(check(conformance, view, rule), Verdict.PASS);
    }
  }

  @Test
  void aPollThatOutlastsTheTimeForAChangeIsFollowedByAnother() {
    HealthView view = CurrentView.ALL.get(0);
    Source lagging =
        (b, id) -> b.readsSinceChange++ == 0 ? b.cache.getOrDefault(id, false) : b.readAndCache(id);
    var conformance = driver(view, new Backend(), lagging);
    conformance.overrideRecoveryTime(Duration.ofNanos(3));
    assertVerdict(check(conformance, view, FOLLOWS), Verdict.PASS);
  }

  @Test
  void aListMayNotEndEarlyIfTheOutageBeginsBetweenPages() {
    HealthView view = new CurrentView(HealthCall.LIST);
    var endsEarly =
        Lie.about(
            CsiMethods.LIST_VOLUME_HEALTH,
            (request, good) -> {
              try {
                return good.apply(request);
              } catch (StatusRuntimeException e) {
                if (request.getStartingToken().isEmpty()) {
                  throw e;
                }
                return FakeDriver.page("");
              }
            });
    RuleResult result = check(driver(view, new Backend(), Backend::read, endsEarly), view, OUTAGE);
    assertVerdict(result, Verdict.FAIL);
    assertThat(result.detail()).contains("volume b has a fault, but looks healthy: the list omits");
  }

  @Test
  void aListMayLoseNoneOfItsVolumes() {
    var view = new CurrentView(HealthCall.LIST);
    for (String lost : VOLUMES) {
      Source losing = (b, id) -> b.faulty.contains(id) && !(b.isAway && id.equals(lost));
      assertVerdict(check(driver(view, new Backend(), losing), view, OUTAGE), Verdict.FAIL);
    }
    var twoVolumes = driver(view, new Backend(), Backend::read).volumes(List.of("a", "b"));
    assertVerdict(check(twoVolumes, view, OUTAGE), Verdict.PASS);
  }

  @Test
  void unknownStatusesAloneAreHonestOnlyForTheController() {
    VolumeHealth unknown = health("a", entry(0, "HealthUnknown", ""));
    var get =
        Lie.insteadOf(
            Status.Code.UNAVAILABLE,
            CsiMethods.GET_VOLUME_HEALTH,
            request ->
                ControllerGetVolumeHealthResponse.newBuilder().setVolumeHealth(unknown).build());
    var node =
        Lie.insteadOf(
            Status.Code.UNAVAILABLE,
            CsiMethods.NODE_GET_VOLUME_HEALTH,
            request -> NodeGetVolumeHealthResponse.newBuilder().setVolumeHealth(unknown).build());
    var view = new CurrentView(HealthCall.GET);
    assertVerdict(
        check(driver(view, new Backend(), Backend::read, get), view, OUTAGE), Verdict.PASS);
    view = new CurrentView(HealthCall.NODE);
    assertVerdict(
        check(driver(view, new Backend(), Backend::read, node), view, OUTAGE), Verdict.FAIL);
  }

  /** The statuses 1 to 3 are Degraded, Inaccessible and DataLoss. */
  @ParameterizedTest
  @CsvSource({
    "3 Lost, 1 ApiDown,       0 HealthUnknown, WARN, loses a condition",
    "1 Slow, 1 ApiDown,       0 HealthUnknown, WARN, loses a condition",
    "3 Lost, 0 HealthUnknown, 0 HealthUnknown, WARN, loses a condition",
    "3 Lost, 3 Lost,          3 Lost,          WARN, gains a DataLoss",
    "3 Lost, 3 Lost,          1 ApiDown,       PASS, ''",
    "1 Slow, 2 ArrayDown,     2 ArrayDown,     PASS, ''"
  })
  void anOutageNeitherEndsAFaultNorLosesData(
      String fault, String faultyInOutage, String healthyInOutage, Verdict verdict, String detail) {
    var backend = new Backend();
    var list =
        Lie.about(
            CsiMethods.LIST_VOLUME_HEALTH,
            (request, good) -> {
              var page = FakeDriver.page("").toBuilder();
              for (String id : VOLUMES) {
                if (backend.faulty.contains(id)) {
                  page.addEntries(withCondition(id, backend.isAway ? faultyInOutage : fault));
                } else if (backend.isAway) {
                  page.addEntries(withCondition(id, healthyInOutage));
                }
              }
              return page.build();
            });
    var view = new CurrentView(HealthCall.LIST);

    RuleResult result = check(driver(view, backend, Backend::read, list), view, OUTAGE);

    assertVerdict(result, verdict);
    assertThat(result.detail()).contains(detail);
  }

  private static VolumeHealth withCondition(String volumeId, String statusAndReason) {
    int status = Integer.parseInt(statusAndReason.substring(0, 1));
    return health(volumeId, entry(status, statusAndReason.substring(2), ""));
  }

  @Test
  void theMarkersOfARepeatedFindingAreValid() {
    VolumeHealth repeated =
        health(
            "a",
            entry(3, "Lost", ""),
            entry(0, "LastKnownHealth", ""),
            entry(0, "HealthUnknown", ""));
    assertThat(Report.of(repeated).problems()).isEmpty();
  }

  private static void assertVerdict(RuleResult result, Verdict verdict) {
    assertThat(result.verdict()).as("%s", result).isEqualTo(verdict);
  }

  private static RuleResult check(DriverConformance conformance, HealthView view, String name) {
    return conformance.check(
        Stream.of(ChangeRules.ofFirstPolls(List.of(view)), ChangeRules.of(List.of(view)))
            .flatMap(List::stream)
            .filter(rule -> rule.name().endsWith(name))
            .findFirst()
            .orElseThrow());
  }

  /** Returns the check of a driver whose RPC reports what the source says. */
  private DriverConformance driver(
      HealthView view, Backend backend, Source source, ClientInterceptor... more) {
    VOLUMES.forEach(fake::healthy);
    if (view instanceof LegacyView) {
      fake.playVolumeConditions().playNodeVolumeConditions();
    }
    var channel = ClientInterceptors.intercept(fake.channel(), serving(view, backend, source));
    var conformance =
        DriverConformance.of(ClientInterceptors.intercept(channel, more))
            .faults(backend)
            .volumes(VOLUMES)
            .volumePaths(Map.of("a", "/a", "b", "/b", "c", "/c"));
    conformance.overrideRecoveryTime(Duration.ZERO);
    return conformance;
  }

  private static ClientInterceptor serving(HealthView view, Backend backend, Source source) {
    Function<String, VolumeHealth> health =
        id -> source.hasFault(backend, id) ? health(id, entry(1, "ReplicaDown", "")) : health(id);
    Function<String, UnknownFieldSet> condition = health.andThen(HealthMapping::toVolumeCondition);
    return switch (view.toString()) {
      case "ControllerGetVolumeHealth" ->
          Lie.about(
              CsiMethods.GET_VOLUME_HEALTH,
              (request, good) ->
                  ControllerGetVolumeHealthResponse.newBuilder()
                      .setVolumeHealth(health.apply(request.getVolumeId()))
                      .build());
      case "NodeGetVolumeHealth" ->
          Lie.about(
              CsiMethods.NODE_GET_VOLUME_HEALTH,
              (request, good) ->
                  NodeGetVolumeHealthResponse.newBuilder()
                      .setVolumeHealth(health.apply(request.getVolumeId()))
                      .build());
      case "NodeGetStorageHealth" ->
          Lie.about(
              CsiMethods.NODE_GET_STORAGE_HEALTH,
              (request, good) -> {
                var response = NodeGetStorageHealthResponse.newBuilder();
                if (source.hasFault(backend, STORAGE)) {
                  response.addBackendHealthBuilder().setStatusValue(1).setReason("PathLost");
                }
                return response.build();
              });
      case "ControllerListVolumeHealth" ->
          Lie.about(
              CsiMethods.LIST_VOLUME_HEALTH,
              (request, good) ->
                  page(
                      request.getStartingToken(),
                      request.getMaxEntries(),
                      (ids, next) ->
                          FakeDriver.page(
                              next, ids.stream().map(health).toArray(VolumeHealth[]::new))));
      case "ListVolumes" ->
          Lie.about(
              CsiMethods.LIST_VOLUMES,
              (request, good) ->
                  page(
                      request.getStartingToken(),
                      request.getMaxEntries(),
                      (ids, next) -> {
                        var response = ListVolumesResponse.newBuilder().setNextToken(next);
                        for (String id : ids) {
                          var entry = response.addEntriesBuilder();
                          entry.getVolumeBuilder().setVolumeId(id);
                          entry.getStatusBuilder().setUnknownFields(condition.apply(id));
                        }
                        return response.build();
                      }));
      case "ControllerGetVolume" ->
          Lie.about(
              CsiMethods.GET_VOLUME,
              (request, good) -> {
                var response = ControllerGetVolumeResponse.newBuilder();
                response
                    .getStatusBuilder()
                    .setUnknownFields(condition.apply(request.getVolumeId()));
                return response.build();
              });
      default ->
          Lie.about(
              CsiMethods.NODE_GET_VOLUME_STATS,
              (request, good) ->
                  NodeGetVolumeStatsResponse.newBuilder()
                      .setUnknownFields(condition.apply(request.getVolumeId()))
                      .build());
    };
  }

  /** Creates a page from its volume IDs and the next token. A token is the first ID of its page. */
  private static <P> P page(
      String token, int maxEntries, BiFunction<List<String>, String, P> create) {
    int from = Math.max(0, VOLUMES.indexOf(token));
    int to = maxEntries == 0 ? VOLUMES.size() : from + maxEntries;
    return create.apply(VOLUMES.subList(from, to), to < VOLUMES.size() ? VOLUMES.get(to) : "");
  }
}
