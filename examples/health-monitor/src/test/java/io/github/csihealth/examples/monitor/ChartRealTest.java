package io.github.csihealth.examples.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Ascii;
import io.github.csihealth.testkit.support.NeedsTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the real Helm renders from the chart of the node agent. */
@NeedsTools("kubectl")
@NeedsHelm
class ChartRealTest {

  private static final String TEMPLATE =
      "\"$HELM\" template csi-health-node chart -n csi-health-node ";
  private static final String IMAGE = "--set image.repository=health-monitor ";
  private static final String REGENERATE =
      "HELM=$(.ci/helm) KUBEBUILDER_ASSETS=$(.ci/build-tools) mvn -pl examples/health-monitor -am test"
          + " -Dmanifests.update -Dtest=ChartRealTest -Dsurefire.failIfNoSpecifiedTests=false";
  private static final String HEADER =
      """
      # Generated from the Helm chart by ChartRealTest. Replace the image before you apply it.
      apiVersion: v1
      kind: Namespace
      metadata:
        name: csi-health-node
        labels:
          # For hostPath volumes.
          pod-security.kubernetes.io/enforce: privileged
      """;

  private static final Path RULES = Path.of("chart/volume-alerts.yaml");
  private static final String DEFAULT_GROUP = "65533";

  private Shell shell;

  @BeforeEach
  void createShell(@TempDir Path folder) throws IOException {
    shell = new Shell(folder, "");
  }

  @ParameterizedTest
  @CsvSource({"deploy/node, false", "deploy/node/annotations, true"})
  void thePlainManifestsAreTheOutputOfTheChart(Path folder, boolean annotates) throws Exception {
    Map<String, JsonNode> objects =
        assertGenerated(
            folder.resolve("agent.yaml"), HEADER, annotates ? "--set annotatePods=true" : "");
    assertThat(objects.get("ClusterRole").toString().contains("pods/status")).isEqualTo(annotates);
    assertThat(objects.containsKey("ValidatingAdmissionPolicy")).isEqualTo(annotates);
    assertThat(objects.containsKey("ValidatingAdmissionPolicyBinding")).isEqualTo(annotates);
  }

  @Test
  void thePlainMonitoringIsTheOutputOfTheChart() throws Exception {
    assertThat(
            assertGenerated(
                Path.of("deploy/volume-alerts/monitoring.yaml"),
                "# Generated from the Helm chart by ChartRealTest.\n",
                "--set podMonitor.enabled=true,prometheusRule.enabled=true"
                    + " -s templates/pod-monitor.yaml -s templates/prometheus-rule.yaml"))
        .containsOnlyKeys("PodMonitor", "PrometheusRule");
  }

  /** Compares a file and its kustomization with the chart's output, and returns the objects. */
  private Map<String, JsonNode> assertGenerated(Path file, String header, String flags)
      throws Exception {
    String manifest =
        Pattern.compile("(?m)^---\n# Source: .*\n")
            .splitAsStream(render(flags))
            .filter(object -> !object.isBlank())
            // kubectl then creates the policy before the permission that it confines.
            .sorted(Comparator.comparing(object -> !object.contains("kind: ValidatingAdmission")))
            // Helm does not manage these objects.
            .map(object ->
                object.replaceAll(" *(app.kubernetes.io/managed-by|helm.sh/chart): .*\n", ""))
            .map(object -> "---\n" + object.strip().replaceAll("(?m) +$", "") + "\n")
            .collect(Collectors.joining("", header, ""));
    if (Boolean.getBoolean("manifests.update")) {
      Files.writeString(file, manifest);
    }
    assertThat(file).as("to regenerate it, run: %s", REGENERATE).hasContent(manifest);

    // Kustomize adds empty lines to folded text.
    Map<String, JsonNode> objects =
        byKind(shell.run("kubectl kustomize " + file.getParent()).replace("\n\n", "\n"));
    assertThat(objects).isEqualTo(byKind(manifest));
    return objects;
  }

