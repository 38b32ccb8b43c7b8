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
import io.github.csihealth.examples.monitor.sidecar.DriverConnector;
import io.github.csihealth.examples.monitor.telemetry.Logs;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.KubernetesVersion;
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

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** The timeout of each step. It only limits how long a failing demo takes. */
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /**
   * A step waits for more than this many new list calls. Otherwise, a step that expects no change
   * would pass before the monitor has polled.
   */
  private static final int POLLS_TO_SETTLE = 2;

  /** The stored conditions of a healthy PVC, as text: it has none. */
  private static final String HEALTHY = "";

  private static final String SEPARATOR = "; ";

  private static final String INFERRED_DELETION =
      "Inaccessible/VolumeNotFound: The driver no longer finds the volume. Check whether it was deleted on the storage backend";

  @Option(
      names = "--today",
      description = {
        "Simulate a cluster with the CSIVolumeHealth feature gate disabled, and a driver"
            + " that predates CSI v1.13. Default: false."
      })
  private boolean isLegacy;

  @Spec private CommandSpec spec;

  /** Waits for the expected result of a step, and returns whether it came. */
  private final Predicate<BooleanSupplier> awaitStep;

  // These two are set when the demo starts.
  private FakeDriver driver;
  private InMemoryApiServer server;

  private boolean isAsExpected = true;

  DemoCommand() {
    this(DemoCommand::await);
  }

  /** Creates a demo with a custom way to wait, for tests. */
  DemoCommand(Predicate<BooleanSupplier> awaitStep) {
    this.awaitStep = awaitStep;
  }

  @Override
  public Integer call() throws ExitException, InterruptedException {
    Logs.silence();
    try (var fakeDriver = startDriver();
        var fakeServer = InMemoryApiServer.start(KubernetesVersion.V1_37);
        var connection = ApiConnection.open(Config.fromKubeconfig(fakeServer.kubeconfig()));
        var socket = UnixChannel.dial(fakeDriver.endpoint())) {
      driver = fakeDriver;
      server = fakeServer;
      server.setVolumeHealthEnabled(!isLegacy);
      for (String claim : List.of("orders", "media")) {
        driver.healthy("vol-" + claim);
        server.boundClaim("shop", claim, driver.name(), "vol-" + claim);
      }
      String driverName = new DriverConnector(socket, TIMEOUT).connect().name();
      try (var monitor =
          HealthMonitor.builder(connection.api(), driverName)
              .source(CsiSource.of(socket.channel()))
              .interval(POLL_INTERVAL)
              .heartbeat(/* namespace= */ "default")
              .start()) {
        runSteps();
        isAsExpected &= monitor.readiness().isOk();
      }
    }
    return isAsExpected ? 0 : 1;
  }

  /** Starts the fake driver. A legacy driver has VolumeCondition instead of the health RPCs. */
  private FakeDriver startDriver() {
    return isLegacy ? FakeDriver.start().playVolumeConditions() : FakeDriver.start();
  }

  private void runSteps() {
    String lost = storedForm("Inaccessible", "VolumeNotFound: no such volume");
    String oneDown = storedForm("Degraded", "ReplicaDown: 1 of 3 replicas is down");
    String twoDown = storedForm("Degraded", "ReplicaDown: 2 of 3 replicas are down");
    print("@|bold Volume health, from a CSI driver to PersistentVolumeClaims (PVCs)|@");
    if (isLegacy) {
      print("The driver reports only whether a volume is abnormal. Health is in annotations.");
    }
    showStep("Two PVCs are bound to healthy volumes.", HEALTHY, HEALTHY);

    driver.setHealth("vol-orders", entry(INACCESSIBLE, "VolumeNotFound", "no such volume"));
    showStep("An admin deletes the volume of orders on the storage backend.", lost, HEALTHY);

    driver.setHealth("vol-media", entry(DEGRADED, "ReplicaDown", "1 of 3 replicas is down"));
    showStep("A replica of the volume of media fails.", lost, oneDown);

    driver.failNext(listMethod(), Status.UNAVAILABLE);
    showStep("The driver's list call fails: the last known health is kept.", lost, oneDown);

    if (isLegacy) {
      driver.answerNext(LIST_VOLUMES, ListVolumesResponse.getDefaultInstance());
    } else {
      driver.answerNext(LIST_VOLUME_HEALTH, FakeDriver.page(/* nextToken= */ ""));
    }
    showStep("A list is empty by mistake: the monitor polls each volume.", lost, oneDown);

    driver.setHealth("vol-media", entry(DEGRADED, "ReplicaDown", "2 of 3 replicas are down"));
    showStep("A second replica fails: the same condition with another message.", lost, twoDown);

    driver.healthy("vol-media");
    showStep("The replicas of media are rebuilt.", lost, HEALTHY);

    driver.forget("vol-orders");
    // A legacy driver has not reported the deletion as such, so the monitor adds its own condition.
    String missing = isLegacy ? INFERRED_DELETION + SEPARATOR + lost : lost;
    showStep(
        "The driver no longer knows the volume of orders: that is not a recovery.",
        missing,
        HEALTHY);

    driver.healthy("vol-orders");
    showStep("The volume of orders is restored from a snapshot.", HEALTHY, HEALTHY);
  }

  private MethodDescriptor<?, ?> listMethod() {
    return isLegacy ? LIST_VOLUMES : LIST_VOLUME_HEALTH;
  }

  /**
   * Returns the text that {@link #storedHealth} gives for a condition. A legacy driver reports no
   * status, so all of its faults are stored as the same "abnormal" condition.
   */
  private String storedForm(String status, String reasonAndMessage) {
    if (isLegacy) {
      return VolumeHealthCondition.abnormal(reasonAndMessage).toString();
    }
    return status + "/" + reasonAndMessage;
  }

  /** Prints a step, waits until the two PVCs store the given health, and prints what changed. */
  private void showStep(String title, String ordersHealth, String mediaHealth) {
    Map<String, String> before = storedHealth();
    Map<String, String> expected = Map.of("orders", ordersHealth, "media", mediaHealth);
    print("\n@|bold " + title + "|@");
    int listCallsBefore = driver.calls(listMethod());
    boolean hasExpectedHealth =
        awaitStep.test(() ->
            driver.calls(listMethod()) > listCallsBefore + POLLS_TO_SETTLE
                && storedHealth().equals(expected));
    printChanges(before, storedHealth());
    if (!hasExpectedHealth) {
      isAsExpected = false;
      print("  @|bold,red not as expected: " + expected + "|@");
    }
  }

  private void printChanges(Map<String, String> before, Map<String, String> after) {
    after.forEach((claim, health) -> {
      if (!health.equals(before.get(claim))) {
        String markup = health.equals(HEALTHY) ? "@|green healthy|@" : "@|red " + health + "|@";
        print("  PVC shop/" + claim + ": " + markup);
      }
    });
  }

  /** Returns the stored conditions of each PVC as text, by the PVC's name. */
  private Map<String, String> storedHealth() {
    return server.list("persistentvolumeclaims").stream()
        .map(Claim::parse)
        .collect(
            toMap(
                Claim::name,
                claim ->
                    claim.health().conditions().stream()
                        .map(Object::toString)
                        .collect(joining(SEPARATOR))));
  }

  /** Waits until the condition holds or the timeout has passed, and returns whether it holds. */
  private static boolean await(BooleanSupplier condition) {
    long end = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean() && System.nanoTime() - end < 0) {
      Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(5));
    }
    return condition.getAsBoolean();
  }

  /** Prints a line with picocli's color markup, such as {@code @|bold text|@}. */
  private void print(String markup) {
    spec.commandLine().getOut().println(Ansi.AUTO.string(markup));
    spec.commandLine().getOut().flush();
  }
}
