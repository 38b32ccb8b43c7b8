package io.github.csihealth.runtime.internal.election;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.common.base.Ticker;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.TestCallers;
import io.github.csihealth.runtime.internal.supervision.Log;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** One replica's electors for the Lease shop/lease. Their time passes only by the ticker. */
final class ElectorFixture implements AutoCloseable {
  /** The Lease lasts 15 s and must be renewed within 10 s. Attempts are 1 ms apart. */
  static final ElectionSettings ELECTION = retryingEvery(Duration.ofMillis(1));

  static final Predicate<ApiRequest> CREATE = ApiRequest.matching("create", "leases", "");
  static final Predicate<ApiRequest> UPDATE = ApiRequest.matching("update", "leases", "");

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final ManualTicker ticker = new ManualTicker();
  private final RecordingLogger log = new RecordingLogger();
  private final Candidate candidate = new Candidate(ticker);
  private final AtomicInteger losses = new AtomicInteger();
  private final List<LeaderElector> electors = new ArrayList<>();

  ElectorFixture() {
    ticker.advance(Duration.ofDays(-1)); // System.nanoTime can be negative.
  }

  /** Like {@link #ELECTION}, with another retry period. */
  static ElectionSettings retryingEvery(Duration retryPeriod) {
    return timing(Duration.ofSeconds(15), Duration.ofSeconds(10), retryPeriod);
  }

  static ElectionSettings timing(
      Duration leaseDuration, Duration renewDeadline, Duration retryPeriod) {
    return new ElectionSettings("shop", "lease", leaseDuration, renewDeadline, retryPeriod);
  }

  InMemoryApiServer server() {
    return server;
  }

  ManualTicker ticker() {
    return ticker;
  }

  RecordingLogger log() {
    return log;
  }

  Candidate candidate() {
    return candidate;
  }

  /** Returns an elector that sends nothing yet, and is closed with the fixture. */
  LeaderElector newElector(ElectionSettings election) {
    return newElector(election, Clients.plain(server.url()), ticker);
  }

  LeaderElector newElector(ElectionSettings election, KubernetesApi api, Ticker time) {
    var elector =
        new LeaderElector(
            TestCallers.of(api), election, candidate, time, new Log(log), losses::incrementAndGet);
    electors.add(elector);
    return elector;
  }

  /** Returns an elector with another identity, which the caller must close. */
  LeaderElector newReplica(ElectionSettings election, Runnable onLost) {
    return new LeaderElector(
        TestCallers.of(server.url()),
        election,
        new Candidate(ticker),
        ticker,
        new Log(log),
        onLost);
  }

  /** Competes until the elector leads. */
  static void win(LeaderElector elector) {
    assertThatCode(() -> elector.await(/* isEligible= */ () -> true)).doesNotThrowAnyException();
  }

  static boolean winsNextAttempt(LeaderElector elector) {
    return winsWithinAttempts(elector, 1);
  }

  static boolean winsWithinAttempts(LeaderElector elector, int attempts) {
    return winsWithinAttempts(elector, attempts, /* isEligible= */ () -> true);
  }

  /**
   * Whether the elector wins within this many attempts. {@code await} has no such limit, so the
   * check of eligibility, which precedes each attempt, throws once they are used up.
   */
  static boolean winsWithinAttempts(
      LeaderElector elector, int attempts, BooleanSupplier isEligible) {
    var made = new AtomicInteger();
    try {
      elector.await(() -> {
        if (made.incrementAndGet() > attempts) {
          throw new CancellationException();
        }
        return isEligible.getAsBoolean();
      });
      return true;
    } catch (CancellationException e) {
      return false;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** How often the electors of {@link #newElector} have reported a lost Lease. */
  int losses() {
    return losses.get();
  }

  void awaitLoss() {
    eventually("the Lease is lost", () -> losses() > 0);
  }

  /** Passes a second more than a Lease of {@link #ELECTION} or {@link #createLeaseHeldBy} lasts. */
  void outlastTheLease() {
    ticker.advance(ELECTION.leaseDuration().plusSeconds(1));
  }

  /** The JSON of the Lease; empty if there is none. */
  String lease() {
    return server.get("leases", "shop", "lease").orElse("");
  }

  /** Creates a Lease that lasts 15 s, like those of {@link #ELECTION}, after four transitions. */
  void createLeaseHeldBy(String holder) {
    server.create(
        """
        {"kind": "Lease", "apiVersion": "coordination.k8s.io/v1",
         "metadata": {"namespace": "shop", "name": "lease"},
         "spec": {"holderIdentity": "%s", "leaseDurationSeconds": 15, "leaseTransitions": 4}}
        """
            .formatted(holder));
  }

  void createFreeLease() {
    createLeaseHeldBy("");
  }

  void patchSpec(String fields) {
    server.patch("leases", "shop", "lease", "{\"spec\": {" + fields + "}}");
  }

  void giveLeaseToAnotherReplica() {
    patchSpec("\"holderIdentity\": \"other\"");
  }

  /** Runs the action in the API server, before each such request. Call it before adding faults. */
  void beforeEachRequest(Predicate<ApiRequest> requests, Runnable action) {
    // The server's only hook is the predicate of a fault, so this one never selects a request.
    server.failNext(
        1,
        request -> {
          if (requests.test(request)) {
            action.run();
          }
          return false;
        },
        Fault.cut());
  }

  @Override
  public void close() {
    server.clearFaults();
    electors.forEach(LeaderElector::close);
    server.close();
  }
}
