package io.github.csihealth.examples.monitor.controller;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.examples.monitor.Eventually.eventually;
import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.examples.monitor.kubernetes.Cluster;
import io.github.csihealth.examples.monitor.kubernetes.SecretName;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** A monitor in this process, between a fake driver and an API server in memory. */
public final class MonitorRig {

  static final int WORKERS = 4;
  public static final String CLAIMS = "persistentvolumeclaims";
  static final Predicate<ApiRequest> PATCH = ApiRequest.matching("patch", CLAIMS, "status");
  public static final VolumeHealthEntry SLOW = FakeDriver.entry(DEGRADED, "DiskSlow", "");

  final FakeDriver fake = FakeDriver.start();
  final InMemoryApiServer server;
  final AtomicInteger successfulPolls = new AtomicInteger();
  private final KubernetesClient client;
  private final UnixChannel socket;
  private final Driver driver;
  private final CompletableFuture<Throwable> end = new CompletableFuture<>();
  private Monitor monitor;
  private Thread worker;

  /** Whether the monitor may store health in annotations. */
  boolean annotates;

  boolean reportsHealthy;
  int qps = 1000;

  /** Between two polls. */
  Duration interval = Duration.ofMillis(10);

  Optional<SecretName> secretOfLists = Optional.empty();

  MonitorRig() throws ExitException, InterruptedException {
    this(KubernetesVersion.V1_37);
  }

  MonitorRig(KubernetesVersion version) throws ExitException, InterruptedException {
    server = InMemoryApiServer.start(version);
    client = Cluster.client(Config.fromKubeconfig(server.kubeconfig()));
    socket = UnixChannel.dial(fake.endpoint());
    driver = new Driver(socket, Duration.ofSeconds(30));
  }

  /** Lets the volume of a claim name this Secret. */
  public static void nameSecret(InMemoryApiServer server, String claim, SecretName secret) {
    String volume = Claim.parse(server.get(CLAIMS, "shop", claim).orElseThrow()).volumeName();
    String json = server.get("persistentvolumes", "", volume).orElseThrow();
    String reference =
        "\"csi\":{\"controllerExpandSecretRef\":{\"namespace\":\"%s\",\"name\":\"%s\"},"
            .formatted(secret.namespace(), secret.name());
    server.delete("persistentvolumes", "", volume);
    server.create(json.replace("\"csi\":{", reference));
  }

  /** Creates a Secret with one key. */
  public static void secret(InMemoryApiServer server, SecretName name, String key, String value) {
    server.create(
        "{\"kind\":\"Secret\",\"metadata\":{\"namespace\":\"%s\",\"name\":\"%s\"},\"data\":{\"%s\":\"%s\"}}"
            .formatted(
                name.namespace(),
                name.name(),
                key,
                Base64.getEncoder().encodeToString(value.getBytes(UTF_8))));
  }

  /** A claim that is bound to a volume with the same name. */
  void claim(String name, VolumeHealthEntry... health) {
    server.boundClaim("shop", name, fake.name(), name);
    fake.setHealth(name, health);
  }

  Monitor start() {
    return start("", () -> true);
  }

  Monitor start(String claimSelector, BooleanSupplier mayWrite) {
    var settings = new Monitor.Settings(interval, interval, claimSelector, true, secretOfLists);
    var options =
        ClaimHealthController.builder(driver.name())
            .annotations(annotates)
            .explicitHealth(reportsHealthy)
            .rateLimit(qps, qps)
            .heartbeat("storage", interval);
    monitor = new Monitor(client, driver, options, settings, mayWrite);
    var poller = HealthPoller.on(driver.channel(), Duration.ofMinutes(5)); // Longer than any test.

    worker =
        new Thread(
            () -> {
              try {
                monitor.start();
                monitor.run(poller.withMaxCalls(WORKERS), successfulPolls::incrementAndGet);
              } catch (Exception | Error e) {
                end.complete(e);
              }
            });
    worker.start();
    return monitor;
  }

  Monitor monitor() {
    return monitor;
  }

  /** What ended the monitor; waits for it. */
  Throwable end() {
    return end.join();
  }

  boolean hasEnded() {
    return end.isDone();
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

  /** How many have begun. Each reads the capabilities, as the monitor does when it starts. */
  int polls() {
    return fake.calls(CONTROLLER_GET_CAPABILITIES) - 1;
  }

  long writes() {
    return server.requestCount("patch", CLAIMS, "status");
  }

  void close() throws Exception {
    if (worker != null) {
      worker.interrupt();
      worker.join();
      monitor.close();
    }
    socket.close();
    client.close();
    server.close();
    fake.close();
  }
}