  @Test
  void valuesBecomeFlagsAndMounts() throws Exception {
    String values = "-f src/test/resources/node/values.yaml";
    shell.run("\"$HELM\" lint --strict chart " + values);
    JsonNode pod = byKind(shell.run(TEMPLATE + values)).get("DaemonSet").at("/spec/template/spec");
    assertThat(pod.findValue("args"))
        .map(JsonNode::asText)
        .containsExactly(
            "--kubelet-dir=/data/kubelet",
            "--check-interval=1m",
            "--http-endpoint=:9999",
            "--annotate-pods",
            "--write-probe",
            "--driver-socket=disk.example.com=/csi/0/csi.sock",
            "--driver-socket=file.example.com=/csi/1/node.sock",
            "--exclude-driver=secrets.example.com",
            "--exclude-label=scratch",
            "--exclude-label=tier=test",
            "--v=2");
    String pods = "/data/kubelet/pods";
    String staging = "/data/kubelet/plugins/kubernetes.io/csi";
    assertThat(pod.path("volumes").findValuesAsText("path"))
        .containsExactly(pods, staging, "/run/disk", "/run/file");
    assertThat(pod.findValuesAsText("mountPath"))
        .containsExactly(pods, staging, "/csi/0", "/csi/1");
    assertThat(pod.findValuesAsText("mountPropagation"))
        .as("of each mount")
        .hasSize(4)
        .containsOnly("HostToContainer");
    assertThat(pod.findValuesAsText("image")).containsExactly("example.com/monitor:20260101");
    assertThat(pod.findValuesAsText("priorityClassName")).containsExactly("system-node-critical");
    assertThat(pod.findValue("add")).map(JsonNode::asText).containsExactly("DAC_OVERRIDE");
    assertThat(pod.findValue("seLinuxOptions").path("type").asText()).isEqualTo("spc_t");
  }

  @Test
  void acceptsCommonValuesAndKeepsItsSelector() throws Exception {
    String digest = "sha256:" + "0".repeat(64);
    JsonNode byDefault = byKind(render("")).get("DaemonSet");
    JsonNode set =
        byKind(
                render(
                    "--set affinity=null,hostPID=false,podLabels.team=storage,image.digest="
                        + digest))
            .get("DaemonSet");

    assertThat(byDefault.findValue("affinity").toString()).contains("fargate", "virtual-kubelet");
    assertThat(byDefault.findValue("hostPID").asBoolean()).isTrue();
    assertThat(set.toString()).doesNotContain("affinity", "hostPID");
    assertThat(set.findValuesAsText("image")).containsExactly("health-monitor@" + digest);
    assertThat(set.at("/spec/template/metadata/labels").fieldNames())
        .toIterable()
        .contains(
            "team", "helm.sh/chart", "app.kubernetes.io/version", "app.kubernetes.io/managed-by");
    // It is immutable, so an upgrade fails if it changes.
    assertThat(set.at("/spec/selector/matchLabels").fieldNames())
        .toIterable()
        .containsExactly("app.kubernetes.io/name", "app.kubernetes.io/instance");
    assertThat(errorOfRendering("--kube-version=1.29.0")).contains("kubeVersion");
  }

  @Test
  void aGroupForThePodReplacesThatOfTheChart() throws Exception {
    assertThat(render("--set podSecurityContext.runAsGroup=2000000"))
        .contains("runAsGroup: 2000000")
        .doesNotContain(DEFAULT_GROUP);
  }

  @Test
  void acceptsUpdateStrategyEnvSecurityContextsAndNetworkPolicy(@TempDir Path folder)
      throws Exception {
    Path values =
        Files.writeString(
            folder.resolve("values.yaml"),
            """
            updateStrategy: {type: OnDelete}
            env: [{name: JAVA_OPTS, value: -Xmx200m}]
            securityContext: {runAsGroup: 0, readOnlyRootFilesystem: false, capabilities: {add: [DAC_READ_SEARCH]}}
            podSecurityContext: {fsGroup: 7}
            podMonitor: {enabled: true, interval: 15s}
            prometheusRule: {enabled: true, disabledAlerts: [CsiVolumeUnknown, NodeHealthWritesFailing]}
            networkPolicy: {enabled: true, from: [{podSelector: {}}]}
            """);
    Map<String, JsonNode> objects = byKind(render("-f " + values));
    JsonNode agent = objects.get("DaemonSet").path("spec");
    assertThat(agent.path("updateStrategy")).hasToString("{\"type\":\"OnDelete\"}");
    assertThat(agent.findValue("env").findValuesAsText("name")).contains("NODE_NAME", "JAVA_OPTS");
    assertThat(agent.toString())
        .contains("\"runAsGroup\":0", "\"readOnlyRootFilesystem\":false", "\"runAsUser\":0")
        .contains("\"drop\":[\"ALL\"]", "\"add\":[\"DAC_READ_SEARCH\"]")
        .contains("\"fsGroup\":7", "\"supplementalGroups\":[0]");
    assertThat(objects.get("PodMonitor").findValuesAsText("interval")).containsExactly("15s");
    List<String> all = rules().findValuesAsText("alert");
    assertThat(objects.get("PrometheusRule").findValuesAsText("alert"))
        .isSubsetOf(all)
        .hasSize(all.size() - 2)
        .doesNotContain("CsiVolumeUnknown", "NodeHealthWritesFailing");
    assertThat(objects.get("NetworkPolicy").findValue("from")).hasSize(1);
    assertThat(render("--set networkPolicy.enabled=true"))
        .contains("policyTypes: [Ingress]")
        .doesNotContain("ingress:");
  }

