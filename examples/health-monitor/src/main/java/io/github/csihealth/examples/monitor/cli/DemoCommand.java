package io.github.csihealth.examples.monitor.cli;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUMES;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import com.google.common.util.concurrent.Uninterruptibles;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.Version;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.sidecar.Driver;
import io.github.csihealth.examples.monitor.telemetry.Logs;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Runs a scripted demo with two volumes: the real monitor between a fake driver and a fake cluster.
 */
@Command(
    name = "demo",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    description = {
      "Shows what the monitor does when volumes fail and recover. Requires no cluster"
          + " or driver.",
      "Exits with 0 only if every step has the expected result."
    })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class DemoCommand implements Callable<Integer> {

  private static final Duration BETWEEN_POLLS = Duration.ofMillis(50);

  /** The timeout of each step. It only limits how long a failing demo takes. */
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  @Option(
      names = "--today",
      description = {
        "Simulate a cluster with the CSIVolumeHealth feature gate disabled, and a driver"
            + " that predates CSI v1.13. Default: false."
      })
  private boolean isToday;

  @Spec private CommandSpec spec;

  private final Predicate<BooleanSupplier> awaitStep;
  private FakeDriver driver;
  private InMemoryApiServer server;
  private boolean isAsExpected = true;

  DemoCommand() {
    this(DemoCommand::await);
  }

  /**
   * Creates a demo that waits in another way.
   *
   * @param awaitStep waits for the expected result of a step, and returns whether it came
   */
  DemoCommand(Predicate<BooleanSupplier> awaitStep) {
    this.awaitStep = awaitStep;
  }

  @Override
  public Integer call() throws ExitException, InterruptedException {
    Logs.silence();
    try (var fakeDriver = isToday ? FakeDriver.start().playVolumeConditions() : FakeDriver.start();
        var fakeServer = InMemoryApiServer.start();
        var connection = ApiConnection.open(Config.fromKubeconfig(fakeServer.kubeconfig()));
        var socket = UnixChannel.dial(fakeDriver.endpoint())) {
      driver = fakeDriver;
      server = fakeServer;
      server.setVolumeHealthEnabled(!isToday);
      for (String claim : List.of("orders", "media")) {
        driver.healthy("vol-" + claim);
        server.boundClaim("shop", claim, driver.name(), "vol-" + claim);
      }
      try (var monitor =
          HealthMonitor.builder(connection.api(), new Driver(socket, TIMEOUT).name())
              .source(CsiSource.of(socket.channel()))
              .interval(BETWEEN_POLLS)
              .annotations(isToday)
              .heartbeat("default")
              .start()) {
        tellStory();
        isAsExpected &= monitor.readiness().isOk();
      }
    }
    return isAsExpected ? 0 : 1;
  }

  private void tellStory() {
    String lost = stored("Inaccessible", "VolumeNotFound: no such volume");
    String oneDown = stored("Degraded", "ReplicaDown: 1 of 3 replicas is down");
    String twoDown = stored("Degraded", "ReplicaDown: 2 of 3 replicas are down");
    print("@|bold Volume health, from a CSI driver to PersistentVolumeClaims (PVCs)|@");
    if (isToday) {
      print("The driver reports only whether a volume is abnormal. Health is in annotations.");
    }
    tell("Two PVCs are bound to healthy volumes.", "", "");

    driver.setHealth("vol-orders", entry(INACCESSIBLE, "VolumeNotFound", "no such volume"));
    tell("An admin deletes the volume of orders on the storage backend.", lost, "");

    driver.setHealth("vol-media", entry(DEGRADED, "ReplicaDown", "1 of 3 replicas is down"));
    tell("A replica of the volume of media fails.", lost, oneDown);

    driver.failNext(list(), Status.UNAVAILABLE);
    tell("The driver's list call fails: the last known health is kept.", lost, oneDown);

    if (isToday) {
      driver.answerNext(LIST_VOLUMES, ListVolumesResponse.getDefaultInstance());
    } else {
      driver.answerNext(LIST_VOLUME_HEALTH, FakeDriver.page(""));
    }
    tell("A list is empty by mistake: the monitor polls each volume.", lost, oneDown);

    driver.setHealth("vol-media", entry(DEGRADED, "ReplicaDown", "2 of 3 replicas are down"));
    tell("A second replica fails: the same condition with another message.", lost, twoDown);

    driver.healthy("vol-media");
    tell("The replicas of media are rebuilt.", lost, "");

    driver.forget("vol-orders");
    tell("The driver no longer knows the volume of orders: that is not a recovery.", lost, "");

    driver.healthy("vol-orders");
    tell("The volume of orders is restored from a snapshot.", "", "");
  }

  private MethodDescriptor<?, ?> list() {
    return isToday ? LIST_VOLUMES : LIST_VOLUME_HEALTH;
  }

  /** Returns a condition in the form in which a PVC stores it. */
  private String stored(String status, String details) {
    return isToday ? VolumeHealthCondition.abnormal(details).toString() : status + "/" + details;
  }

  /** Prints a step, waits until the two PVCs store the given health, and prints what changed. */
  private void tell(String event, String orders, String media) {
    Map<String, String> before = health();
    Map<String, String> expected = Map.of("orders", orders, "media", media);
    print("\n@|bold " + event + "|@");
    int lists = driver.calls(list());
    boolean hasSucceeded =
        awaitStep.test(() -> driver.calls(list()) > lists + 2 && health().equals(expected));
    health()
        .forEach(
            (claim, health) -> {
              if (!health.equals(before.get(claim))) {
                print(
                    "  PVC shop/"
                        + claim
                        + ": "
                        + (health.isEmpty() ? "@|green healthy|@" : "@|red " + health + "|@"));
              }
            });
    if (!hasSucceeded) {
      isAsExpected = false;
      print("  @|bold,red not as expected: " + expected + "|@");
    }
  }

  /** Returns the stored health of each PVC, by name. */
  private Map<String, String> health() {
    return server.list("persistentvolumeclaims").stream()
        .map(Claim::parse)
        .collect(
            toMap(
                Claim::name,
                claim ->
                    claim.health().conditions().stream().map(Object::toString).collect(joining())));
  }

  private static boolean await(BooleanSupplier isSo) {
    long end = System.nanoTime() + TIMEOUT.toNanos();
    while (!isSo.getAsBoolean() && System.nanoTime() - end < 0) {
      Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(5));
    }
    return isSo.getAsBoolean();
  }

  private void print(String markup) {
    spec.commandLine().getOut().println(Ansi.AUTO.string(markup));
    spec.commandLine().getOut().flush();
  }
}
