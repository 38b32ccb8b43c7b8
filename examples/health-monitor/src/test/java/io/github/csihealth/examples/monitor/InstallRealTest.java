package io.github.csihealth.examples.monitor;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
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
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** What the real kustomize makes of typical CSI drivers and the components in {@code deploy}. */
@NeedsTools("kubectl")
class InstallRealTest {

  @TempDir private Path folder;

  /** The containers of the monitor in what was built last. */
  private final List<JsonNode> monitors = new ArrayList<>();

  /** Those that come after the monitor in its pod. */
  private int containersBehind;

  @ParameterizedTest
  @ValueSource(
      strings = {"deployment", "statefulset", "helm", "scraped", "many-ports", "older-chart"})
  void theDriverStaysAsItIsAndTheMonitorComesLast(String driver) throws Exception {
    Map<String, JsonNode> before = build(driver(driver), "");
    assertThat(monitors).isEmpty();
    Map<String, JsonNode> after = build(driver(driver), "", "sidecar", "non-root");

    assertThat(after).containsAllEntriesOf(before);
    assertThat(monitors).hasSize(1);
    assertThat(containersBehind).isZero();
    assertThat(Sets.difference(after.keySet(), before.keySet()))
        .hasSize(4)
        .allMatch(name -> name.matches("(Cluster)?Role(Binding)? health-monitor:.+:.+-controller"));
    List<String> ports = new ArrayList<>();
    before.values().forEach(object -> ports.addAll(object.findValuesAsText("containerPort")));
    assertThat(ports)
        .doesNotContainAnyElementsOf(monitors.get(0).findValuesAsText("containerPort"));
  }

