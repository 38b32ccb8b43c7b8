package io.github.csihealth.examples.driverconformance;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.testkit.conformance.DriverConformance;
import io.github.csihealth.testkit.conformance.RuleResult;
import io.github.csihealth.testkit.conformance.Verdict;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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
    exitCodeOnExecutionException = 3,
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
      "  disconnect-backend    with --inject-outages: make the backend unreachable",
      "  reconnect-backend     with --inject-outages: make it reachable again",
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
      names = "--volume-id",
      paramLabel = "<id>",
      description = "An existing healthy volume to use instead of new ones; three are enough.")
  private List<String> volumeIds = List.of();

  @Option(
      names = "--volume-conditions",
      description = "Also check the legacy VolumeCondition of CSI v1.12.")
  private boolean volumeConditions;

  @Option(
      names = "--volume-path",
      paramLabel = "<id>=<path>",
      description = "With --volume-conditions: where a --volume-id is published on the node.")
  private Map<String, String> volumePaths = Map.of();

  @Option(
      names = "--secrets",
      scope = ScopeType.INHERIT,
      paramLabel = "<file>",
      description =
          "Secrets to send with all RPCs that accept them: a Kubernetes Secret, a"
              + " csi-sanity secrets file, or lines such as \"key: value\".")
  private @Nullable Path secrets;

  @Option(
      names = "--timeout",
      scope = ScopeType.INHERIT,
      paramLabel = "<seconds>",
      defaultValue = "15",
      description = "Timeout for each RPC and each --inject command. Default: ${DEFAULT-VALUE}.")
  private int timeout;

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
    Duration limit = limit();
    try (UnixChannel channel = dial()) {
      var conformance = DriverConformance.of(channel.channel()).timeout(limit).volumes(volumeIds);
      if (volumeConditions) {
        conformance.volumeConditions().volumePaths(volumePaths);
      }
      if (inject != null) {
        conformance.faults(new FaultCommand(inject, injectsOutages, limit));
      } else if (injectsOutages) {
        throw new IllegalArgumentException("--inject-outages needs a command: add --inject");
      }
      if (volumeParameters != null) {
        conformance.volumeParameters(YamlFile.readMap("volume parameters", volumeParameters));
      }
      if (secrets != null) {
        conformance.secrets(secrets());
      }
      err.println(
          new FirstCalls(channel, limit)
              .driver()
              .introduction(
                  volumeConditions
                      ? "It is checked against CSI v1.12."
                      : "It is not checked here. Add --volume-conditions to check it.",
                  "most rules will be skipped."));
      var printed = new ArrayList<RuleResult>();
      var results =
          conformance.run(
              result -> {
                printed.add(result);
                out.println(result);
                out.flush();
              });
      Map<Verdict, Long> counts =
          results.stream().collect(groupingBy(RuleResult::verdict, TreeMap::new, counting()));
      out.println(summary(counts, /* notEnabled= */ printed.size() - results.size()));
      return hasFailed(counts) ? 1 : counts.containsKey(Verdict.INCONCLUSIVE) ? 3 : 0;
    } catch (IOException e) {
      err.println(e.getMessage());
      return 3;
    } catch (IllegalArgumentException e) {
      throw new CommandLine.ParameterException(spec.commandLine(), e.getMessage(), e);
    }
  }

  private boolean hasFailed(Map<Verdict, Long> counts) {
    return counts.containsKey(Verdict.FAIL)
        || (failsOnWarnings && counts.containsKey(Verdict.WARN));
  }

  private String summary(Map<Verdict, Long> counts, long notEnabled) {
    var parts = new ArrayList<String>();
    counts.forEach(
        (verdict, count) ->
            parts.add(
                count
                    + switch (verdict) {
                      case PASS -> " passed";
                      case WARN -> " with a warning";
                      case FAIL -> " failed";
                      case SKIPPED -> " skipped for a missing capability";
                      case INCONCLUSIVE -> " could not be checked";
                    }));
    if (notEnabled > 0) {
      parts.add(notEnabled + " not enabled");
    }
    String result =
        hasFailed(counts)
            ? "The driver does not conform"
            : counts.containsKey(Verdict.INCONCLUSIVE)
                ? "The check is incomplete"
                : "The driver conforms";
    return "%s: of %d rules, %s."
        .formatted(
            result,
            counts.values().stream().mapToLong(count -> count).sum() + notEnabled,
            String.join(", ", parts));
  }

  UnixChannel dial() {
    return UnixChannel.dial(UnixEndpoint.parse(endpoint));
  }

  /** Returns the timeout of each call. */
  Duration limit() {
    return Duration.ofSeconds(timeout);
  }

  /** Returns the secrets in the --secrets file; empty if the flag is not set. */
  Map<String, String> secrets() {
    return secrets == null ? Map.of() : SecretsFile.read(secrets);
  }
}
