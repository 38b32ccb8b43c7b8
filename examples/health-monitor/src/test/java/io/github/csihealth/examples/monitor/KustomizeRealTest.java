package io.github.csihealth.examples.monitor;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.github.csihealth.testkit.support.NeedsTools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the real kustomize makes of typical CSI drivers and the components in {@code deploy}. */
@NeedsTools("kubectl")
class KustomizeRealTest {

  @TempDir private Path folder;

  /**
   * The output of kustomize.
   *
   * @param objects by kind and name, without the monitor's containers
   * @param monitors the containers that were taken out of the objects
   * @param isMonitorLast whether no container follows a monitor in its pod
   */
  private record Built(
      Map<String, JsonNode> objects, List<JsonNode> monitors, boolean isMonitorLast) {
    JsonNode onlyMonitor() {
      return Iterables.getOnlyElement(monitors);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"deployment", "statefulset", "helm", "scraped", "many-ports", "older-chart"})
  void theDriverStaysAsItIsAndTheMonitorComesLast(String driver) throws Exception {
    Built before = build(manifestsOf(driver));
    assertThat(before.monitors()).isEmpty();
    Built after = build(manifestsOf(driver), "sidecar", "non-root");

    assertThat(after.objects()).containsAllEntriesOf(before.objects());
    assertThat(after.monitors()).hasSize(1);
    assertThat(after.isMonitorLast()).isTrue();
    assertThat(Sets.difference(after.objects().keySet(), before.objects().keySet()))
        .as("a Role and a ClusterRole, each with its binding")
        .hasSize(4)
        .allMatch(name -> name.matches("(Cluster)?Role(Binding)? health-monitor:.+:.+-controller"));
    List<String> driverPorts = new ArrayList<>();
    before
        .objects()
        .values()
        .forEach(object -> driverPorts.addAll(object.findValuesAsText("containerPort")));
    assertThat(driverPorts)
        .doesNotContainAnyElementsOf(after.onlyMonitor().findValuesAsText("containerPort"));
  }

