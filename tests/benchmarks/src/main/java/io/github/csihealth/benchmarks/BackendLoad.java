package io.github.csihealth.benchmarks;

import static java.util.Objects.requireNonNull;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.LogManager;

/**
 * Counts the requests that reach a storage backend in each poll of a driver with {@code
 * HealthService}. The backend lists 10,000 volumes in 21 requests. Timeouts and delays are a tenth
 * of the real ones.
 */
public final class BackendLoad {

  private static final int VOLUMES = 10_000;
  private static final int REQUESTS_PER_LIST = 21;
  private static final int POLLS = 4;
  private static final Duration SOURCE_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration SLOW_LIST = Duration.ofMillis(1200);

  private enum Trouble {
    NONE,
    FAILS_ONE_PAGE_ONCE,
    NEEDS_12_SECONDS_FOR_A_LIST,
    /** The driver scans once between two polls, and its list source returns that snapshot. */
    THE_SAME_WITH_A_SNAPSHOT
  }

  private final Trouble trouble;
  private final AtomicInteger requests = new AtomicInteger();
  private final AtomicBoolean hasFailedAPage = new AtomicBoolean();

  private BackendLoad(Trouble trouble) {
    this.trouble = trouble;
  }

  public static void main(String[] args) throws Exception {
    LogManager.getLogManager().reset();
    for (Trouble trouble : Trouble.values()) {
      System.out.printf("%-28s %s%n", trouble, new BackendLoad(trouble).measure());
    }
  }

  private List<Integer> measure() throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    boolean hasSnapshot = trouble == Trouble.THE_SAME_WITH_A_SNAPSHOT;
    var snapshot = new AtomicReference<Map<String, VolumeHealthReport>>(Map.of());
    HealthService health =
        HealthService.on(threads, SOURCE_TIMEOUT)
            .volumes(request -> get())
            .list(request -> hasSnapshot ? requireNonNull(snapshot.get()) : list());
    Path folder = Files.createTempDirectory("driver");
    var endpoint = UnixEndpoint.parse("unix://" + folder + "/csi.sock");
    UnixServer server =
        UnixServer.builder(endpoint).service(health.addTo(new Controller().bindService())).start();
    try (server;
        var channel = UnixChannel.dial(endpoint)) {
      var poller = HealthPoller.on(channel.channel());
      var counts = new ArrayList<Integer>();
      for (int i = 0; i < POLLS; i++) {
        if (hasSnapshot) {
          snapshot.set(list());
        }
        poller.poll(CannedDriver.volumeIds(VOLUMES), List.of());
        counts.add(requests.getAndSet(0));
      }
      return counts;
    } finally {
      threads.shutdownNow();
      Files.delete(folder);
    }
  }

  private Optional<VolumeHealthReport> get() {
    requests.incrementAndGet();
    return Optional.of(VolumeHealthReport.HEALTHY);
  }

  private Map<String, VolumeHealthReport> list() throws IOException, InterruptedException {
    for (int page = 0; page < REQUESTS_PER_LIST; page++) {
      requests.incrementAndGet();
      if (trouble == Trouble.FAILS_ONE_PAGE_ONCE && page == 10 && !hasFailedAPage.getAndSet(true)) {
        throw new IOException("HTTP 503");
      }
      if (trouble == Trouble.NEEDS_12_SECONDS_FOR_A_LIST
          || trouble == Trouble.THE_SAME_WITH_A_SNAPSHOT) {
        Thread.sleep(SLOW_LIST.dividedBy(REQUESTS_PER_LIST));
      }
    }
    return Map.of();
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