  @Test
  void kustomizeNamespaceAndPrefixApplyAndOtherDeploymentsAreUnchanged() throws Exception {
    String manifests =
        driver("deployment").replaceAll(" *namespace: storage\n", "")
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
    Map<String, JsonNode> before = build(manifests, kustomization);
    Map<String, JsonNode> after =
        build(manifests, kustomization, "sidecar", "non-root", "annotations");

    assertThat(after).containsAllEntriesOf(before);
    assertThat(monitors).hasSize(1);
    assertThat(containersBehind).isZero();
    for (String kind : List.of("ClusterRole", "Role")) {
      String role = "my-health-monitor:default:disk-csi-controller";
      JsonNode binding = after.get(kind + "Binding " + role);
      assertThat(after).containsKey(kind + " " + role);
      assertThat(binding.at("/roleRef/name").asText()).isEqualTo(role);
      assertThat(binding.at("/subjects/0/name").asText()).isEqualTo("my-disk-csi-controller-sa");
      assertThat(binding.at("/subjects/0/namespace").asText()).isEqualTo("prod");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          serviceAccount: old                          | old
          serviceAccount: old, serviceAccountName: ""  | old
          serviceAccount: old, serviceAccountName: ~   | old
          serviceAccount: old, serviceAccountName: new | new
          """)
  void permissionsGoToTheServiceAccountThatKubernetesUses(String fields, String account)
      throws Exception {
    Map<String, JsonNode> after = build(controller(fields, "{name: driver}"), "", "sidecar");
    for (String kind : List.of("ClusterRoleBinding", "RoleBinding")) {
      assertThat(after.get(kind + " health-monitor:storage:csi").at("/subjects/0/name").asText())
          .isEqualTo(account);
    }
  }

  /** The columns are the security context of the pod, of the driver, and of the monitor. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          null                               | null                               | {}
          {}                                 | {privileged: true}                 | {}
          {runAsNonRoot: true, runAsUser: 7} | {}                                 | {}
          {runAsNonRoot: true}               | {}                                 | {runAsNonRoot: true, runAsUser: 65532}
          {runAsNonRoot: true, runAsUser: ~} | {runAsUser: ~}                     | {runAsNonRoot: true, runAsUser: 65532}
          {runAsNonRoot: true}               | {runAsUser: 7}                     | {runAsUser: 7}
          {runAsUser: 7}                     | {runAsNonRoot: true}               | {runAsNonRoot: true}
          {}                                 | {runAsNonRoot: true}               | {runAsNonRoot: true, runAsUser: 65532}
          {}                                 | {runAsNonRoot: true, runAsUser: 7} | {runAsNonRoot: true, runAsUser: 7}
          {runAsNonRoot: true}               | {runAsNonRoot: false}              | {runAsNonRoot: false}
          {runAsUser: 7}                     | {runAsUser: 0, runAsGroup: 0}      | {runAsUser: 0, runAsGroup: 0}
          {}                                 | {seLinuxOptions: {type: spc_t}}    | {seLinuxOptions: {type: spc_t}}
          {}                                 | {seccompProfile: {type: Localhost}} | {seccompProfile: {type: RuntimeDefault}}
          """)
  void theMonitorRunsAsTheDriverDoes(String pod, String driver, String monitor) throws Exception {
    String manifest =
        controller(
            "serviceAccountName: csi, securityContext: " + pod,
            "{name: driver, volumeMounts: [{name: socket-dir}], securityContext: %s}, {name: other}"
                .formatted(driver));
    Map<String, JsonNode> before = build(manifest, "");
    assertThat(build(manifest, "", "sidecar", "non-root")).containsAllEntriesOf(before);
    assertThat(inheritedSecurityContext()).isEqualTo(yaml(monitor));
  }

  @Test
  void theUserOfAContainerWithoutTheSocketIsNotInherited() throws Exception {
    String containers =
        "{name: proxy, securityContext: {runAsUser: 7}},"
            + "{name: driver, volumeMounts: [{name: socket-dir}]}";
    build(controller("serviceAccountName: csi", containers), "", "sidecar", "non-root");
    assertThat(inheritedSecurityContext()).isEmpty();
  }

  /** OpenShift rejects a user outside the range of the namespace. */
  @Test
  void theSidecarComponentAloneInventsNoUser() throws Exception {
    String pod = "serviceAccountName: csi, securityContext: {runAsNonRoot: true}";
    build(controller(pod, "{name: driver}"), "", "sidecar");
    assertThat(inheritedSecurityContext()).isEmpty();
  }

  @Test
  @NeedsHelm
  void helmAddsTheMonitorWithThePostRenderer() throws Exception {
    Path templates = Files.createDirectories(folder.resolve("chart/templates"));
    Files.writeString(templates.resolve("driver.yaml"), driver("older-chart"));
    Files.writeString(
        templates.resolveSibling("Chart.yaml"), "{apiVersion: v2, name: csi, version: 1.0.0}");
    Map<String, JsonNode> expected = build(driver("older-chart"), "", "sidecar");
    Path kustomization = folder.resolve("kustomization.yaml");
    Files.writeString(
        kustomization, Files.readString(kustomization).replace("driver.yaml", "helm-output.yaml"));

    String commands =
        """
        export HELM_DATA_HOME=%1$s/helm HELM_PLUGINS=%1$s/helm/plugins
        "$HELM" plugin install deploy/helm >&2
        "$HELM" template %1$s/chart --post-renderer health-monitor --post-renderer-args %1$s
        """;
    assertThat(parse(new Shell(folder, "").run(commands.formatted(folder)))).isEqualTo(expected);
    assertThat(monitors).hasSize(1);
    assertThat(folder.resolve("helm-output.yaml")).doesNotExist();
  }

  @Test
  void imageSocketAndPortCanBeChosen() throws Exception {
    String images = Iterables.getLast(Shell.readme("components:").lines().toList());
    String patch =
        Shell.readme("patches:")
            .replace("your-controller", "disk-csi-controller")
            .replace("your-driver", "disk-plugin");
    build(driver("deployment"), images + "\n" + patch, "sidecar");
    assertThat(monitors)
        .singleElement()
        .satisfies(
            monitor -> {
              assertThat(monitor.path("image").asText()).isEqualTo("<your image>");
              assertThat(monitor.path("env")).hasSize(5);
              assertThat(monitor.path("env").findValuesAsText("value"))
                  .contains("/csi/controller.sock", ":9999");
              assertThat(monitor.findValuesAsText("containerPort")).containsExactly("9999");
              assertThat(monitor.path("volumeMounts")).hasSize(1);
              assertThat(monitor.at("/volumeMounts/0/name").asText()).isEqualTo("plugin-dir");
            });
  }

  @ParameterizedTest
  @CsvSource({
    "statefulset, sidecar, annotations, HEALTH_MONITOR_ANNOTATE_CLAIMS, persistentvolumeclaims, patch",
    "statefulset, sidecar, secrets, HEALTH_MONITOR_USE_VOLUME_SECRETS, secrets, get",
    "deployment, component, annotations, HEALTH_MONITOR_ANNOTATE_CLAIMS, persistentvolumeclaims, patch",
    "deployment, component, secrets, HEALTH_MONITOR_USE_VOLUME_SECRETS, secrets, get"
  })
  void optionalComponentsSetAVariableAndAddAPermission(
      String driver, String component, String other, String variable, String resource, String verb)
      throws Exception {
    build(driver(driver), "", component);
    List<JsonNode> expected = Lists.newArrayList(monitors.get(0).path("env"));
    expected.add(yaml("{name: %s, value: 'true'}".formatted(variable)));
    Map<String, JsonNode> after = build(driver(driver), "", component, other);
    assertThat(monitors).hasSize(1);
    assertThat(containersBehind).isZero();
    assertThat(monitors.get(0).path("env")).containsExactlyInAnyOrderElementsOf(expected);
    assertThat(after.entrySet())
        .filteredOn(object -> object.getKey().matches("ClusterRole .*health-monitor.*"))
        .singleElement()
        .satisfies(
            role -> {
              JsonNode added = Iterables.getLast(role.getValue().path("rules"));
              String rule = "{apiGroups: [''], resources: [%s], verbs: [%s]}";
              assertThat(added).isEqualTo(yaml(rule.formatted(resource, verb)));
            });
  }

  @ParameterizedTest
  @CsvSource({"statefulset, sidecar", "deployment, component"})
  void theAdviceInTheSecretsComponentRemovesOnlyItsPermission(String driver, String component)
      throws Exception {
    String text = Files.readString(Path.of("deploy/secrets/kustomization.yaml"));
    Matcher advice = Pattern.compile("delete the patch for the (\\w+) from it").matcher(text);
    assertThat(advice.find()).as("the comment names a patch by its target").isTrue();
    JsonNode copy = yaml(text);
    Iterables.removeIf(
        copy.path("patches"), patch -> patch.at("/target/kind").asText().equals(advice.group(1)));
    Path narrow = Files.createDirectory(folder.resolve("narrow"));
    Files.writeString(narrow.resolve("kustomization.yaml"), copy.toString());
    Map<String, JsonNode> withoutSecrets = build(driver(driver), "", component);

    Path kustomization = folder.resolve("kustomization.yaml");
    Files.writeString(
        kustomization,
        Files.readString(kustomization).replace(component + "]", component + ", narrow]"));

    assertThat(parse(new Shell(folder, "").run("kubectl kustomize " + folder)))
        .isEqualTo(withoutSecrets);
    assertThat(containersBehind).isZero();
    assertThat(Iterables.getOnlyElement(monitors).path("env"))
        .contains(yaml("{name: HEALTH_MONITOR_USE_VOLUME_SECRETS, value: 'true'}"));
  }

  @ParameterizedTest
  @CsvSource({
    "statefulset, sidecar, storage",
    "scraped, sidecar, file-csi",
    "deployment, component, storage"
  })
  void thePodMonitorIsWhereTheMonitorIs(String driver, String component, String namespace)
      throws Exception {
    Map<String, JsonNode> before = build(driver(driver), "", component);
    Map<String, JsonNode> after = build(driver(driver), "", component, "pod-monitor");
    assertThat(after).containsAllEntriesOf(before).hasSize(before.size() + 1);
    assertThat(after.get("PodMonitor csi-health-monitor").at("/metadata/namespace").asText())
        .isEqualTo(namespace);
  }

  /** Whoever has the component of the first release keeps what it did for them. */
  @ParameterizedTest
  @CsvSource({
    "deployment, 8080, disk-plugin",
    "scraped, 9180, file-csi",
    "helm, 8080, block-driver"
  })
  void theFirstComponentAddsOnlyAnnotationsThatThePodDoesNotHave(
      String driver, String scraped, String shown) throws Exception {
    Map<String, JsonNode> before = build(driver(driver), "");
    Map<String, JsonNode> after = build(driver(driver), "", "component");
    assertThat(monitors).hasSize(1);
    assertThat(monitors.get(0).findValuesAsText("containerPort")).containsExactly("8080");
    before.forEach(
        (name, object) -> {
          JsonNode now = after.get(name);
          if (name.matches("Deployment .*")) {
            JsonNode annotations = now.at("/spec/template/metadata/annotations");
            assertThat(annotations.path("prometheus.io/port").asText()).isEqualTo(scraped);
            assertThat(annotations.path("prometheus.io/scrape").asText()).isEqualTo("true");
            assertThat(annotations.path("kubectl.kubernetes.io/default-container").asText())
                .isEqualTo(shown);
            assertThat(now.path("metadata")).isEqualTo(object.path("metadata"));
            assertThat(now.at("/spec/template/spec")).isEqualTo(object.at("/spec/template/spec"));
          } else {
            assertThat(now).isEqualTo(object);
          }
        });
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

  /** The monitor's security context, without the restrictions that it always has. */
  private JsonNode inheritedSecurityContext() {
    var context = (ObjectNode) Iterables.getOnlyElement(monitors).path("securityContext");
    assertThat(context.remove("allowPrivilegeEscalation")).hasToString("false");
    assertThat(context.remove("readOnlyRootFilesystem")).hasToString("true");
    assertThat(context.remove("capabilities")).isEqualTo(yaml("{drop: [ALL]}"));
    return context;
  }

  private static JsonNode yaml(String text) {
    return new JsonMapper()
        .valueToTree(new Load(LoadSettings.builder().build()).loadFromString(text));
  }

  private static String driver(String name) throws Exception {
    return Files.readString(Path.of("src/test/resources/drivers", name + ".yaml"));
  }

  /** Builds the objects, by kind and name, and takes the monitor out of them. */
  private Map<String, JsonNode> build(String manifests, String kustomization, String... components)
      throws Exception {
    Path deploy = folder.toRealPath().relativize(Path.of("deploy").toRealPath());
    String paths = Stream.of(components).map(name -> deploy + "/" + name).collect(joining(", "));
    Files.writeString(folder.resolve("driver.yaml"), manifests);
    Files.writeString(
        folder.resolve("kustomization.yaml"),
        "resources: [driver.yaml]\ncomponents: [%s]\n%s".formatted(paths, kustomization));
    return parse(new Shell(folder, "").run("kubectl kustomize " + folder));
  }

  private Map<String, JsonNode> parse(String built) {
    monitors.clear();
    Map<String, JsonNode> objects = new HashMap<>();
    for (JsonNode object : Manifests.parse(built)) {
      if (object.at("/spec/template/spec/containers") instanceof ArrayNode containers) {
        for (int i = containers.size() - 1; i >= 0; i--) {
          if (containers.get(i).path("name").asText().equals("health-monitor")) {
            containersBehind = containers.size() - 1 - i;
            monitors.add(containers.remove(i));
          }
        }
      }
      objects.put(
          object.path("kind").asText() + " " + object.at("/metadata/name").asText(), object);
    }
    return objects;
  }
}
