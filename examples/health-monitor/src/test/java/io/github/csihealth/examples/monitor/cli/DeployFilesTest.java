package io.github.csihealth.examples.monitor.cli;

import static io.github.csihealth.examples.monitor.LoggingProgram.NO_CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.github.csihealth.examples.monitor.LoggingProgram;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.runtime.Metric;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** The files in {@code deploy} and {@code chart} name only what the program has. */
@Isolated("The program configures logging for the JVM.")
class DeployFilesTest {

  private static final Pattern METRIC =
      Pattern.compile("\\b((?:csi|kubelet)_\\w+?)(?:_bucket)?\\b");
  private static final Pattern LABEL_IN_SELECTOR = Pattern.compile("(\\w+)!?=~?\\\\?\"");
  private static final Pattern LABELS_IN_BY_CLAUSE = Pattern.compile("by \\((?:le, )?([^()]+)\\)");
  private static final Pattern LABEL_IN_ALERT_TEXT = Pattern.compile("labels\\.(\\w+)");
  private static final Pattern LABEL_IN_LEGEND = Pattern.compile("\\{\\{(\\w+)}}");

  /** The labels that a Prometheus adds. */
  private static final Set<String> OF_PROMETHEUS =
      Set.of(
          "cluster",
          "exported_namespace",
          "instance",
          "job",
          "pod",
          "alertname",
          "alertstate",
          "severity");

  /** Labels of Prometheus that appear only in queries about nodes. */
  private static final Set<String> OF_PROMETHEUS_FOR_NODES = Set.of("__name__", "container");

  /**
   * The kubelet's metrics and labels, from the source of Kubernetes v1.37.2, and the last one from
   * v1.33.13.
   */
  private static final Set<String> OF_KUBELET =
      Set.of(
          "csi_node_storage_health_status",
          "csi_operations_seconds_count",
          "method_name",
          "grpc_status_code",
          "kubelet_volume_stats_health_status_abnormal");

  private static final String RECORDED_BY_A_RULE = "csi_volume_health_status";

  static Stream<Arguments> filesAndTheirMetrics() throws IOException {
    Set<String> controller =
        Stream.of(Metric.values())
            .flatMap(
                metric -> Stream.concat(Stream.of(metric.metricName()), metric.labels().stream()))
            .collect(Collectors.toSet());
    String scrape =
        PrometheusTextFormatWriter.create().toDebugString(MetricNames.nodeMetrics().collect());
    Set<String> node =
        Sets.union(Set.copyOf(namesIn(scrape)), Sets.union(OF_KUBELET, OF_PROMETHEUS_FOR_NODES));
    return Stream.of(
        Arguments.of(
            "chart/volume-alerts.yaml",
            Sets.union(Sets.union(controller, node), Set.of(RECORDED_BY_A_RULE))),
        Arguments.of("src/test/resources/alerts/node-metrics.txt", node),
        Arguments.of("deploy/dashboard.json", Sets.union(controller, node)));
  }

  /** Returns the metrics and labels that a text names. */
  private static List<String> namesIn(String text) {
    return Stream.of(
            METRIC, LABEL_IN_SELECTOR, LABELS_IN_BY_CLAUSE, LABEL_IN_ALERT_TEXT, LABEL_IN_LEGEND)
        .flatMap(pattern -> pattern.matcher(text).results())
        .flatMap(match -> Stream.of(match.group(1).split(", ")))
        .toList();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("filesAndTheirMetrics")
  void alertsAndDashboardUseOnlyExistingMetricsAndLabels(String file, Set<String> known)
      throws IOException {
    List<String> used = namesIn(Files.readString(Path.of(file)));
    assertThat(used).as("the patterns find names").hasSizeGreaterThan(20);
    assertThat(Sets.union(known, OF_PROMETHEUS)).containsAll(used);
  }

  /** A panel about calls is empty if there were none in the time that it looks back. */
  @Test
  void panelsLookBackOverTwoPollsAtTheDefaultInterval() throws IOException {
    Duration interval =
        GoFlags.toDuration(
            new CommandLine(RunCommand.class)
                .getCommandSpec()
                .findOption("--list-volumes-interval")
                .defaultValue());
    assertThat(
            Pattern.compile("\\[(\\w+)]")
                .matcher(Files.readString(Path.of("deploy/dashboard.json")))
                .results())
        .isNotEmpty()
        .allMatch(
            time -> GoFlags.toDuration(time.group(1)).compareTo(interval.multipliedBy(2)) >= 0);
  }

  @Test
  void theChartUsesFlagsOfTheNodeAgent() throws IOException {
    String help = Program.run("node", "--help").out();
    assertThat(
            Pattern.compile("--[a-z-]+")
                .matcher(Files.readString(Path.of("chart/templates/daemonset.yaml")))
                .results())
        .isNotEmpty()
        .allSatisfy(flag -> assertThat(help).containsPattern(flag.group() + "[^a-z-]"));
  }

  /** The program looks for its driver only once it has accepted all variables. */
  @Test
  void theSidecarManifestSetsValidVariables(@TempDir Path folder) throws IOException {
    String socket = folder.resolve("s").toString();
    String file = Files.readString(Path.of("deploy/sidecar/container.yaml"));
    Map<String, String> variables =
        Pattern.compile("name: (HEALTH_MONITOR_\\w+)\\s+value: \"?([^\\s\"]+)")
            .matcher(file.replace(":9829", "localhost:0"))
            .results()
            .collect(
                Collectors.toMap(
                    match -> match.group(1),
                    match -> match.group(2).replace("/csi/csi.sock", socket)));
    assertThat(variables).as("the pattern finds all of the manifest's").hasSize(4);
    LoggingProgram.run(variables, "run", NO_CLUSTER, "--timeout=1ms")
        .assertFailed(Code.NO_DRIVER, socket);
  }

  @ParameterizedTest
  @ValueSource(strings = {"secrets/kustomization.yaml", "sidecar/container.yaml"})
  void componentsSetOnlyExistingVariables(String file) throws IOException {
    Set<String> known =
        new CommandLine(RunCommand.class)
            .getCommandSpec().options().stream()
                .map(option -> MainCommand.environmentVariableOf(option).orElse(""))
                .collect(Collectors.toSet());
    assertThat(
            Pattern.compile("HEALTH_MONITOR_\\w+")
                .matcher(Files.readString(Path.of("deploy", file)))
                .results())
        .isNotEmpty()
        .allMatch(variable -> known.contains(variable.group()));
  }
}
