package io.github.csihealth.runtime;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static io.github.csihealth.testkit.support.Eventually.eventually;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** A monitor in this process, between a fake driver and an API server in memory. */
final class MonitorRig {

  static final int WORKERS = 4;
  static final String CLAIMS = "persistentvolumeclaims";
  static final Predicate<ApiRequest> PATCH = ApiRequest.matching("patch", CLAIMS, "status");
  static final VolumeHealthEntry SLOW = FakeDriver.entry(DEGRADED, "DiskSlow", "");

  final FakeDriver fake = FakeDriver.start();
  final InMemoryApiServer server;
  private final KubernetesClient client;
  private final CompletableFuture<MonitorException> end = new CompletableFuture<>();
  private HealthMonitor monitor;

  /** Whether the monitor may store health in annotations. */
  boolean annotates;

  boolean reportsHealthy;
  int qps = 1000;

  /** Between two polls. */
  Duration interval = Duration.ofMillis(10);

  CsiSource source = CsiSource.of(fake.channel()).withVolumeSecrets();

  MonitorRig() {
    this(KubernetesVersion.V1_37);
  }

  MonitorRig(KubernetesVersion version) {
    server = InMemoryApiServer.start(version);
    client = Clients.fabric8(server.kubeconfig());
  }

  /** A claim that is bound to a volume with the same name. */
  void claim(String name, VolumeHealthEntry... health) {
    server.boundClaim("shop", name, fake.name(), name);
    fake.setHealth(name, health);
  }

  HealthMonitor start() {
    return start("");
  }

  HealthMonitor start(String claimSelector) {
    monitor =
        HealthMonitor.builder(Fabric8.api(client), fake.name())
            .source(source.withPoller(poller -> poller.withMaxCalls(WORKERS)))
            .interval(interval)
            .timeout(Duration.ofMinutes(5)) // Longer than any test.
            .claimSelector(claimSelector)
            .annotations(annotates)
            .heartbeat("storage")
            .controller(options -> options.explicitHealth(reportsHealthy).rateLimit(qps, qps))
            .onFailure(end::complete)
            .logger(new RecordingLogger())
            .start();
    eventually("it leads", () -> monitor.isLeader() || end.isDone());
    return monitor;
  }

  HealthMonitor monitor() {
    return monitor;
  }

  /** What ended the monitor; waits for it. */
  MonitorException end() {
    return end.join();
  }

  double successfulPolls() {
    return monitor.metrics().stream()
        .filter(sample -> sample.metric() == Metric.POLLS)
        .mapToDouble(Metric.Sample::value)
        .sum();
  }

  List<String> conditions(String claim) {
    return Claim.parse(server.get(CLAIMS, "shop", claim).orElseThrow())
        .health()
        .conditions()
        .stream()
        .map(Object::toString)
        .toList();
  }

  void awaitHealth(String claim, String... conditions) {
    eventually(
        claim + " stores " + List.of(conditions),
        () -> conditions(claim).equals(List.of(conditions)));
  }

  /** Waits until the monitor has made this many polls more. */
  void awaitPolls(int count) {
    int wanted = polls() + count + 1;
    eventually("polls", () -> polls() >= wanted);
  }

  /** How many have begun. Each reads the capabilities. */
  int polls() {
    return fake.calls(CONTROLLER_GET_CAPABILITIES);
  }

  long writes() {
    return server.requestCount("patch", CLAIMS, "status");
  }

  void close() throws Exception {
    if (monitor != null) {
      monitor.close();
    }
    client.close();
    server.close();
    fake.close();
  }
}
