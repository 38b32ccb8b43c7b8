package io.github.csihealth.examples.driverconformance;

import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.examples.driverconformance.FaultCommand.Extra;
import io.github.csihealth.testkit.conformance.DriverConformance;
import io.github.csihealth.testkit.conformance.RuleResult;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** Runs the conformance rules against a CSI driver written in any language. */
@Command(
    name = "driver-conformance",
    subcommands = PreviewCommand.class,
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Checks the health RPCs of a CSI driver. It creates volumes, publishes them in a temporary"
            + " directory, and deletes them afterwards.",
    exitCodeOnExecutionException = Summary.EXIT_INCOMPLETE,
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:the driver passes",
      "1:the driver violates a rule, or gets a warning with --fail-on-warnings",
      "2:an option is invalid",
      "3:some rules could not be checked, or the driver is unreachable"
    },
    footerHeading = "%nThe --inject command is run by the shell, with one of these arguments:%n",
    footer = {
      "  degrade <volume-id>   inject a volume fault",
      "  recover <volume-id>   repair it",
      "  degrade-storage       inject a storage backend fault",
      "  recover-storage       repair it",
      "With --inject-outages:",
      "  disconnect-backend    make the backend unreachable",
      "  reconnect-backend     make it reachable again",
      "With --inject-deletions:",
      "  delete-on-backend <volume-id>   delete a volume that this run has created",
      "With --inject-data-path-cuts:",
      "  cut-data-path         cut the node off from the data of its volumes",
      "  restore-data-path     connect it again",
      "It must exit with 0 once the driver can see the change.",
      "During an outage, it must exit as soon as the storage has changed."
    })
final class DriverConformanceCommand implements Callable<Integer> {

  @Option(
      names = "--endpoint",
      scope = ScopeType.INHERIT,
      required = true,
      paramLabel = "<socket>",
      description = "The driver's socket, such as unix:///tmp/csi.sock.")
  private String endpoint = "";

  @Option(
      names = "--inject",
      paramLabel = "<command>",
      description = "Shell command that injects and repairs faults. Most rules require it.")
  private @Nullable String inject;

  @Option(
      names = "--inject-outages",
      description = "Also check backend outages. The --inject command must support them.")
  private boolean injectsOutages;

  @Option(
      names = "--inject-deletions",
      description =
          "Also check volumes that are deleted on the backend (KEP-1432 story 1). The --inject"
              + " command must support that. It never gets a --volume-id to delete.")
  private boolean injectsDeletions;

  @Option(
      names = "--inject-data-path-cuts",
      description =
          "Also check a node that loses its data path (KEP-1432 story 2). The --inject command"
              + " must support that.")
  private boolean injectsDataPathCuts;

  @Option(
      names = "--without-faults",
      description = "Accept a run without --inject, which checks no fault.")
  private boolean isWithoutFaults;

  @Option(
      names = "--fail-on-warnings",
      description =
          "Exit with 1 after a warning. Use it if --inject breaks each volume independently.")
  private boolean failsOnWarnings;

  @Option(
      names = "--volume-parameters",
      paramLabel = "<file>",
      description = "Parameters for new volumes: lines such as \"key: value\", as for csi-sanity.")
  private @Nullable Path volumeParameters;

  @Option(
      names = "--block-volumes",
      description = "Create raw block volumes instead of volumes with a file system.")
  private boolean blockVolumes;

  @Option(
      names = "--volume-capacity",
      paramLabel = "<bytes>",
      description = "The capacity of new volumes in bytes, such as 10737418240 for 10 GiB.")
  private @Nullable Long volumeCapacity;

  @Option(
      names = "--topology",
      paramLabel = "<key>=<value>",
      description = "A topology segment from which new volumes must be accessible. Repeatable.")
  private Map<String, String> topology = Map.of();

  @Option(
      names = "--volume-id",
      paramLabel = "<id>",
      description = "An existing healthy volume to use instead of new ones; three are enough.")
  private List<String> volumeIds = List.of();

  @Option(
      names = "--volume-conditions",
      description = "Require and check the legacy VolumeCondition, even beside the health RPCs.")
  private boolean volumeConditions;

  @Option(
      names = "--volume-path",
      paramLabel = "<id>=<path>",
      description = "For the legacy rules: where a --volume-id is published on the node.")
  private Map<String, String> volumePaths = Map.of();

