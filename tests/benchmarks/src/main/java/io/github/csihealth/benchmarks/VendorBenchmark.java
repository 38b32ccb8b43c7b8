package io.github.csihealth.benchmarks;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.logging.LogManager;

/**
 * Times the controller's RPCs of {@code HealthService} at 3,000 and 30,000 volumes, and counts the
 * requests that reach a slow and a rate-limited array. For the counts, timeouts and delays are a
 * tenth of the real ones. The optional argument is the number of timed calls.
 */
public final class VendorBenchmark {
  private static final int PAGE_SIZE = 500;
  private static final int RECOVERED = 150;
  private static final int REQUESTS_PER_POLL = 30;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final VolumeHealthReport REBUILDING =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "PoolRebuilding", ""));

  private final List<String> ids;
  private final Set<String> created;
  private final Map<String, VolumeHealthReport> disks = new ConcurrentHashMap<>();
  private final AtomicInteger requests = new AtomicInteger();
  private final AtomicInteger quota = new AtomicInteger(Integer.MAX_VALUE);
  private Duration pageTime = Duration.ZERO;
  private boolean isInventoryEmpty;

  private VendorBenchmark(int volumes) {
    ids = List.copyOf(CannedDriver.volumeIds(volumes));
    created = Set.copyOf(ids);
    ids.forEach(id -> disks.put(id, HEALTHY));
  }

  public static void main(String[] args) throws Exception {
    LogManager.getLogManager().reset();
    int calls = args.length == 0 ? 500 : Integer.parseInt(args[0]);
    for (int volumes : List.of(3_000, 30_000)) {
      new VendorBenchmark(volumes).timeRpcs(calls);
    }
    new VendorBenchmark(3_000).countSlowArray("in the RPC", health -> health);
    new VendorBenchmark(3_000)
        .countSlowArray("in the background", h -> h.scanInBackground(Duration.ofSeconds(18)));
    new VendorBenchmark(3_000).countRecoveries();
  }

  private void timeRpcs(int calls) throws Exception {
    UnaryOperator<HealthService> withIds = health -> health.createdVolumes(() -> created);
    timeRpcs("only the sources", health -> health, calls);
    timeRpcs("createdVolumes", withIds, calls);
    timeRpcs(
        "and scanInBackground",
        health -> withIds.apply(health).scanInBackground(Duration.ofHours(1)),
        calls);
    isInventoryEmpty = true;
    timeRpcs("and listFaults", health -> withIds.apply(health).listFaults(_ -> scan()), calls);
  }

  private void timeRpcs(String name, UnaryOperator<HealthService> options, int calls)
      throws Exception {
    var list = ControllerListVolumeHealthRequest.getDefaultInstance();
    var get = ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(ids.getFirst()).build();
    serve(
        TIMEOUT,
        options,
        channel -> {
          var stub = ControllerGrpc.newBlockingStub(channel);
          System.out.printf(
              "%6s volumes, %-28s list %7.2f ms, one volume %5.2f ms%n",
              ids.size(),
              name,
              medianMillis(calls, () -> stub.controllerListVolumeHealth(list)),
              medianMillis(calls, () -> stub.controllerGetVolumeHealth(get)));
        });
  }

  private static double medianMillis(int calls, Supplier<?> call) {
    long[] nanos = new long[calls];
    for (int i = 0; i < calls; i++) {
      long start = System.nanoTime();
      var _ = call.get();
      nanos[i] = System.nanoTime() - start;
    }
    Arrays.sort(nanos);
    return nanos[calls / 2] / 1e6;
  }

  /** Polls an array whose scan takes 12 seconds twice, beginning when the driver starts. */
  private void countSlowArray(String name, UnaryOperator<HealthService> options) throws Exception {
    pageTime = Duration.ofMillis(200);
    serve(
        TIMEOUT.dividedBy(10),
        options,
        channel -> {
          var poller = HealthPoller.on(channel);
          var counts = new ArrayList<Integer>();
          for (int i = 0; i < 2; i++) {
            var _ = poller.poll(ids, List.of());
            counts.add(requests.getAndSet(0));
          }
          System.out.printf("A slow scan %s: %s requests per poll%n", name, counts);
        });
  }

  /** Polls under a rate limit until the volumes of a pool have recovered. */
  private void countRecoveries() throws Exception {
    var unhealthy = new ArrayList<>(ids.subList(0, RECOVERED));
    unhealthy.forEach(id -> disks.put(id, REBUILDING));
    serve(
        TIMEOUT,
        health -> health.createdVolumes(() -> created),
        channel -> {
          var poller = HealthPoller.on(channel);
          var _ = poller.poll(ids, List.of());
          unhealthy.forEach(id -> disks.put(id, HEALTHY));
          requests.set(0);
          int polls = 0;
          while (!unhealthy.isEmpty() && polls < RECOVERED) {
            polls++;
            quota.set(REQUESTS_PER_POLL);
            var reports = poller.poll(ids, List.copyOf(unhealthy));
            unhealthy.removeIf(id -> HEALTHY.equals(reports.get(id)));
          }
          System.out.printf(
              "%s recoveries under a rate limit: %s requests, %s polls%n",
              RECOVERED - unhealthy.size(), requests, polls);
        });
  }

  private void serve(Duration timeout, UnaryOperator<HealthService> options, Consumer<Channel> use)
      throws Exception {
    Path folder = Files.createTempDirectory("driver");
    var endpoint = UnixEndpoint.parse("unix://" + folder + "/csi.sock");
    try (var threads = Executors.newCachedThreadPool()) {
      HealthService health =
          options.apply(
              HealthService.on(threads, timeout)
                  .volumes(request -> lookUp(request.volumeId()))
                  .list(request -> scan()));
      var service = health.addTo(new Controller().bindService());
      UnixServer server = UnixServer.builder(endpoint).service(service).start();
      try (server;
          var channel = UnixChannel.dial(endpoint)) {
        use.accept(channel.channel());
      }
    } finally {
      Files.delete(folder);
    }
  }

  private Optional<VolumeHealthReport> lookUp(String id) throws StatusException {
    countRequest();
    return Optional.ofNullable(disks.get(id));
  }

  private Map<String, VolumeHealthReport> scan() throws StatusException, InterruptedException {
    for (int page = 0; page < ids.size() / PAGE_SIZE; page++) {
      countRequest();
      Thread.sleep(pageTime);
    }
    return isInventoryEmpty ? Map.of() : disks;
  }

  private void countRequest() throws StatusException {
    requests.incrementAndGet();
    if (quota.decrementAndGet() < 0) {
      throw Status.RESOURCE_EXHAUSTED.asException();
    }
  }

  private static final class Controller extends ControllerGrpc.ControllerImplBase {
    @Override
    public void controllerGetCapabilities(
        ControllerGetCapabilitiesRequest request,
        StreamObserver<ControllerGetCapabilitiesResponse> response) {
      response.onNext(ControllerGetCapabilitiesResponse.getDefaultInstance());
      response.onCompleted();
    }
  }
}
