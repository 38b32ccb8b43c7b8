package io.github.csihealth.model;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.TestJson.json;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.model.HealthSchedulingPolicy.Rule;
import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HealthSchedulingPolicyTest {

  /** The first example of KEP-1432. */
  private static final HealthSchedulingPolicy UNREACHABLE =
      policy("{\"status\": \"StorageUnreachable\"}");

  /** The second example of KEP-1432. */
  private static final HealthSchedulingPolicy UNREACHABLE_OR_DEGRADED_RWO =
      policy(
          """
          {"status": "StorageUnreachable"},
          {"status": "StorageDegraded", "accessModes": ["ReadWriteOnce"]}
          """);

  @ParameterizedTest
  @CsvSource({
    // status, mode, is avoided
    "StorageUnreachable, ReadWriteOnce, true",
    "StorageUnreachable, ReadWriteMany, true",
    "StorageDegraded, ReadWriteOnce, false"
  })
  void allPodsAvoidANodeThatCannotReachTheStorage(String status, String mode, boolean isAvoided) {
    assertThat(UNREACHABLE.avoids(node(condition(status)), volume(mode, "Filesystem")))
        .isEqualTo(isAvoided);
  }

  @ParameterizedTest
  @CsvSource({
    // status, mode, is avoided
    "StorageUnreachable, ReadWriteOnce, true",
    "StorageUnreachable, ReadWriteMany, true",
    "StorageDegraded, ReadWriteOnce, true",
    "StorageDegraded, ReadWriteMany, false"
  })
  void onlySomePodsAvoidANodeWithDegradedStorage(String status, String mode, boolean isAvoided) {
    assertThat(
            UNREACHABLE_OR_DEGRADED_RWO.avoids(node(condition(status)), volume(mode, "Filesystem")))
        .isEqualTo(isAvoided);
  }

  @Test
  void aFaultForReadWriteOnceConcernsAReadWriteOncePodVolumeIfARuleCoversIt() {
    String scope = "\"accessMode\": \"ReadWriteOnce\"";
    PersistentVolume volume = volume("ReadWriteOncePod", "Filesystem");
    CsiNode unreachable = node(condition("StorageUnreachable", scope));
    CsiNode degraded = node(condition("StorageDegraded", scope));
    assertThat(UNREACHABLE_OR_DEGRADED_RWO.avoids(unreachable, volume)).isTrue();
    assertThat(UNREACHABLE_OR_DEGRADED_RWO.avoids(degraded, volume)).isFalse();
  }

  @Test
  void aHealthyNodeIsNotAvoided() {
    PersistentVolume volume = volume("ReadWriteOnce", "Filesystem");
    assertThat(UNREACHABLE.avoids(node(/* conditions= */ ""), volume)).isFalse();
    assertThat(UNREACHABLE.avoids(CsiNode.parse("{}"), volume)).isFalse();
    assertThat(UNREACHABLE.avoids(node(condition("StorageHealthy")), volume)).isFalse();
  }

  @Test
  void healthLeftByADriverThatIsNotRegisteredAnyMoreDoesNotCount() {
    CsiNode node =
        node(/* registeredDriver= */ "other.example.com", condition("StorageUnreachable"));
    assertThat(UNREACHABLE.avoids(node, volume("ReadWriteOnce", "Filesystem"))).isFalse();
  }

  @Test
  void thePolicyOfADriverIsNotForVolumesOfOthers() {
    CsiNode node = node(condition("StorageUnreachable"));
    PersistentVolume tape =
        PersistentVolume.parse("{\"spec\": {\"csi\": {\"driver\": \"tape.example.com\"}}}");
    assertThat(UNREACHABLE.avoids(node, tape)).isFalse();
  }

  /** The volume is ReadWriteOnce and Block. */
  @ParameterizedTest
  @CsvSource({
    // volume mode of the rule, scope of the condition, is avoided; empty means all
    "'', '', true",
    "Block, '', true",
    "Filesystem, '', false",
    "'', '\"volumeMode\": \"Block\"', true",
    "'', '\"volumeMode\": \"Filesystem\"', false",
    "'', '\"accessMode\": \"ReadWriteOnce\"', true",
    "'', '\"accessMode\": \"ReadWriteMany\"', false",
    "'', '\"accessMode\": \"ReadWriteOnce\", \"volumeMode\": \"Filesystem\"', false",
    "'', '\"accessMode\": \"AModeOfTheFuture\"', true",
    "'', '\"volumeMode\": \"AModeOfTheFuture\"', true",
    "Filesystem, '\"volumeMode\": \"AModeOfTheFuture\"', false"
  })
  void ruleAndConditionMustBothIncludeTheVolume(
      String modeOfRule, String scopeOfCondition, boolean isAvoided) {
    String mode = modeOfRule.isEmpty() ? "null" : "\"" + modeOfRule + "\"";
    var policy = policy("{\"status\": \"StorageDegraded\", \"volumeMode\": %s}".formatted(mode));
    assertThat(
            policy.avoids(
                node(condition("StorageDegraded", scopeOfCondition)),
                volume("ReadWriteOnce", "Block")))
        .isEqualTo(isAvoided);
  }

  @Test
  void oneOfSeveralAccessModesIsEnough() {
    CsiNode node = node(condition("StorageDegraded"));
    assertThat(
            UNREACHABLE_OR_DEGRADED_RWO.avoids(
                node, volume(List.of("ReadOnlyMany", "ReadWriteOnce"), "Filesystem")))
        .isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "{'status': 'Unreachable'}          | .status: unknown value",
        "{'status': 'STORAGE_UNREACHABLE'}  | .status: unknown value",
        "{'status': 'StorageHealthy'}       | .status: unknown value",
        "{'state': 'StorageUnreachable'}    | .state: unknown field",
        "'StorageUnreachable'               | : not an object",
        "{}                                 | : never matches",
        "null                               | : never matches",
        "{'status': 'StorageHealthUnknown'} | : never matches",
        "{'status': 'StorageDegraded', 'accessModes': ['Unknown']} | : never matches",
        "{'status': 'StorageDegraded', 'volumeMode': 'Unknown'}    | : never matches"
      })
  void aRuleThatCannotMatchIsRejectedEvenBesideACorrectOne(String rule, String problem) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> policy(json("{'status': 'StorageDegraded'}, " + rule)))
        .withMessageContaining("spec.healthSchedulingPolicy.rules[1]" + problem);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "\"accessModes\": [\"ReadWriteOnce\", \"ReadWriteTwice\"] | .accessModes[1]: unknown value \"ReadWriteTwice\"",
        "\"accessModes\": \"ReadWriteOnce\"                       | .accessModes: not a list",
        "\"volumeMode\": \"Tape\"                                 | .volumeMode: unknown value \"Tape\"",
        "\"accessMode\": [\"ReadWriteMany\"]                      | .accessMode: unknown field",
        "\"aFieldOfTheFuture\": null                             | .aFieldOfTheFuture: unknown field"
      })
  void aRuleThatCanBeReadOnlyInPartIsRejected(String part, String problem) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> policy("{\"status\": \"StorageUnreachable\", " + part + "}"))
        .withMessageStartingWith(
            "invalid scheduling policy: spec.healthSchedulingPolicy.rules[0]%s. Pass ", problem);
  }

  @Test
  void anUnknownModeMatchesNoUnknownMode() {
    CsiNode node = node(condition("StorageUnreachable"));
    PersistentVolume odd = volume("AModeOfTheFuture", "AnotherOfTheFuture");
    for (var rule :
        List.of(
            new Rule(STORAGE_UNREACHABLE, Set.of(AccessMode.UNKNOWN), /* volumeMode= */ null),
            new Rule(STORAGE_UNREACHABLE, Set.of(), VolumeMode.UNKNOWN))) {
      assertThat(new HealthSchedulingPolicy("disk.example.com", List.of(rule), List.of()))
          .matches(policy -> !policy.avoids(node, odd));
    }
  }

  @Test
  void aPolicyWithoutADriverAvoidsNoNode() {
    var nameless = new HealthSchedulingPolicy("", UNREACHABLE.rules(), List.of());
    String json = "{\"name\": \"\", \"healthConditions\": [{\"status\": \"StorageUnreachable\"}]}";
    CsiNode namelessDriver =
        CsiNode.parse(
            "{\"spec\": {\"drivers\": [{}]}, \"status\": {\"storageHealth\": [" + json + "]}}");
    assertThat(nameless.avoids(namelessDriver, PersistentVolume.parse("{}"))).isFalse();
  }

  @Test
  void anUnknownStatusMatchesNoUnknownStatus() {
    var rule = new Rule(StorageHealthStatusType.UNKNOWN, Set.of(), /* volumeMode= */ null);
    var policy = new HealthSchedulingPolicy("disk.example.com", List.of(rule), List.of());
    assertThat(policy.avoids(node(condition("Melted")), volume("ReadWriteOnce", "Filesystem")))
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        // metadata | policy | problem
        "{'name': 'd'} | {'rule': []}  | spec.healthSchedulingPolicy.rule: unknown field",
        "{'name': 'd'} | {}            | spec.healthSchedulingPolicy.rules: missing",
        "{'name': 'd'} | {'rules': {}} | spec.healthSchedulingPolicy.rules: not a list",
        "{'name': 'd'} | []            | spec.healthSchedulingPolicy: not an object",
        "{'nmae': 'd'} | {'rules': []} | metadata.name: missing",
        "{'name': 5}   | {'rules': []} | metadata.name: not a string"
      })
  void aMisspelledPolicyIsRejected(String metadata, String policy, String problem) {
    String driver =
        json(
            "{'metadata': %s, 'spec': {'healthSchedulingPolicy': %s}}".formatted(metadata, policy));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthSchedulingPolicy.parse(driver))
        .withMessageContaining(problem);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthSchedulingPolicy.parseIfPresent(driver))
        .withMessageContaining(problem);
  }

  @Test
  void anObjectOfAnotherKindIsRejected() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthSchedulingPolicy.parseIfPresent("{\"kind\": \"ConfigMap\"}"))
        .withMessageContaining("not a CSIDriver, but a ConfigMap");
  }

  private static final String YAML =
      """
      # Pods avoid nodes that cannot reach the storage.
      apiVersion: storage.k8s.io/v1
      kind: CSIDriver
      metadata:
        name: disk.example.com
      spec:
        healthSchedulingPolicy:
          rules:
          - status: StorageUnreachable
          - status: StorageDegraded
            accessModes: [ReadWriteOnce]
      """;

  @Test
  void aFileIsReadAsPeopleSaveIt() {
    String byteOrderMark = "\uFEFF";
    for (String text : List.of(YAML, "---\n" + YAML, "\n\n" + YAML + "...\n")) {
      for (String file : List.of(text, text.replace("\n", "\r\n"), byteOrderMark + text)) {
        assertThat(HealthSchedulingPolicy.parse(file)).isEqualTo(UNREACHABLE_OR_DEGRADED_RWO);
      }
    }
    String windowsJson = byteOrderMark + "{\r\n  \"metadata\" : { }\r\n}";
    assertThat(HealthSchedulingPolicy.parseIfPresent(windowsJson)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kind: CSIDriver\n  metadata: {}",
        "kind: CSIDriver\nkind: CSIDriver",
        "kind: CSIDriver\n---\nkind: CSIDriver",
        "\tkind: CSIDriver"
      })
  void textThatIsNoYamlIsRefusedWithItsPlace(String text) {
    assertThatThrownBy(() -> HealthSchedulingPolicy.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("not YAML: ")
        .hasMessageContaining(" at line ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{\"kind\":", "[{"})
  void emptyTextAndBrokenJsonAreNotReadAsYaml(String text) {
    assertThatThrownBy(() -> HealthSchedulingPolicy.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("not JSON: ");
  }

  /** The library for YAML is the choice of the application. */
  @Test
  void withoutALibraryForYamlTheErrorNamesOne() throws Exception {
    var classPath = new ArrayList<URL>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      if (!entry.contains("yaml")) {
        classPath.add(new File(entry).toURI().toURL());
      }
    }
    try (var application =
        new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Method parse =
          application
              .loadClass(HealthSchedulingPolicy.class.getName())
              .getMethod("parseIfPresent", String.class);
      assertThat(parse.invoke(null, "{}")).isNotNull();
      assertThatThrownBy(() -> parse.invoke(null, YAML))
          .hasRootCauseInstanceOf(IllegalArgumentException.class)
          .rootCause()
          .hasMessageContaining("com.fasterxml.jackson.dataformat:jackson-dataformat-yaml");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"null", "{}", "{'healthScheduling': {'rules': []}}"})
  void onlyParseIfPresentAcceptsADriverWithoutAPolicy(String spec) {
    String driver = json("{'metadata': {'name': 'disk.example.com'}, 'spec': %s}".formatted(spec));
    assertThat(HealthSchedulingPolicy.parseIfPresent(driver)).isEmpty();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthSchedulingPolicy.parse(driver))
        .withMessageContaining("spec.healthSchedulingPolicy: missing");
  }

  @Test
  void anEmptyListOfRulesAvoidsNoNode() {
    CsiNode node = node(condition("StorageUnreachable"));
    assertThat(policy(/* rules= */ "").avoids(node, volume("ReadWriteOnce", "Filesystem")))
        .isFalse();
  }

  private static HealthSchedulingPolicy policy(String rules) {
    return HealthSchedulingPolicy.parse(
        """
        {"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver",
         "metadata": {"name": "disk.example.com"},
         "spec": {"healthSchedulingPolicy": {"rules": [%s]}}}
        """
            .formatted(rules));
  }

  private static CsiNode node(String conditions) {
    return node("disk.example.com", conditions);
  }

  private static CsiNode node(String registeredDriver, String conditions) {
    return CsiNode.parse(
        """
        {"metadata": {"name": "node-1"}, "spec": {"drivers": [{"name": "%s"}]},
         "status": {"storageHealth": [{"name": "disk.example.com", "healthConditions": [%s]}]}}
        """
            .formatted(registeredDriver, conditions));
  }

  private static String condition(String status) {
    return condition(status, /* scope= */ "");
  }

  private static String condition(String status, String scope) {
    return "{\"status\": \"%s\", \"reason\": \"Down\"%s}"
        .formatted(status, scope.isEmpty() ? "" : ", " + scope);
  }

  private static PersistentVolume volume(String accessMode, String volumeMode) {
    return volume(List.of(accessMode), volumeMode);
  }

  private static PersistentVolume volume(List<String> accessModes, String volumeMode) {
    return PersistentVolume.parse(
        """
        {"metadata": {"name": "pv-1"},
         "spec": {"csi": {"driver": "disk.example.com", "volumeHandle": "vol-1"},
           "accessModes": %s, "volumeMode": "%s"}}
        """
            .formatted(new JsonMapper().valueToTree(accessModes), volumeMode));
  }
}
