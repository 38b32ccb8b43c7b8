package io.github.csihealth.examples.monitor.status;

import com.google.common.collect.Maps;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.base.NativeBinary;
import io.github.csihealth.examples.monitor.base.Version;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.kubernetes.ConnectionFlags;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.examples.monitor.status.output.StatusFormat;
import io.github.csihealth.examples.monitor.status.report.StatusReport;
import io.github.csihealth.examples.monitor.status.source.ClusterSource;
import io.github.csihealth.examples.monitor.status.source.DumpSource;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Prints the volume health of a cluster or a dump, and the gaps in that information. */
@Command(
    name = "status",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    sortOptions = false,
    description = {
      "Lists unhealthy PVCs, pod volumes and storage backends, the pods that they affect, what monitors each driver, and the gaps in this information.",
      "Requires RBAC permission to list persistentvolumeclaims, pods and csinodes; without one of them it shows the rest and exits 9. Access to persistentvolumes, events and leases is optional.",
      "To collect a dump for --filename:",
      "  " + DumpSource.COMMAND + " > cluster.json"
    })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
public final class StatusCommand implements Callable<Integer> {

  /** How often {@code --watch} compares the report with the last printed one. */
  private static final Duration WATCH_INTERVAL = Duration.ofSeconds(1);

  private static final long BYTES_PER_MIB = 1 << 20;

  @Option(
      names = {"--filename", "-f"},
      arity = "1..*",
      paramLabel = "PATH",
      description =
          "Read a dump instead of a cluster: a file, folder or archive, or - for stdin. Repeatable.")
  private List<Path> filename = new ArrayList<>();

  @Option(
      names = {"--namespace", "-n"},
      defaultValue = "",
      description = "Show only the PVCs and pods in this namespace.")
  private String namespace;

  @Option(
      names = {"--all-namespaces", "-A"},
      description = "Show all namespaces and nodes, even with --namespace. This is the default.")
  private boolean allNamespaces;

  @Option(
      names = {"--selector", "-l"},
      defaultValue = "",
      description =
          "Show only PVCs with these labels and their pods, and pods with these labels and their PVCs.")
  private String selector;

  @Option(
      names = {"--output", "-o"},
      defaultValue = "table",
      description =
          "Output format: ${COMPLETION-CANDIDATES}. wide adds the node, the PVC and the whole message to the table. Default: ${DEFAULT-VALUE}.")
  private StatusFormat output;

  @Option(
      names = {"--watch", "-w"},
      description =
          "Print the report again, with the time, whenever it changes. Requires RBAC permission to watch.")
  private boolean watch;

  @Option(
      names = "--fail-on",
      paramLabel = "STATUS",
      description =
          "Exit 13 if a condition has this status or a worse one: DataLoss, Inaccessible, Degraded or Unknown. Otherwise exit 14 if one is Unknown.")
  private @Nullable String failOn;

  @Option(
      names = "--fail-on-gaps",
      description = "Exit 14 if the report has a gap, such as an unmonitored PVC.")
  private boolean failOnGaps;

  @Option(
      names = "--accept-gap",
      paramLabel = "CAUSE",
      split = ",",
      description =
          "Do not count the gaps with this cause, such as not-mounted or not-csi. Each gap names its cause. Repeatable.")
  private Set<String> acceptGap = new LinkedHashSet<>();

  @Option(
      names = "--heartbeat-namespace",
      paramLabel = "NAMESPACE",
      split = ",",
      description =
          "List and trust the Leases of sidecars and node agents only in this namespace. Repeatable. Default: all namespaces.")
  private Set<String> heartbeatNamespaces = new LinkedHashSet<>();

  @Option(
      names = "--kubeconfig",
      description =
          "Path to a kubeconfig. Default: $KUBECONFIG, ~/.kube/config, or the pod's service account.")
  private @Nullable Path kubeconfig;

  @Mixin private ConnectionFlags connectionFlags;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws ExitException, InterruptedException, IOException {
    try {
      return report();
    } catch (OutOfMemoryError e) {
      String advice =
          NativeBinary.isRunning()
              ? "pass a larger -Xmx as an argument"
              : "raise -Xmx in JAVA_OPTS";
      throw new ExitException(
          Code.USAGE,
          "the objects do not fit in a heap of %d MiB; %s, or read less at a time"
              .formatted(Runtime.getRuntime().maxMemory() / BYTES_PER_MIB, advice),
          e);
    }
  }

  private int report() throws ExitException, InterruptedException, IOException {
    Scope scope = parseScope();
    Optional<VolumeHealthStatusType> threshold = parseFailOn();
    return filename.isEmpty() ? reportCluster(scope, threshold) : reportDump(scope, threshold);
  }

