package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.ArrayFixture.SLOW;
import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static org.assertj.core.api.Assertions.fail;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.VirtualPollers;
import io.github.csihealth.csi.driver.SimulatedBackend.LostPages;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.ControllerFixture;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Plays a seeded history of a backend to a {@link HealthService} with {@code createdVolumes}, a
 * poller and a controller, in virtual time. Each episode of a history has trouble for a few lists,
 * after which the backend works again. These rules must hold:
 *
 * <ul>
 *   <li>Of two or more volumes that exist, none is newly reported as deleted.
 *   <li>Once the backend works, all PVCs are right and fresh within two lists, plus one for every
 *       50 volumes that need a lookup, and stay so.
 *   <li>While nothing changes, no Event is sent but the renewals, and no list is late.
 *   <li>One failed or partial background scan turns no PVC stale.
 * </ul>
 */
final class HealthServiceSimulation implements AutoCloseable {
  private static final int EPISODES = 3;
  private static final Duration LIST_INTERVAL = Duration.ofMinutes(5);
  private static final Duration CALLERS_DEADLINE = Duration.ofSeconds(15);

  /** The controller renews a Warning every 25 minutes. */
  private static final Duration RENEWAL_TIME = Duration.ofMinutes(24);

  /**
   * A source of faults cannot show that a deleted volume is back, so each needs a lookup for each
   * list. More than these turn stale between their lookups.
   */
  private static final int MAX_DELETED_WITH_FAULTS_ONLY = 50;

  /** The same for a slow backend, on which a list has time for only so many of those lookups. */
  private static final int MAX_DELETED_WITH_SLOW_FAULTS = 8;

  private static final Pattern PVC_NAME = Pattern.compile("v\\d{4}");

  enum Source {
    ALL_VOLUMES,
    HALF_OF_THE_VOLUMES,
    FAULTS
  }

  enum Setup {
    DEFAULT,
    /** The backend allows 40 requests for each list, or 130 while volumes need a lookup. */
    QUOTA,
    /** Each request takes 1.5 seconds, and the service's timeout exceeds the caller's deadline. */
    SLOW,
    /** A scan takes 40 seconds, with a maximum age of three minutes. */
    BACKGROUND
  }

  private enum Trouble {
    LOST_PAGES,
    EMPTY_BACKEND,
    THROTTLING,
    SOME_REQUESTS_FAIL,
    LAGGING_INVENTORY,
    DELETED_VOLUME,
    DELETED_POOL,
    RESTORED_VOLUMES,
    DEGRADED_POOL,
    RECOVERY,
    RECOVERY_AND_RESTART
  }

  private final Random random;
  private final Source source;
  private final Setup setup;
  private final List<String> history = new ArrayList<>();
  private final EventLoop loop = new EventLoop();
  private final SimulatedBackend backend;
  private final ClaimControllerFixture cluster = new ClaimControllerFixture();
  private final HealthPoller poller;

  /** The volumes that were deleted, and have not been reported otherwise since. */
  private final Set<String> mayBeReportedDeleted = new HashSet<>();

  private final Map<String, Instant> lastEvents = new HashMap<>();
  private DriverServer driver;
  private ExecutorService driversLife;
  private boolean isThrottling;

  HealthServiceSimulation(long seed, Source source, Setup setup) {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.source = source;
    this.setup = setup;
    backend = new SimulatedBackend(random);
    create(pick(List.of(1, 2, 30, 360, 360, 360, 360, 360)));
    if (source == Source.HALF_OF_THE_VOLUMES) {
      backend.neverInventoried.addAll(lastOf(backend.created, backend.created.size() / 2));
    }
    history.add("seed %s: %s, %s, %s volumes".formatted(seed, source, setup, backend.disks.size()));
    cluster.options.heartbeat("storage", LIST_INTERVAL).rateLimit(1000, 1000);
    cluster.restart();
    startDriver();
    poller =
        VirtualPollers.ofController(new DriverChannel(), loop)
            .withMaxCalls(10)
            .onReport(this::onReport)
            .onFailure(id -> cluster.controller().reportFailure(id, cluster.now()));
  }

  void run() {
    expectRecovery();
    if (setup == Setup.BACKGROUND && source == Source.ALL_VOLUMES) {
      expectThatOneBadScanIsHarmless();
    }
    for (int episode = 0; episode < EPISODES; episode++) {
      for (int lists = 1 + random.nextInt(4); lists > 0; lists--) {
        begin(pick(List.of(Trouble.values())));
        poll(LIST_INTERVAL);
      }
      history.add("the backend works");
      isThrottling = false;
      backend.repair();
      expectRecovery();
    }
  }

