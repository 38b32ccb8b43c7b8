package io.github.csihealth.examples.monitor.cli;

import com.google.common.base.Strings;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.base.Loggers;
import io.github.csihealth.examples.monitor.base.Version;
import io.github.csihealth.examples.monitor.check.MountFlags;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.node.NodeAgent;
import io.github.csihealth.examples.monitor.node.discovery.Exclusions;
import io.github.csihealth.examples.monitor.node.lease.ReportPublisher;
import io.github.csihealth.examples.monitor.telemetry.HttpPages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Parses the flags of the node agent, and runs it. */
@Command(
    name = "node",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    sortOptions = false,
    abbreviateSynopsis = true,
    description =
        "Checks the CSI volumes of the pods on one node, with any driver. Run it as a DaemonSet.",
    footer = {
      "",
      "Each flag has an environment variable, such as HEALTH_MONITOR_KUBELET_DIR for"
          + " --kubelet-dir. The flag takes precedence."
    })
@SuppressWarnings("NullAway.Init") // picocli sets the options.
final class NodeCommand implements Callable<Integer> {

  private static final Logger LOG = Loggers.forCommand(NodeCommand.class);
  private static final String DEFAULT = " Default: ${DEFAULT-VALUE}.";

  /** How long the agent may take to stop after SIGTERM. */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(5);

  @Option(
      names = "--node-name",
      description = "Name of this node. Default: the NODE_NAME environment variable.")
  private String node = Strings.nullToEmpty(System.getenv("NODE_NAME"));

  @Option(
      names = "--kubelet-dir",
      defaultValue = "/var/lib/kubelet",
      description = "The kubelet's --root-dir." + DEFAULT)
  private Path kubeletDirectory;

  @Option(
      names = "--check-interval",
      defaultValue = "30s",
      description = "Interval between checks of each volume." + DEFAULT)
  private Duration interval;

  @Mixin private MountFlags mounts;

  @Option(
      names = "--annotate-pods",
      description =
          "Store health in a pod annotation. Requires RBAC permission to patch pods/status."
              + " Default: false.")
  private boolean annotatePods;

  @Option(
      names = "--driver-socket",
      paramLabel = "NAME=PATH",
      split = ",",
      description =
          "Also poll the node plugin of driver NAME on the Unix socket PATH. Repeatable."
              + " Default: none.")
  private Map<String, UnixEndpoint> sockets = new LinkedHashMap<>();

  @Option(
      names = "--timeout",
      defaultValue = "15s",
      description = "Timeout of each call to a driver." + DEFAULT)
  private Duration timeout;

  @Option(
      names = "--exclude-driver",
      paramLabel = "NAME",
      split = ",",
      description = "Skip the volumes of this driver. Repeatable. Default: none.")
  private Set<String> excludedDrivers = new HashSet<>();

  @Option(
      names = "--exclude-label",
      paramLabel = "KEY[=VALUE]",
      split = ",",
      description = "Skip pods and PVCs with this label. Repeatable. Default: none.")
  private Set<String> excludedLabels = new HashSet<>();

  @Option(
      names = "--lease-namespace",
      paramLabel = "NAMESPACE",
      defaultValue = "",
      description =
          "Namespace of the Lease in which the agent publishes the volumes it checks, for the status command. Default: POD_NAMESPACE, or the namespace of the kubeconfig context or service account.")
  private String leaseNamespace;

  @Mixin private KubeconfigFlag kubeconfigFlag;

  @Option(
      names = "--http-endpoint",
      defaultValue = "",
      description =
          "Listen address for /metrics, /healthz and /readyz, such as :9830. Default:"
              + " disabled.")
  private String httpEndpoint;

  @Mixin private final LogFlags logFlags = new LogFlags("each round of checks and each write");

  @Override
  public Integer call() throws Exception {
    logFlags.configureLogging();
    LOG.info("health-monitor {}", Version.current());
    checkFlags();
    HeapTrimmer.start();
    var settings =
        new NodeAgent.Settings(
            node,
            kubeletDirectory.toAbsolutePath().normalize(),
            interval,
            mounts.checks().unprivileged(),
            annotatePods,
            new Exclusions(excludedDrivers, excludedLabels),
            sockets,
            timeout);
    settings.requireMounts();
    Termination.runUntilSigterm(() -> run(settings), GRACE_PERIOD);
    return 0;
  }

  private void checkFlags() throws ExitException {
    if (!node.matches("[a-z0-9.-]+")) {
      throw new ExitException(
          Code.USAGE, "\"" + node + "\" is not a node name: set --node-name or NODE_NAME");
    }
    for (String label : excludedLabels) {
      if (!label.matches("[\\w./-]+(=[\\w.-]*)?")) {
        throw new ExitException(
            Code.USAGE, "--exclude-label takes KEY or KEY=VALUE, not \"" + label + "\"");
      }
    }
  }

  /** Returns the namespace of the agent's Lease, and the pod that owns the Lease. */
  private ReportPublisher.Place leaseFor(ApiConnection connection) {
    String namespace = connection.leaseNamespace(leaseNamespace);
    // An owner must be in the same namespace. An empty name means that the Lease has no owner.
    boolean isInPodNamespace = namespace.equals(System.getenv("POD_NAMESPACE"));
    String ownerName = isInPodNamespace ? Strings.nullToEmpty(System.getenv("POD_NAME")) : "";
    return new ReportPublisher.Place(
        namespace, ownerName, Strings.nullToEmpty(System.getenv("POD_UID")));
  }

  private void run(NodeAgent.Settings settings) throws Exception {
    Path kubeconfig = kubeconfigFlag.path();
    try (ApiConnection connection = ApiConnection.open(kubeconfig);
        var agent = new NodeAgent(connection, settings, Optional.of(leaseFor(connection)));
        var _ = startHttpServerIfEnabled(agent)) {
      agent.run();
    }
  }

  /**
   * Starts the server for metrics and probes. If it is disabled, the result is null, which
   * try-with-resources accepts.
   */
  private @Nullable HttpPages startHttpServerIfEnabled(NodeAgent agent) throws ExitException {
    if (httpEndpoint.isEmpty()) {
      return null;
    }
    return new HttpPages(
        httpEndpoint, "/metrics", agent.registry(), agent::liveness, agent::readiness);
  }
}