  @Test
  void kustomizeNamespaceAndPrefixApplyAndOtherDeploymentsAreUnchanged() throws Exception {
    String manifests =
        manifestsOf("deployment").replaceAll(" *namespace: storage\n", "")
            + """
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: snapshots, labels: {csihealth.github.io/health-monitor: none}}
            spec: {template: {spec: {containers: [{name: snapshots}]}}}
            ---
            apiVersion: autoscaling/v2
            kind: HorizontalPodAutoscaler
            metadata: {name: controller}
            spec:
              scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: disk-csi-controller}
            """;
    String kustomization = "namespace: prod\nnamePrefix: my-\n";
    Built before = buildWith(kustomization, manifests);
    Built after = buildWith(kustomization, manifests, "sidecar", "non-root", "secrets");

    assertThat(after.objects()).containsAllEntriesOf(before.objects());
    assertThat(after.monitors()).hasSize(1);
    assertThat(after.isMonitorLast()).isTrue();
    for (String kind : List.of("ClusterRole", "Role")) {
      String role = "my-health-monitor:default:disk-csi-controller";
      JsonNode binding = after.objects().get(kind + "Binding " + role);
      assertThat(after.objects()).containsKey(kind + " " + role);
      assertThat(binding.at("/roleRef/name").asText()).isEqualTo(role);
      assertThat(binding.at("/subjects/0/name").asText()).isEqualTo("my-disk-csi-controller-sa");
      assertThat(binding.at("/subjects/0/namespace").asText()).isEqualTo("prod");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          fields of the pod                            | account
          serviceAccount: old                          | old
          serviceAccount: old, serviceAccountName: ""  | old
          serviceAccount: old, serviceAccountName: ~   | old
          serviceAccount: old, serviceAccountName: new | new
          """)
  void permissionsGoToTheServiceAccountThatKubernetesUses(String fields, String account)
      throws Exception {
    Built after = build(controller(fields, "{name: driver}"), "sidecar");
    for (String kind : List.of("ClusterRoleBinding", "RoleBinding")) {
      assertThat(
              after
                  .objects()
                  .get(kind + " health-monitor:storage:csi")
                  .at("/subjects/0/name")
                  .asText())
          .isEqualTo(account);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          securityContext of the pod         | of the driver                       | of the monitor
          null                               | null                                | {}
          {}                                 | {privileged: true}                  | {}
          {runAsNonRoot: true, runAsUser: 7} | {}                                  | {}
          {runAsNonRoot: true}               | {}                                  | {runAsNonRoot: true, runAsUser: 65532}
          {runAsNonRoot: true, runAsUser: ~} | {runAsUser: ~}                      | {runAsNonRoot: true, runAsUser: 65532}
          {runAsNonRoot: true}               | {runAsUser: 7}                      | {runAsUser: 7}
          {runAsUser: 7}                     | {runAsNonRoot: true}                | {runAsNonRoot: true}
          {}                                 | {runAsNonRoot: true}                | {runAsNonRoot: true, runAsUser: 65532}
          {}                                 | {runAsNonRoot: true, runAsUser: 7}  | {runAsNonRoot: true, runAsUser: 7}
          {runAsNonRoot: true}               | {runAsNonRoot: false}               | {runAsNonRoot: false}
          {runAsUser: 7}                     | {runAsUser: 0, runAsGroup: 0}       | {runAsUser: 0, runAsGroup: 0}
          {}                                 | {seLinuxOptions: {type: spc_t}}     | {seLinuxOptions: {type: spc_t}}
          {}                                 | {seccompProfile: {type: Localhost}} | {seccompProfile: {type: RuntimeDefault}}
          """)
  void theMonitorRunsAsTheDriverDoes(String pod, String driver, String monitor) throws Exception {
    String manifest =
        controller(
            "serviceAccountName: csi, securityContext: " + pod,
            "{name: driver, volumeMounts: [{name: socket-dir}], securityContext: %s}, {name: other}"
                .formatted(driver));
    Built before = build(manifest);
    Built after = build(manifest, "sidecar", "non-root");
    assertThat(after.objects()).containsAllEntriesOf(before.objects());
    assertThat(securityContextBeyondRestrictions(after)).isEqualTo(Yaml.parse(monitor));
  }

  @Test
  void theUserOfAContainerWithoutTheSocketIsNotInherited() throws Exception {
    String containers =
        "{name: proxy, securityContext: {runAsUser: 7}},"
            + "{name: driver, volumeMounts: [{name: socket-dir}]}";
    Built after = build(controller("serviceAccountName: csi", containers), "sidecar", "non-root");
    assertThat(securityContextBeyondRestrictions(after)).isEmpty();
  }

  /** OpenShift rejects a user outside the range of the namespace. */
  @Test
  void theSidecarComponentAloneInventsNoUser() throws Exception {
    String pod = "serviceAccountName: csi, securityContext: {runAsNonRoot: true}";
    Built after = build(controller(pod, "{name: driver}"), "sidecar");
    assertThat(securityContextBeyondRestrictions(after)).isEmpty();
  }

  @Test
  @NeedsHelm
  void helmAddsTheMonitorWithThePostRenderer() throws Exception {
    Path templates = Files.createDirectories(folder.resolve("chart/templates"));
    Files.writeString(templates.resolve("driver.yaml"), manifestsOf("older-chart"));
    Files.writeString(
        templates.resolveSibling("Chart.yaml"), "{apiVersion: v2, name: csi, version: 1.0.0}");
    Built expected = build(manifestsOf("older-chart"), "sidecar");
    // The post-renderer saves Helm's output under this name, and builds the kustomization.
    replaceInLastKustomization("driver.yaml", "helm-output.yaml");

    String commands =
        """
        export HELM_DATA_HOME=%1$s/helm HELM_PLUGINS=%1$s/helm/plugins
        "$HELM" plugin install deploy/helm >&2
        "$HELM" template %1$s/chart --post-renderer health-monitor --post-renderer-args %1$s
        """;
    Built after = parse(new Shell(folder, "").run(commands.formatted(folder)));
    assertThat(after.objects()).isEqualTo(expected.objects());
    assertThat(after.monitors()).hasSize(1);
    assertThat(folder.resolve("helm-output.yaml")).doesNotExist();
  }

  @Test
  void imageSocketAndPortCanBeChosen() throws Exception {
    // The last line of this example sets the image.
    String images = Iterables.getLast(Shell.exampleInSidecarGuide("components:").lines().toList());
    String patch =
        Shell.exampleInSidecarGuide("patches:")
            .replace("your-controller", "disk-csi-controller")
            .replace("your-driver", "disk-plugin");
    JsonNode monitor =
        buildWith(images + "\n" + patch, manifestsOf("deployment"), "sidecar").onlyMonitor();
    assertThat(monitor.path("image").asText()).isEqualTo("<your image>");
    assertThat(monitor.path("env")).as("the component's variables, and no more").hasSize(5);
    assertThat(monitor.path("env").findValuesAsText("value"))
        .contains("/csi/controller.sock", ":9999");
    assertThat(monitor.findValuesAsText("containerPort")).containsExactly("9999");
    assertThat(monitor.path("volumeMounts")).hasSize(1);
    assertThat(monitor.at("/volumeMounts/0/name").asText()).isEqualTo("plugin-dir");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          driver      | added       | variable                          | resource               | verb
          statefulset | secrets     | HEALTH_MONITOR_USE_VOLUME_SECRETS | secrets                | get
          deployment  | secrets     | HEALTH_MONITOR_USE_VOLUME_SECRETS | secrets                | get
          """)
  void optionalComponentsSetAVariableAndAddAPermission(
      String driver, String added, String variable, String resource, String verb) throws Exception {
    Built before = build(manifestsOf(driver), "sidecar");
    List<JsonNode> expected = Lists.newArrayList(before.onlyMonitor().path("env"));
    expected.add(Yaml.parse("{name: %s, value: 'true'}".formatted(variable)));
    Built after = build(manifestsOf(driver), "sidecar", added);
    assertThat(after.monitors()).hasSize(1);
    assertThat(after.isMonitorLast()).isTrue();
    assertThat(after.onlyMonitor().path("env")).containsExactlyInAnyOrderElementsOf(expected);
    assertThat(after.objects().entrySet())
        .filteredOn(object -> object.getKey().matches("ClusterRole .*health-monitor.*"))
        .singleElement()
        .satisfies(role -> {
          JsonNode lastRule = Iterables.getLast(role.getValue().path("rules"));
          String rule = "{apiGroups: [''], resources: [%s], verbs: [%s]}";
          assertThat(lastRule).isEqualTo(Yaml.parse(rule.formatted(resource, verb)));
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"statefulset", "deployment"})
  void theAdviceInTheSecretsComponentRemovesOnlyItsPermission(String driver) throws Exception {
    String text = Files.readString(Path.of("deploy/secrets/kustomization.yaml"));
    Matcher advice = Pattern.compile("delete the patch for the (\\w+) from it").matcher(text);
    assertThat(advice.find()).as("the comment names a patch by its target").isTrue();
    JsonNode copy = Yaml.parse(text);
    Iterables.removeIf(
        copy.path("patches"), patch -> patch.at("/target/kind").asText().equals(advice.group(1)));
    Path narrow = Files.createDirectory(folder.resolve("narrow"));
    Files.writeString(narrow.resolve("kustomization.yaml"), copy.toString());
    Built withoutSecrets = build(manifestsOf(driver), "sidecar");

    // Append the edited copy to the list "components: [...]".
    replaceInLastKustomization("sidecar]", "sidecar, narrow]");
    Built after = kustomize();
    assertThat(after.objects()).isEqualTo(withoutSecrets.objects());
    assertThat(after.isMonitorLast()).isTrue();
    assertThat(after.onlyMonitor().path("env"))
        .contains(Yaml.parse("{name: HEALTH_MONITOR_USE_VOLUME_SECRETS, value: 'true'}"));
  }

  @ParameterizedTest
  @CsvSource({"statefulset, storage", "scraped, file-csi", "deployment, storage"})
  void thePodMonitorIsWhereTheMonitorIs(String driver, String namespace) throws Exception {
    Built before = build(manifestsOf(driver), "sidecar");
    Built after = build(manifestsOf(driver), "sidecar", "pod-monitor");
    assertThat(after.objects())
        .containsAllEntriesOf(before.objects())
        .hasSize(before.objects().size() + 1);
    assertThat(
            after.objects().get("PodMonitor csi-health-monitor").at("/metadata/namespace").asText())
        .isEqualTo(namespace);
  }

  private static String controller(String podFields, String containers) {
    return """
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: csi, namespace: storage}
    spec: {template: {spec: {%s, containers: [%s]}}}
    """
        .formatted(podFields, containers);
  }

  /** Asserts the restrictions that the monitor always has, and returns its other settings. */
  private static JsonNode securityContextBeyondRestrictions(Built built) {
    var context = (ObjectNode) built.onlyMonitor().path("securityContext");
    assertThat(context.remove("allowPrivilegeEscalation")).hasToString("false");
    assertThat(context.remove("readOnlyRootFilesystem")).hasToString("true");
    assertThat(context.remove("capabilities")).isEqualTo(Yaml.parse("{drop: [ALL]}"));
    return context;
  }

  private static String manifestsOf(String driver) throws Exception {
    return Files.readString(Path.of("src/test/resources/drivers", driver + ".yaml"));
  }

  private Built build(String manifests, String... components) throws Exception {
    return buildWith("", manifests, components);
  }

  /** Writes a kustomization of the manifests and components to the folder, and builds it. */
  private Built buildWith(String moreLines, String manifests, String... components)
      throws Exception {
    Path deploy = folder.toRealPath().relativize(Path.of("deploy").toRealPath());
    String paths = Stream.of(components).map(name -> deploy + "/" + name).collect(joining(", "));
    Files.writeString(folder.resolve("driver.yaml"), manifests);
    Files.writeString(
        folder.resolve("kustomization.yaml"),
        "resources: [driver.yaml]\ncomponents: [%s]\n%s".formatted(paths, moreLines));
    return kustomize();
  }

  /** Edits the kustomization that the last build has left in the folder. */
  private void replaceInLastKustomization(String text, String replacement) throws Exception {
    Path kustomization = folder.resolve("kustomization.yaml");
    Files.writeString(kustomization, Files.readString(kustomization).replace(text, replacement));
  }

  private Built kustomize() throws Exception {
    return parse(new Shell(folder, "").run("kubectl kustomize " + folder));
  }

  private static Built parse(String built) {
    List<JsonNode> monitors = new ArrayList<>();
    boolean isMonitorLast = true;
    Map<String, JsonNode> objects = new HashMap<>();
    for (JsonNode object : Yaml.parseAll(built)) {
      if (object.at("/spec/template/spec/containers") instanceof ArrayNode containers) {
        for (int i = containers.size() - 1; i >= 0; i--) {
          if (containers.get(i).path("name").asText().equals("health-monitor")) {
            isMonitorLast = i == containers.size() - 1;
            monitors.add(containers.remove(i));
          }
        }
      }
      objects.put(
          object.path("kind").asText() + " " + object.at("/metadata/name").asText(), object);
    }
    return new Built(objects, monitors, isMonitorLast);
  }
}
