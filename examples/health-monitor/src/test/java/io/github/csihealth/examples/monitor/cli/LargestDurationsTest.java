package io.github.csihealth.examples.monitor.cli;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.ObjectArrays;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.examples.monitor.FakeMounts;
import io.github.csihealth.examples.monitor.LoggingProgram;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.kubernetes.ConnectionFlags.RequestTimeout;
import io.github.csihealth.examples.monitor.node.NodeAgent;
import io.github.csihealth.examples.monitor.node.discovery.Exclusions;
import io.github.csihealth.examples.monitor.node.lease.ReportPublisher;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Each command works with the largest value of each of its duration flags. */
@Timeout(600)
@Isolated("The program configures logging for the JVM.")
class LargestDurationsTest {

  /** It is parsed as the most nanoseconds that a long can hold, about 292 years. */
  private static final String MAX = "9999999999h";

  /** The flags of the election limit each other, and the lease duration must be whole seconds. */
  private static final String ELECTION =
      "run --leader-election --leader-election-lease-duration=9223372036s ";

  private static final List<String> RUN =
      List.of(
          "run --timeout=" + MAX,
          "run --list-volumes-interval=" + MAX,
          "run --monitor-interval=" + MAX,
          ELECTION + "--leader-election-renew-deadline=1h",
          ELECTION + "--leader-election-renew-deadline=9223372035s",
          // The deadline must exceed 1.2 times the retry period.
          ELECTION
              + "--leader-election-renew-deadline=9223372035s --leader-election-retry-period=7686143362s");
  private static final List<String> NODE =
      List.of("--check-interval", "--timeout", "--mount-timeout");
  private static final String STATUS = "status --request-timeout=" + MAX;
  private static final String CHECK = "check --mount-timeout=" + MAX;

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  @AutoClose private final FakeDriver driver = FakeDriver.start();
  @TempDir private Path folder;

  @Test
  void eachDurationFlagIsTested() {
    var commandLines = new ArrayList<>(RUN);
    NODE.forEach(flag -> commandLines.add("node " + flag + "=" + MAX));
    commandLines.addAll(List.of(STATUS, CHECK));

    Set<Class<?>> durations = Set.of(Duration.class, RequestTimeout.class);
    var commands = new CommandLine(MainCommand.class).getSubcommands();
    for (CommandLine command : commands.values()) {
      for (OptionSpec option : command.getCommandSpec().options()) {
        if (durations.contains(option.type())) {
          assertThat(commandLines)
              .filteredOn(line -> line.startsWith(command.getCommandName()))
              .anySatisfy(line -> assertThat(line).contains(option.longestName() + "="));
        }
      }
    }
  }

  @Test
  void statusSucceeds() throws IOException {
    assertSucceeds(STATUS, kubeconfigFlag());
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void checkSucceeds() {
    assertSucceeds(CHECK, "/proc");
  }

  @ParameterizedTest
  @FieldSource("RUN")
  void theSidecarStoresHealth(String commandLine) throws Exception {
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    driver.setHealth("vol-1", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "DiskSlow", ""));
    String kubeconfig = kubeconfigFlag();
    runUntil(
        () ->
            stored("persistentvolumeclaims").contains("DiskSlow")
                && stored("leases").contains("heartbeat"),
        () -> assertSucceeds(commandLine, kubeconfig, "--csi-address=" + driver.endpoint()));
    assertLeasesAreValid();
  }

  /** The command needs a shared mount, so this starts the agent as the command would. */
  @ParameterizedTest
  @FieldSource("NODE")
  @EnabledOnOs(OS.LINUX)
  void theNodeAgentPublishesItsReport(String largestFlag) throws Exception {
    Function<String, Duration> valueOf =
        flag -> GoFlags.toDuration(flag.equals(largestFlag) ? MAX : "1m");
    var settings =
        new NodeAgent.Settings(
            "node",
            folder,
            valueOf.apply("--check-interval"),
            MountHealth.defaults().withTimeout(valueOf.apply("--mount-timeout")),
            /* annotates= */ false,
            new Exclusions(Set.of(), Set.of()),
            Map.of(driver.name(), driver.endpoint()),
            valueOf.apply("--timeout"));
    runPodWithLostMount();
    var place = new ReportPublisher.Place("storage", /* podName= */ "", /* podUid= */ "");
    runUntil(
        () ->
            stored("leases").contains("MountMissing")
                && driver.calls(CsiMethods.NODE_GET_VOLUME_HEALTH) > 0,
        () -> {
          try (var connection = ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()));
              var agent = new NodeAgent(connection, settings, Optional.of(place))) {
            assertThatThrownBy(agent::run).isInstanceOf(InterruptedException.class);
          }
        });
    assertLeasesAreValid();
  }

  private void runPodWithLostMount() throws IOException {
    String volume = server.boundClaim("shop", "data", driver.name(), "vol-1").volumeName();
    driver.healthy("vol-1");
    String pod = server.runPod("shop", "web", "node", "data").uid();
    FakeMounts.createLost(folder, pod, volume, driver.name(), "vol-1");
  }

  /** Runs a program on another thread, and interrupts it once it has done its work. */
  private static void runUntil(BooleanSupplier hasWorked, Runnable program) throws Exception {
    var result = new FutureTask<Void>(program, null);
    var thread = new Thread(result);
    thread.start();
    try {
      eventually("it works or ends", () -> hasWorked.getAsBoolean() || result.isDone());
    } finally {
      thread.interrupt();
    }
    result.get(); // Throws if the program has failed.

    assertThat(hasWorked.getAsBoolean()).isTrue();
  }

  /** kube-apiserver rejects a duration that is not a positive 32-bit number. */
  private void assertLeasesAreValid() throws IOException {
    for (String lease : server.list("leases")) {
      assertThat(new JsonMapper().readTree(lease).at("/spec/leaseDurationSeconds").asLong())
          .as(lease)
          .isBetween(1L, (long) Integer.MAX_VALUE);
    }
  }

  private static void assertSucceeds(String commandLine, String... more) {
    Program program =
        LoggingProgram.run(ObjectArrays.concat(commandLine.split(" "), more, String.class));
    assertThat(program.code()).as(program.err()).isZero();
    assertThat(program.err()).doesNotContain("ArithmeticException", "ERROR");
  }

  private String stored(String resource) {
    return server.list(resource).toString();
  }

  private String kubeconfigFlag() throws IOException {
    return "--kubeconfig=" + Files.writeString(folder.resolve("config"), server.kubeconfig());
  }
}
