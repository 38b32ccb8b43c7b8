package io.github.csihealth.testkit.internal.outage;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.common.base.Stopwatch;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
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
 * the test's thread until a request succeeds. Thread-safe: the test's thread controls it, and the
 * threads of the driver and the API server count failures.
 */
public final class ActiveOutage {
  private final Outage outage;
  private final Backend backend;
  private final InMemoryApiServer server;
  private final Duration limit;

  /** The retry key of each failed request, once per failure. */
  private final Multiset<Object> failures = HashMultiset.create();

  /**
   * The real time since the last extension. It starts only with the first failure, because a
   * process may take seconds to send a request.
   */
  private final Stopwatch sinceExtension = Stopwatch.createUnstarted();

  private boolean hasEnded;

  /**
   * Prepares an outage, which has no effect until {@link #begin}.
   *
   * @param limit the real time after which the outage ends unless it is extended
   */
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
        backend.setMode(Backend.Mode.PAGED);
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
    backend.failCalls(call -> List.of(types).contains(call.type()) && failAndCount(call), status);
  }

  private void failWrites(Fault fault) {
    server.failNext(
        Integer.MAX_VALUE,
        request -> PvcRequests.writesPvcStatus(request) && failAndCount(request.name()),
        fault);
  }

  private void failReads() {
    server.failNext(
        Integer.MAX_VALUE,
        request ->
            PvcRequests.readsPvcsOrPvs(request)
                && failAndCount(List.of(request.verb(), request.resource())),
        Fault.status(503, "ServiceUnavailable"));
    server.closeWatches();
  }

  /**
   * Disables the feature gate just before each write that is to fail, and enables it before others.
   */
  private void dropWrites() {
    RequestHooks.runBefore(
        server,
        PvcRequests::writesPvcStatus,
        write -> server.setVolumeHealthEnabled(!failAndCount(write.name())));
  }

  /**
   * Decides whether a request fails, and counts the failure if so.
   *
   * @param retryKey a value that is equal for a request and its retries
   */
  private synchronized boolean failAndCount(Object retryKey) {
    endIfExpired();
    boolean hasHadItsOnlyFailure =
        outage.length() == Outage.Length.ONCE && failures.contains(retryKey);
    if (hasEnded || hasHadItsOnlyFailure) {
      return false;
    }
    if (!sinceExtension.isRunning()) {
      sinceExtension.start();
    }
    failures.add(retryKey);
    return true;
  }

  /** Returns the highest number of failures that any one request and its retries have had. */
  public synchronized int attempts() {
    return failures.entrySet().stream().mapToInt(Multiset.Entry::getCount).max().orElse(0);
  }

  /** Restarts the time limit, unless it has already passed. */
  public synchronized void extend() {
    endIfExpired();
    if (!hasEnded && sinceExtension.isRunning()) {
      sinceExtension.reset().start();
    }
  }

  private void endIfExpired() {
    if (sinceExtension.elapsed(MILLISECONDS) > limit.toMillis()) {
      hasEnded = true;
    }
  }

  /** Lets all further requests succeed. */
  public synchronized void end() {
    hasEnded = true;
    server.setVolumeHealthEnabled(true);
  }
}
