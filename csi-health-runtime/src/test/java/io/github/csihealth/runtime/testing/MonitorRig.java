package io.github.csihealth.runtime.testing;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.LeaderElection;
import io.github.csihealth.runtime.Metric;
import io.github.csihealth.runtime.MonitorException;
import io.github.csihealth.runtime.TestCallers;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** A monitor in this process, between a fake driver and an API server in memory. */
public final class MonitorRig {

  public static final int WORKERS = 4;
  public static final String CLAIMS = "persistentvolumeclaims";
  public static final Predicate<ApiRequest> PATCH = ApiRequest.matching("patch", CLAIMS, "status");
  public static final VolumeHealthEntry SLOW = FakeDriver.entry(DEGRADED, "DiskSlow", "");

  public final FakeDriver fake = FakeDriver.start();
  public final RecordingLogger log = new RecordingLogger();
  public final InMemoryApiServer server;
  private final CompletableFuture<MonitorException> end = new CompletableFuture<>();
  private HealthMonitor monitor;

  /** Whether the monitor may store health in annotations. */
  public boolean annotates;

  public KubernetesApi api;
  public Optional<LeaderElection> election = Optional.empty();
  public Runnable onLeadershipLost = () -> {};
  public boolean reportsHealthy;
  public int qps = 1000;

  /** Between two polls. */
  public Duration interval = Duration.ofMillis(10);

  /** The timeout of each call. By default, it is longer than any test. */
  public Duration timeout = NEVER;

  public CsiSource source = CsiSource.of(fake.channel()).withVolumeSecrets();
  public UnaryOperator<HealthPoller> pollerOptions = UnaryOperator.identity();

  public MonitorRig() {
    this(KubernetesVersion.V1_37);
  }

  public MonitorRig(KubernetesVersion version) {
    server = InMemoryApiServer.start(version);
    api = Clients.plain(server.url());
  }

  /** A claim that is bound to a volume with the same name. */
  public void claim(String name, VolumeHealthEntry... health) {
    Provisioned.claim(server, "shop", name, fake.name(), name);
    fake.setHealth(name, health);
  }

  public void deleteClaim(String name) {
    Provisioned.deleteClaim(server, "shop", name);
  }

  public HealthMonitor start() {
    return start("");
  }

  public HealthMonitor start(String claimSelector) {
    launch(claimSelector);
    eventually("it leads", () -> monitor.isLeader() || end.isDone());
    return monitor;
  }

  /** Starts the monitor, and does not wait until it leads. */
  public void launch(String claimSelector) {
    var builder = HealthMonitor.builder(api, fake.name());
    election.ifPresent(builder::leaderElection);
    monitor =
        TestCallers.awaitingWithdrawal(TestCallers.neverStalling(builder))
            .source(source.withPoller(poller -> pollerOptions.apply(poller).withMaxCalls(WORKERS)))
            .interval(interval)
            .timeout(timeout)
            .claimSelector(claimSelector)
            .annotations(annotates)
            .heartbeat("storage")
            .controller(options -> options.explicitHealth(reportsHealthy).rateLimit(qps, qps))
            .onLeadershipLost(onLeadershipLost)
            .onFailure(end::complete)
            .logger(log)
            .start();
  }

  public HealthMonitor monitor() {
    return monitor;
  }

  /** What ended the monitor; waits for it. */
  public MonitorException end() {
    eventually("the monitor ends", end::isDone);
    return end.join();
  }

  public double successfulPolls() {
    return monitor.metrics().stream()
        .filter(sample -> sample.metric() == Metric.POLLS)
        .mapToDouble(Metric.Sample::value)
        .sum();
  }

  public List<String> conditions(String claim) {
    return Claim.parse(server.get(CLAIMS, "shop", claim).orElseThrow())
        .health()
        .conditions()
        .stream()
        .map(Object::toString)
        .toList();
  }

  public void awaitHealth(String claim, String... conditions) {
    eventually(
        claim + " stores " + List.of(conditions),
        () -> conditions(claim).equals(List.of(conditions)));
  }

  /** Waits until the monitor has made this many polls more. */
  public void awaitPolls(int count) {
    int wanted = polls() + count + 1;
    eventually("polls", () -> polls() >= wanted);
  }

  /** How many have begun. Each reads the capabilities. */
  public int polls() {
    return fake.calls(CONTROLLER_GET_CAPABILITIES);
  }

  /**
   * Any health becomes stale after a minute without polls or renewals. This rules out that cause.
   */
  public static void assertHeartbeatHasNotTimedOut(InMemoryApiServer server) {
    String leases = "{\"items\": " + server.list("leases") + "}";
    assertThat(leases).as("a poll has ended in time").containsPattern("claims-up-to\":\"\\d");
    assertThat(Heartbeat.parseList(leases)).noneMatch(lease -> lease.isExpired(Instant.now()));
  }

  public long writes() {
    return server.requestCount("patch", CLAIMS, "status");
  }

  public void close() throws Exception {
    server.close(); // First, because the monitor waits for any request that hangs.
    if (monitor != null) {
      eventuallyReturns("the monitor closes", monitor::close);
    }
    fake.close();
  }
}