  @Option(
      names = "--secrets",
      scope = ScopeType.INHERIT,
      paramLabel = "<file>",
      description =
          "Secrets to send with all RPCs that accept them: a Kubernetes Secret, a"
              + " csi-sanity secrets file, or lines such as \"key: value\".")
  private @Nullable Path secretsFile;

  @Option(
      names = "--timeout",
      scope = ScopeType.INHERIT,
      paramLabel = "<seconds>",
      defaultValue = "15",
      description = "Timeout for each RPC and each --inject command. Default: ${DEFAULT-VALUE}.")
  private int timeoutSeconds;

  @Spec private CommandSpec spec;

  @SuppressWarnings("NullAway.Init") // picocli sets the options.
  private DriverConformanceCommand() {}

  public static void main(String[] args) {
    System.exit(commandLine().execute(args));
  }

  static CommandLine commandLine() {
    return new CommandLine(new DriverConformanceCommand());
  }

  @Override
  public Integer call() {
    PrintWriter out = spec.commandLine().getOut();
    PrintWriter err = spec.commandLine().getErr();
    try (UnixChannel channel = dial()) {
      DriverConformance conformance = configure(channel);
      DriverProbe.Driver driver = new DriverProbe(channel, timeout()).probe();
      err.println(
          driver.describe(
              /* legacyNote= */ "It is checked against CSI v1.12.",
              /* noHealthNote= */ "its health cannot be checked."));
      Summary summary = runRules(conformance, out);
      out.println(summary.text());
      return summary.exitCode();
    } catch (IOException e) {
      err.println(e.getMessage());
      return Summary.EXIT_INCOMPLETE;
    } catch (IllegalArgumentException e) {
      throw new CommandLine.ParameterException(spec.commandLine(), e.getMessage(), e);
    }
  }

  /** Creates the conformance suite that the options describe. */
  private DriverConformance configure(UnixChannel channel) {
    var conformance =
        DriverConformance.of(channel.channel())
            .timeout(timeout())
            .volumes(volumeIds)
            .volumePaths(volumePaths)
            .topology(topology);
    configureFaults(conformance);
    if (volumeConditions) {
      conformance.volumeConditions();
    }
    if (blockVolumes) {
      conformance.blockVolumes();
    }
    if (volumeCapacity != null) {
      conformance.volumeCapacity(volumeCapacity);
    }
    if (volumeParameters != null) {
      conformance.volumeParameters(YamlFile.readMap("volume parameters", volumeParameters));
    }
    if (secretsFile != null) {
      conformance.secrets(readSecrets());
    }
    return conformance;
  }

  private void configureFaults(DriverConformance conformance) {
    List<Extra> extras = enabledExtras();
    if (inject == null && !extras.isEmpty()) {
      throw new IllegalArgumentException(
          extras.getFirst().option + " needs a command: add --inject");
    }
    if (inject != null && isWithoutFaults) {
      throw new IllegalArgumentException("--without-faults contradicts --inject: leave out one");
    }
    if (inject != null) {
      conformance.faults(new FaultCommand(inject, Set.copyOf(extras), timeout()));
    } else if (isWithoutFaults) {
      conformance.withoutFaults();
    }
  }

  private List<Extra> enabledExtras() {
    var extras = new ArrayList<Extra>();
    if (injectsOutages) {
      extras.add(Extra.OUTAGES);
    }
    if (injectsDeletions) {
      extras.add(Extra.DELETIONS);
    }
    if (injectsDataPathCuts) {
      extras.add(Extra.DATA_PATH_CUTS);
    }
    return extras;
  }

  /** Checks the rules, and prints each result as soon as it is known. */
  private Summary runRules(DriverConformance conformance, PrintWriter out) {
    List<RuleResult> results =
        conformance.run(result -> {
          out.println(result);
          out.flush();
        });
    return new Summary(results, failsOnWarnings);
  }

  UnixChannel dial() {
    return UnixChannel.dial(UnixEndpoint.parse(endpoint));
  }

  /** Returns the timeout of each call. */
  Duration timeout() {
    return Duration.ofSeconds(timeoutSeconds);
  }

  /** Returns the secrets in the --secrets file; empty if the flag is not set. */
  Map<String, String> readSecrets() {
    return secretsFile == null ? Map.of() : SecretsFile.read(secretsFile);
  }
}
