package io.github.csihealth.testkit.internal.outage;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.common.base.Stopwatch;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.internal.backend.Backend;
import io.github.csihealth.testkit.internal.backend.Call;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;

/**
 * An {@link Outage} in progress, which fails requests to the backend or to the API server.
 *
 * <p>It ends by itself if it is not {@linkplain #extend extended}, because a controller may block
 * the test's thread until a request succeeds. Thread-safe.
 */
public final class ActiveOutage {
  private final Outage outage;
  private final Backend backend;
  private final InMemoryApiServer server;
  private final Duration limit;

  /** Each request that has failed, as often as it has. */
  private final Multiset<Object> failures = HashMultiset.create();

  /** It starts with the first failure, because a process may take seconds to send a request. */
  private final Stopwatch sinceExtension = Stopwatch.createUnstarted();

  private boolean hasEnded;

  /** The limit is in real time. */
  public ActiveOutage(Outage outage, Backend backend, InMemoryApiServer server, Duration limit) {
    this.outage = outage;
    this.backend = backend;
    this.server = server;
    this.limit = limit;
  }

  public void begin() {
    switch (outage.cause()) {
      case DRIVER_DOWN, DRIVER_WITHOUT_LIST_DOWN ->
          failCalls(Status.UNAVAILABLE, Call.Type.values());
      case VOLUMES_NOT_FOUND -> failCalls(Status.NOT_FOUND, Call.Type.GET);
      case TIMEOUTS -> failCalls(Status.DEADLINE_EXCEEDED, Call.Type.LIST, Call.Type.GET);
      case BROKEN_LISTS -> {
        failCalls(Status.INTERNAL, Call.Type.LATER_PAGE);
        backend.set(Backend.Mode.PAGED);
      }
      case CONFLICTS -> failWrites(Fault.status(409, "Conflict"));
      case SERVER_ERRORS -> failWrites(Fault.status(500, "InternalError"));
      case THROTTLING -> failWrites(Fault.status(429, "TooManyRequests"));
      case FORBIDDEN_WRITES -> failWrites(Fault.status(403, "Forbidden"));
      case LOST_RESPONSES -> failWrites(Fault.answerLost());
      case FAILED_READS -> failReads();
      case GATE_DISABLED -> dropWrites();
    }
  }

  private void failCalls(Status status, Call.Type... types) {
    backend.failCalls(call -> List.of(types).contains(call.type()) && fails(call), status);
  }

  private void failWrites(Fault fault) {
    server.failNext(Integer.MAX_VALUE, request -> isWrite(request) && fails(request.name()), fault);
  }

  private void failReads() {
    server.failNext(
        Integer.MAX_VALUE,
        request -> isRead(request) && fails(List.of(request.verb(), request.resource())),
        Fault.status(503, "ServiceUnavailable"));
    server.closeWatches();
  }

  /** Sets the feature gate just before each write, and lets the write through. */
  private void dropWrites() {
    RequestHooks.runBefore(
        server,
        ActiveOutage::isWrite,
        write -> server.setVolumeHealthEnabled(!fails(write.name())));
  }

  /** Whether the request reads PVCs or PVs. */
  public static boolean isRead(ApiRequest request) {
    return request.method().equals("GET") && request.resource().startsWith("persistentvolume");
  }

  private static boolean isWrite(ApiRequest request) {
    return !request.method().equals("GET")
        && request.resource().equals("persistentvolumeclaims")
        && request.subresource().equals("status");
  }

  /** Decides whether a request fails, and counts it if so. */
  private synchronized boolean fails(Object request) {
    if (hasEnded() || (outage.length() == Outage.Length.ONCE && failures.contains(request))) {
      return false;
    }
    if (!sinceExtension.isRunning()) {
      sinceExtension.start();
    }
    failures.add(request);
    return true;
  }

  /** Returns how often the request that has failed most often has failed. */
  public synchronized int attempts() {
    return failures.entrySet().stream().mapToInt(Multiset.Entry::getCount).max().orElse(0);
  }

  /** Restarts the time limit, unless it has already passed. */
  public synchronized void extend() {
    if (!hasEnded() && sinceExtension.isRunning()) {
      sinceExtension.reset().start();
    }
  }

  private boolean hasEnded() {
    hasEnded = hasEnded || sinceExtension.elapsed(MILLISECONDS) > limit.toMillis();
    return hasEnded;
  }

  /** Lets all further requests succeed. */
  public synchronized void end() {
    hasEnded = true;
    server.setVolumeHealthEnabled(true);
  }
}