  private int reportDump(Scope scope, Optional<VolumeHealthStatusType> threshold)
      throws ExitException, IOException {
    if (watch) {
      throw new ExitException(
          Code.USAGE, "--watch needs a cluster, and cannot be combined with --filename");
    }
    Snapshot dump = DumpSource.read(filename, skipped -> log("note: skipped " + skipped));
    var report = StatusReport.of(dump, scope);
    print(report, dump);
    return exitCode(report, dump, threshold);
  }

  /**
   * Prints the report of a cluster. With {@code --watch}, prints each change until {@code
   * --fail-on} or {@code --fail-on-gaps} applies.
   */
  private int reportCluster(Scope scope, Optional<VolumeHealthStatusType> threshold)
      throws ExitException, InterruptedException, IOException {
    try (var apiServer = ApiConnection.open(kubeconfig, connectionFlags);
        var cluster = new ClusterSource(apiServer, watch, InstantSource.system())) {
      cluster.load(scope);
      StatusReport printed = null;
      while (true) {
        Snapshot snapshot = cluster.takeSnapshot();
        var report = StatusReport.of(snapshot, scope);
        if (printed == null || report.differsFrom(printed)) {
          print(report, snapshot);
          printed = report;
        }
        int code = exitCode(report, snapshot, threshold);
        if (!watch || code == Code.UNHEALTHY.number || code == Code.HEALTH_UNKNOWN.number) {
          return code;
        }
        Thread.sleep(WATCH_INTERVAL);
      }
    }
  }

  private Scope parseScope() throws ExitException {
    try {
      return new Scope(
          allNamespaces ? Scope.ALL_NAMESPACES : namespace,
          selector.isBlank() ? null : LabelSelector.parse(selector),
          heartbeatNamespaces,
          parseAcceptedCauses());
    } catch (IllegalArgumentException e) {
      throw new ExitException(Code.USAGE, "--selector: " + e.getMessage(), e);
    }
  }

  private Set<Cause> parseAcceptedCauses() throws ExitException {
    Map<String, Cause> byKey =
        Maps.uniqueIndex(EnumSet.complementOf(EnumSet.of(Cause.ERROR)), Cause::key);
    var causes = EnumSet.noneOf(Cause.class);
    for (String key : acceptGap) {
      Cause cause = byKey.get(key.strip());
      if (cause == null) {
        throw new ExitException(
            Code.USAGE,
            "--accept-gap has no cause \"%s\"; use %s"
                .formatted(key, String.join(", ", byKey.keySet())));
      }
      causes.add(cause);
    }
    return causes;
  }

  private Optional<VolumeHealthStatusType> parseFailOn() throws ExitException {
    if (failOn == null) {
      return Optional.empty();
    }
    for (VolumeHealthStatusType status : VolumeHealthStatusType.values()) {
      if (status.value().equalsIgnoreCase(failOn)) {
        return Optional.of(status);
      }
    }
    for (StorageHealthStatusType status : StorageHealthStatusType.values()) {
      if (status.value().equalsIgnoreCase(failOn)) {
        return Optional.of(status.severity());
      }
    }
    throw new ExitException(
        Code.USAGE,
        "--fail-on takes DataLoss, Inaccessible, Degraded or Unknown, not \"" + failOn + "\"");
  }

  /**
   * Returns the first code that applies: for a condition at the threshold of {@code --fail-on}, for
   * input that could not be read, or for health that is unknown.
   */
  private int exitCode(
      StatusReport report, Snapshot snapshot, Optional<VolumeHealthStatusType> threshold) {
    Set<VolumeHealthStatusType> found = report.severities();
    if (threshold.isPresent()
        && found.stream().anyMatch(status -> isAtLeastAsSevere(status, threshold.get()))) {
      return Code.UNHEALTHY.number;
    }
    if (!snapshot.errors().isEmpty()) {
      return (snapshot.isLive() ? Code.NO_PERMISSION : Code.USAGE).number;
    }
    boolean isUnknown =
        (threshold.isPresent() && found.contains(VolumeHealthStatusType.UNKNOWN))
            || (failOnGaps && !report.gaps().isEmpty());
    return isUnknown ? Code.HEALTH_UNKNOWN.number : ExitCode.OK;
  }

  /** The statuses are declared from the most severe to the least. */
  private static boolean isAtLeastAsSevere(
      VolumeHealthStatusType status, VolumeHealthStatusType threshold) {
    return status.compareTo(threshold) <= 0;
  }

  private void print(StatusReport report, Snapshot snapshot) throws IOException {
    Optional<Instant> time =
        watch ? Optional.of(Instant.now().truncatedTo(ChronoUnit.SECONDS)) : Optional.empty();
    output.print(report, time, new PrintWriter(new BufferedWriter(spec.commandLine().getOut())));
    snapshot.errors().forEach(error -> log("error: the report is incomplete: " + error));
    if (!output.isTable() && !report.gaps().isEmpty() && snapshot.errors().isEmpty()) {
      log("warning: the report is incomplete; see its gaps");
    }
  }

  private void log(String line) {
    spec.commandLine().getErr().println(Errors.oneLine(line));
  }
}