  private void begin(Trouble trouble) {
    history.add(trouble.toString());
    switch (trouble) {
      case LOST_PAGES -> backend.lostPages = anyLoss();
      case EMPTY_BACKEND -> backend.requestsUntilEmpty = pick(List.of(0, 0, 1, 2, 5, 30));
      case THROTTLING -> isThrottling = true;
      case SOME_REQUESTS_FAIL -> backend.shareOfFailures = 0.2;
      case LAGGING_INVENTORY -> backend.notInventoriedYet.addAll(create(pick(List.of(1, 60))));
      case DELETED_VOLUME -> delete(1);
      case DELETED_POOL -> delete(backend.disks.size() * 3 / 4);
      case RESTORED_VOLUMES ->
          backend.created.forEach(id -> backend.disks.putIfAbsent(id, HEALTHY));
      case DEGRADED_POOL -> degrade();
      case RECOVERY -> recover();
      case RECOVERY_AND_RESTART -> {
        degrade();
        poll(LIST_INTERVAL);
        recover();
        poll(LIST_INTERVAL);
        poll(LIST_INTERVAL);
        stopDriver();
        startDriver();
      }
    }
  }

  private LostPages anyLoss() {
    return pick(List.of(LostPages.OMITTED, LostPages.LISTED_AS_UNKNOWN, LostPages.THROWN));
  }

  @CanIgnoreReturnValue
  private List<String> create(int count) {
    var ids = new ArrayList<String>();
    for (int i = 0; i < count; i++) {
      String id = ArrayFixture.id(backend.created.size());
      backend.disks.put(id, HEALTHY);
      backend.created.add(id);
      cluster.create(id);
      ids.add(id);
    }
    return ids;
  }

  /** Deletes disks, but not the last of several, which would look like an outage. */
  private void delete(int count) {
    int deletable = backend.created.size() == 1 ? backend.disks.size() : backend.disks.size() - 1;
    if (source == Source.FAULTS) {
      int max = setup == Setup.SLOW ? MAX_DELETED_WITH_SLOW_FAULTS : MAX_DELETED_WITH_FAULTS_ONLY;
      deletable = Math.min(deletable, max - deleted());
    }
    for (String id : lastOf(backend.disks.keySet(), Math.clamp(deletable, 0, count))) {
      backend.disks.remove(id);
      mayBeReportedDeleted.add(id);
    }
  }

  private int deleted() {
    return backend.created.size() - backend.disks.size();
  }

  private void degrade() {
    backend.disks.replaceAll((id, report) -> backend.neverInventoried.contains(id) ? report : SLOW);
  }

  private void recover() {
    backend.disks.keySet().stream().limit(1).forEach(backend.closedAlerts::add);
    backend.disks.replaceAll((id, report) -> HEALTHY);
  }

  private int volumesThatNeedALookup() {
    if (source == Source.FAULTS) {
      return backend.created.size();
    }
    long omitted = backend.neverInventoried.stream().filter(backend.disks::containsKey).count();
    // Only a lookup ends a deletion.
    long restored = mayBeReportedDeleted.stream().filter(backend.disks::containsKey).count();
    return deleted() + (int) (omitted + restored);
  }

  private void expectRecovery() {
    int needLookup = volumesThatNeedALookup();
    for (int list = 0; list < 2 + Math.ceilDiv(needLookup, 50); list++) {
      poll(LIST_INTERVAL);
    }
    expectAllRightAndFresh();
    for (int list = 0; list < 6; list++) {
      expectOnlyRenewals(poll(LIST_INTERVAL));
      verify(!poller.problemCodes().contains(Status.Code.DEADLINE_EXCEEDED), "a list is late");
      expectAllRightAndFresh();
    }
  }

  private void expectThatOneBadScanIsHarmless() {
    backend.lostPages = anyLoss();
    backend.scansWithLostPages = 1;
    history.add("one scan has pages that are " + backend.lostPages);
    for (int list = 0; list < 14; list++) {
      expectOnlyRenewals(poll(Duration.ofSeconds(15)));
      expectAllRightAndFresh();
    }
    backend.repair();
  }

  private void expectAllRightAndFresh() {
    List<Heartbeat> heartbeats = cluster.api.lease().heartbeats();
    for (String id : backend.created) {
      VolumeHealthReport disk = backend.disks.get(id);
      List<String> expected = disk == null ? List.of("VolumeNotFound") : reasons(disk.faults());
      Claim claim = Claim.fromTree(cluster.api.claimJson(id));
      List<String> stored = reasons(claim.health().conditions());
      verify(stored.equals(expected), "%s stores %s instead of %s", id, stored, expected);
      var freshness =
          Freshness.of(claim, cluster.api.volume(id), heartbeats, Set.of("storage"), cluster.now());
      verify(freshness == Freshness.FRESH, "%s is stale", id);
    }
  }

  private void expectOnlyRenewals(List<String> withEarlyEvent) {
    verify(withEarlyEvent.isEmpty(), "nothing has changed, but %s got an Event", withEarlyEvent);
  }

  private void onReport(String id, VolumeHealthReport report) {
    boolean isDeleted = reasons(report.faults()).contains("VolumeNotFound");
    if (backend.created.size() == 1 || backend.disks.size() < 2) {
      if (isDeleted) {
        mayBeReportedDeleted.add(id);
      }
    } else if (isDeleted) {
      verify(mayBeReportedDeleted.contains(id), "%s exists, but is reported as deleted", id);
    } else if (!report.isUnknown() && backend.disks.containsKey(id)) {
      mayBeReportedDeleted.remove(id);
    }
    cluster.controller().report(id, report, cluster.now());
  }

