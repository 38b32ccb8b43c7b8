package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static java.util.stream.Collectors.joining;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.FakeTicker;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** A {@link HealthService} on a fake storage array. The test moves its clock and timers. */
final class ArrayFixture implements AutoCloseable {
  static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", ""));

  /** One check has found a fault, and another has failed. */
  static final VolumeHealthReport PARTLY_UNKNOWN =
      VolumeHealthReport.combine(
          List.of(
              VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Full", "")),
              VolumeHealthReport.UNKNOWN));

  private record Timer(CompletableFuture<?> future, long dueNanos) {}

  final Map<String, VolumeHealthReport> disks = new ConcurrentSkipListMap<>();
  final Set<String> created = new ConcurrentSkipListSet<>();
  final List<String> lookups = new CopyOnWriteArrayList<>();
  final AtomicInteger scans = new AtomicInteger();
  final ExecutorService executor = MoreExecutors.newDirectExecutorService();
  final FakeTicker ticker = new FakeTicker();

  volatile Callable<Map<String, VolumeHealthReport>> inventory = () -> new TreeMap<>(disks);
  volatile Callable<Set<String>> records = () -> created;
  volatile Consumer<HealthRequest> duringLookup = request -> {};

  /** Runs the calls of the sources. By default, they run at once. */
  volatile Executor runner = Runnable::run;

  private final PriorityBlockingQueue<Timer> timers =
      new PriorityBlockingQueue<>(1, Comparator.comparingLong(Timer::dueNanos));
  DriverServer driver;

  /** Returns a service with the sources for one volume and for all. */
  HealthService service() {
    var threads = new SourceThreads(task -> runner.execute(task), this::setTimer);
    return service(threads, threads);
  }

  /** Returns such a service, whose RPCs run on {@link #executor}. */
  HealthService serviceOnExecutor() {
    return service(
        new SourceThreads(executor, this::setTimer),
        new SourceThreads(Runnable::run, this::setTimer));
  }

  private HealthService service(SourceThreads threads, SourceThreads background) {
    return HealthService.of(
            new SourcePipelines(threads, background, ticker, Duration.ofSeconds(10)))
        .volumes(request -> {
          lookups.add(request.volumeId());
          duringLookup.accept(request);
          return Optional.ofNullable(disks.get(request.volumeId()));
        })
        .list(request -> {
          scans.incrementAndGet();
          return inventory.call();
        });
  }

  HealthService serviceWithRecords() {
    return service().createdVolumes(() -> records.call());
  }

  /** Returns a service whose list source is declared to return only faults. */
  HealthService serviceWithRecordsAndFaults() {
    return serviceWithRecords().listFaults(request -> inventory.call());
  }

  void serve(HealthService health) {
    serve(health.addTo(emptyController()));
  }

  void serve(ServerServiceDefinition service) {
    driver = new DriverServer(service);
  }

  void create(String... ids) {
    for (String id : ids) {
      disks.put(id, HEALTHY);
      created.add(id);
    }
  }

  /** Creates volumes with IDs from v0000. */
  void create(int count) {
    for (int i = 0; i < count; i++) {
      create(id(i));
    }
  }

  static String id(int number) {
    return "v" + Integer.toString(10_000 + number).substring(1);
  }

  void failLookups(io.grpc.Status status, Predicate<String> ids) {
    duringLookup =
        request -> {
          if (ids.test(request.volumeId())) {
            throw status.asRuntimeException();
          }
        };
  }

  private void setTimer(CompletableFuture<?> future, Duration delay) {
    timers.add(new Timer(future, ticker.read() + delay.toNanos()));
  }

  /** Returns whether a timer is running that is due after this time. */
  boolean hasTimer(Duration delay) {
    long due = ticker.read() + delay.toNanos();
    return timers.stream().anyMatch(timer -> timer.dueNanos() == due && !timer.future().isDone());
  }

  void advance(Duration time) {
    long end = ticker.read() + time.toNanos();
    while (!timers.isEmpty() && timers.peek().dueNanos() <= end) {
      Timer timer = timers.remove();
      ticker.advance(Duration.ofNanos(Math.max(0, timer.dueNanos() - ticker.read())));
      timer.future().completeExceptionally(new TimeoutException());
    }
    ticker.advance(Duration.ofNanos(Math.max(0, end - ticker.read())));
  }

  /** Lists a nanosecond after the last event, and returns the reasons of each entry. */
  @CanIgnoreReturnValue
  Map<String, String> listNext() {
    advance(Duration.ofNanos(1));
    return list();
  }

  @CanIgnoreReturnValue
  Map<String, String> list() {
    var reasons = new TreeMap<String, String>();
    driver
        .controller()
        .controllerListVolumeHealth(ControllerListVolumeHealthRequest.getDefaultInstance())
        .getEntriesList()
        .forEach(entry -> reasons.put(entry.getVolumeId(), reasonsOf(entry)));
    return reasons;
  }

  /** Returns the reasons for one volume, or the code with which the RPC fails. */
  @CanIgnoreReturnValue
  String get(String id) {
    var request = ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(id).build();
    try {
      return reasonsOf(driver.controller().controllerGetVolumeHealth(request).getVolumeHealth());
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode().name();
    }
  }

  private static String reasonsOf(VolumeHealth health) {
    return health.getHealthStatusesList().stream().map(e -> e.getReason()).collect(joining(" "));
  }

  @Override
  public void close() {
    if (driver != null) {
      driver.close();
    }
  }
}