  /** The chart inserts the URL with a regex replacement, which must not expand its "$1". */
  @Test
  void alertsCanBeDisabledAndLinkToOtherRunbooks() throws Exception {
    String values =
        "--set 'prometheusRule.enabled=true,"
            + "prometheusRule.disabledAlerts={CsiVolumeUnknown},prometheusRule.runbookUrl=https://wiki.example.com/$1'";
    JsonNode rule = byKind(render(values)).get("PrometheusRule");

    List<String> alerts = rule.findValuesAsText("alert");
    assertThat(alerts)
        .contains("CsiVolumeDegraded", "NodeStorageUnreachable")
        .doesNotContain("CsiVolumeUnknown");
    assertThat(rule.findValuesAsText("runbook_url"))
        .isEqualTo(
            alerts.stream()
                .map(name -> "https://wiki.example.com/$1#" + Ascii.toLowerCase(name))
                .toList());
    assertThat(rule.findValuesAsText("description")).hasSameSizeAs(alerts);
  }

  @ParameterizedTest
  @ValueSource(strings = {".*", "VolumeHealth.*"})
  void allAlertsOfAGroupCanBeDisabled(String disabledNames) throws Exception {
    List<String> all = rules().findValuesAsText("alert");
    List<String> disabled = all.stream().filter(name -> name.matches(disabledNames)).toList();
    List<String> others = all.stream().filter(name -> !name.matches(disabledNames)).toList();
    String values =
        "--set 'prometheusRule.enabled=true,prometheusRule.disabledAlerts={%s}'"
            .formatted(String.join(",", disabled));
    JsonNode rule = byKind(render(values)).get("PrometheusRule");

    assertThat(rule.findValues("rules")).isNotEmpty().allMatch(JsonNode::isArray);
    assertThat(rule.findValuesAsText("alert")).isEqualTo(others);
  }