  private static List<String> reasons(List<VolumeHealthCondition> conditions) {
    return conditions.stream().map(VolumeHealthCondition::reason).toList();
  }

  /** Polls after a pause, and returns the volumes that got an Event which is no renewal. */
  @CanIgnoreReturnValue
  private List<String> poll(Duration pause) {
    var early = new ArrayList<String>();
    boolean[] hasPolled = {false};
    // As an event, the poll also runs while a background scan takes its time.
    loop.schedule(
        pause,
        () -> {
          pollNow();
          cluster.runSeconds(pause.toSeconds());
          early.addAll(takeEarlyEvents());
          hasPolled[0] = true;
        });
    loop.runUntil(() -> hasPolled[0], Duration.ofHours(1));
    return early;
  }

  private void pollNow() {
    backend.quota = Integer.MAX_VALUE;
    if (setup == Setup.QUOTA) {
      backend.quota = volumesThatNeedALookup() == 0 ? 40 : 130;
    }
    if (isThrottling) {
      backend.quota = random.nextInt(60);
    }
    ClaimHealthController controller = cluster.controller();
    Instant now = cluster.now();
    controller.report(poller.poll(controller.volumes(), controller.unhealthyVolumes()), now);
    controller.reportMissing(poller.missingVolumes(), now);
    controller.confirm(poller::isConfirmed, now, now);
    history.add("poll" + poller.problem().map(problem -> ": " + problem).orElse(""));
  }

  private List<String> takeEarlyEvents() {
    var early = new ArrayList<String>();
    for (var sent : cluster.sent(ControllerFixture.EVENTS)) {
      // The name of an Event begins with that of its PVC.
      Matcher name = PVC_NAME.matcher(sent.request().path() + sent.request().body());
      verify(name.find(), "%s names no PVC", sent.request());
      String id = name.group();
      Instant last = lastEvents.put(id, sent.time());
      if (last == null || sent.time().isBefore(last.plus(RENEWAL_TIME))) {
        early.add(id);
      }
    }
    cluster.clearSent();
    return early;
  }

  private void startDriver() {
    ExecutorService life = MoreExecutors.newDirectExecutorService();
    var threads = loop.threads(Duration.ofMillis(setup == Setup.SLOW ? 1500 : 20));
    Duration timeout = Duration.ofSeconds(setup == Setup.SLOW ? 60 : 10);
    HealthSource<Map<String, VolumeHealthReport>> scan =
        request -> {
          if (life.isShutdown()) {
            return Map.of();
          }
          try {
            return source == Source.FAULTS ? backend.alerts() : backend.inventory();
          } finally {
            loop.runFor(Duration.ofSeconds(setup == Setup.BACKGROUND ? 40 : 0));
          }
        };
    HealthService health =
        HealthService.of(new SourcePipelines(threads, threads, loop, timeout))
            .volumes(request -> backend.lookUp(request.volumeId()))
            .createdVolumes(() -> life.isShutdown() ? Set.of() : backend.created);
    health = source == Source.FAULTS ? health.listFaults(scan) : health.list(scan);
    if (setup == Setup.BACKGROUND) {
      health = health.scanInBackground(Duration.ofMinutes(3));
    }
    var service = health.addTo(emptyController());
    driver = DriverServer.onCallingThread(() -> service);
    driversLife = life;
  }

  private void stopDriver() {
    driversLife.shutdown();
    driver.close();
  }

  @Override
  public void close() {
    stopDriver();
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static List<String> lastOf(Set<String> ids, int count) {
    return List.copyOf(ids).subList(ids.size() - count, ids.size());
  }

  private void verify(boolean holds, String format, Object... arguments) {
    if (!holds) {
      fail("%s, after:%n%s", String.format(format, arguments), String.join("\n", history));
    }
  }

  /** Reaches the current driver. A list waits in virtual time, until the caller's deadline. */
  private final class DriverChannel extends Channel {
    @Override
    public String authority() {
      return "driver";
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
      // The virtual time ends calls. The real deadline only tells the service how long they have.
      ClientCall<Q, R> call =
          driver.channel.newCall(method, options.withExecutor(MoreExecutors.directExecutor()));
      if (!method.getFullMethodName().endsWith("ListVolumeHealth")) {
        return call;
      }
      return new SimpleForwardingClientCall<>(call) {
        private boolean isClosed;

        @Override
        public void start(Listener<R> listener, Metadata headers) {
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                  isClosed = true;
                  boolean isLate = status.getCode() == Status.Code.CANCELLED;
                  super.onClose(isLate ? Status.DEADLINE_EXCEEDED : status, trailers);
                }
              },
              headers);
        }

        @Override
        public void halfClose() {
          super.halfClose();
          loop.runUntil(() -> isClosed, CALLERS_DEADLINE);
          if (!isClosed) {
            cancel("the deadline has passed", null);
          }
        }
      };
    }
  }
}