  /** Git on Windows checks the chart out with CRLF line endings. */
  @Test
  void aChartWithCrlfLineEndingsRendersTheSameObjects(@TempDir Path copy) throws Exception {
    try (var files = Files.walk(Path.of("chart"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path target = copy.resolve(file);
        Files.createDirectories(target.getParent());
        Files.writeString(target, Files.readString(file).replaceAll("\r?\n", "\r\n"));
      }
    }
    String command =
        TEMPLATE
            + IMAGE
            + "--set 'prometheusRule.enabled=true,prometheusRule.disabledAlerts={CsiVolumeUnknown}'";

    Map<String, JsonNode> objects = byKind(shell.run("cd '" + copy + "'; " + command));
    assertThat(objects.get("PrometheusRule").findValuesAsText("alert"))
        .isNotEmpty()
        .doesNotContain("CsiVolumeUnknown");
    assertThat(objects).isEqualTo(byKind(shell.run(command)));
  }

  @Test
  void theNotesSayWhatTheValuesLeaveOff() throws Exception {
    String install = "\"$HELM\" install --dry-run=client agent chart " + IMAGE;
    assertThat(shell.run(install)).doesNotContain("is off");
    String values = "--set hostPID=false,eventHistory=false";
    assertThat(shell.run(install + values)).contains("hostPID is off", "eventHistory is off");
  }

  @Test
  void theNotesNameTheGroupForFuseMountsUnlessItIsSet() throws Exception {
    String install = "\"$HELM\" install --dry-run=client agent chart " + IMAGE;
    // Both phrases are of one note, on FUSE mounts without allow_other.
    assertThat(shell.run(install)).contains("set securityContext.runAsGroup=0");
    assertThat(shell.run(install + "--set securityContext.runAsGroup=0"))
        .doesNotContain("allow_other");
  }

  @Test
  void aParentChartEnablesAndDisablesTheAgent(@TempDir Path parent) throws Exception {
    Files.writeString(
        parent.resolve("Chart.yaml"),
        "{apiVersion: v2, name: platform, version: 1.0.0, dependencies: [{name: csi-health-node, version: '*', condition: csi-health-node.enabled}]}");
    shell.run("mkdir '%1$s/charts'; cp -r chart '%1$s/charts/csi-health-node'".formatted(parent));
    String template =
        "\"$HELM\" template p '%s' --set csi-health-node.image.repository=i,csi-health-node.enabled="
            .formatted(parent);

    assertThat(shell.run(template + "true")).contains("kind: DaemonSet");
    assertThat(shell.run(template + "false")).isBlank();
  }

  @ParameterizedTest
  @CsvSource({
    "annotatePod=true, annotatePod",
    "annotatePods=no, annotatePods",
    "image.tags=1, tags",
    "image.digest=latest, digest",
    "podLabels.helm\\.sh/chart=x, podLabels cannot set",
    "image.repository=, set image.repository",
    "podMonitor.enable=true, enable",
    "'prometheusRule.enabled=true,prometheusRule.disabledAlerts={CsiVolume}', not an alert in volume-alerts.yaml",
    "'prometheusRule.enabled=true,prometheusRule.volumeAlerts=false', volumeAlerts",
    "prometheusRule.runbookUrl=https://wiki.example.com/#alerts, runbookUrl",
    "securityContext.runAsUser=1000, runAsUser",
    "resources.limit.cpu=1, limit",
    "kubeletDir=kubelet, kubeletDir",
    "checkInterval=30, checkInterval",
    "driverSockets[0].name=disk, path",
    "'driverSockets[0].name=disk,driverSockets[0].path=/csi.sock', path"
  })
  void invalidValuesAreRejected(String value, String message) throws Exception {
    assertThat(errorOfRendering("--set '" + value + "'")).contains(message);
  }

  @Test
  void thePrometheusOperatorGetsThePodsAndTheAlerts() throws Exception {
    Map<String, JsonNode> objects =
        byKind(
            render(
                "--set podMonitor.enabled=true,podMonitor.labels.release=a,"
                    + "prometheusRule.enabled=true,prometheusRule.labels.release=b"));
    JsonNode pod = objects.get("DaemonSet").at("/spec/template");
    JsonNode monitor = objects.get("PodMonitor");
    assertThat(pod.at("/metadata/labels").properties())
        .containsAll(monitor.findValue("matchLabels").properties());
    assertThat(monitor.findValue("port")).isEqualTo(pod.at("/spec/containers/0/ports/0/name"));
    assertThat(monitor.findValuesAsText("honorLabels")).containsExactly("true");
    assertThat(monitor.at("/metadata/labels/release").asText()).isEqualTo("a");

    String alerts = Files.readString(RULES);
    JsonNode rule = objects.get("PrometheusRule");
    assertThat(rule.path("spec")).isEqualTo(rules());
    assertThat(rule.at("/metadata/labels/release").asText()).isEqualTo("b");
    assertThat(alerts).contains("container=" + pod.at("/spec/containers/0/name"));
  }

  @Test
  void onlyTheValuePrivilegedMakesTheAgentPrivileged() throws Exception {
    String others = "--set writeProbe=true,annotatePods=true,driverSockets[0].name=disk";
    JsonNode agent =
        byKind(render(others + ",driverSockets[0].path=/run/disk/csi.sock")).get("DaemonSet");

    assertThat(agent.findValues("privileged")).isEmpty();
    assertThat(agent.findValuesAsText("runAsGroup")).containsExactly(DEFAULT_GROUP);
    assertThat(agent.findValuesAsText("readOnly"))
        .as("of the mounts")
        .containsExactly("true", "true", "true");
    assertThat(render("--set privileged=true")).contains("privileged: true");
  }

  private String render(String flags) throws Exception {
    return shell.run(TEMPLATE + IMAGE + flags);
  }

  /** Asserts that Helm fails with these flags, and returns what it prints. */
  private String errorOfRendering(String flags) throws Exception {
    return shell.run("! " + TEMPLATE + IMAGE + flags + " 2>&1");
  }

  private static JsonNode rules() throws IOException {
    return Yaml.parse(Files.readString(RULES));
  }

  private static Map<String, JsonNode> byKind(String yaml) {
    return Yaml.parseAll(yaml).stream()
        .collect(Collectors.toMap(ChartRealTest::keyOf, object -> object));
  }

  /** The policy for Leases and its binding have the same kinds as those for pods. */
  private static String keyOf(JsonNode object) {
    return object.path("kind").asText()
        + (object.at("/metadata/name").asText().startsWith("lease.") ? " for Leases" : "");
  }
}
