package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.FAILED_PVC;
import static io.github.csihealth.model.TestJson.FAILED_PVC_FIELDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Lists;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The limits of the JSON parser, which the {@code parse} methods use too. */
class KubernetesJsonTest {
  @Test
  void jsonBeyondTheLimitsIsRejectedWithItsPosition() {
    // The limits are 20,000 levels and 20 million characters.
    for (String value : List.of("[".repeat(100_000), "1".repeat(21_000_000))) {
      String json = "{\"spec\":\n" + value;
      assertThatThrownBy(() -> Claim.parse(json))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageStartingWith("JSON beyond the limits: ")
          .hasMessageContaining("line 2, column");
      assertThatThrownBy(() -> Claim.parseList(json)).isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void jsonMayHaveTwentyThousandLevels() {
    assertThat(Claim.parse(claimWithLevels(20_000)).name()).isEqualTo("data");
    assertThatThrownBy(() -> Claim.parse(claimWithLevels(20_001)))
        .hasMessageStartingWith("JSON beyond the limits: ");
  }

  /** The PVC's own object is the first level, and lists in its spec are the others. */
  private static String claimWithLevels(int levels) {
    return "{"
        + FAILED_PVC_FIELDS
        + ", \"spec\": "
        + "[".repeat(levels - 1)
        + "]".repeat(levels - 1)
        + "}";
  }

  @Test
  void aValueMayHaveTwentyMillionCharacters() {
    String json = "{" + FAILED_PVC_FIELDS + ", \"spec\": {\"note\": \"%s\"}}";
    assertThat(Claim.parse(json.formatted("x".repeat(20_000_000))).name()).isEqualTo("data");
    assertThatThrownBy(() -> Claim.parse(json.formatted("x".repeat(20_000_001))))
        .hasMessageStartingWith("JSON beyond the limits: ");
  }

  @Test
  void aNumberOfOverAThousandCharactersBecomesAString() throws Exception {
    ObjectMapper mapper = KubernetesJson.newMapper();
    assertThat(mapper.readTree("1".repeat(1000)).isNumber()).isTrue();
    assertThat(mapper.readTree("1".repeat(1001)).textValue()).isEqualTo("1".repeat(1001));
  }

  /** The annotation counts only if it names its PVC's UID. This PVC has none, hence the "". */
  @Test
  void anAnnotationBeyondTheLimitsIsOnlyAProblem() {
    String json =
        """
        {"metadata": {"annotations": {
          "csihealth.github.io/health": "%s", "csihealth.github.io/health-claim-uid": ""}}}
        """;
    Claim claim = Claim.parse(json.formatted("[".repeat(100_000)));
    assertThat(claim.problems().toString())
        .startsWith("[metadata.annotations.csihealth.github.io/health: JSON beyond the limits: ");
  }

  @Test
  void whateverAnApiServerStoresIsReadAndCanBePrinted() throws Exception {
    // "Ab" and "BA" collide in Jackson's table of names, and so do these 4,096 keys.
    String collidingKeys =
        Lists.cartesianProduct(Collections.nCopies(12, List.of("Ab", "BA"))).stream()
            .map(parts -> "\"" + String.join("", parts) + "\": 1")
            .collect(Collectors.joining(",", "{", "}"));
    List<String> values =
        List.of(
            "[".repeat(10_000) + "]".repeat(10_000),
            "{\"" + "k".repeat(3_000_000) + "\": 1}",
            "1".repeat(1_000_000),
            "1e999999999",
            collidingKeys);
    for (String value : values) {
      String json = "{\"spec\": {\"odd\": " + value + "}, " + FAILED_PVC_FIELDS + "}";
      String printed =
          KubernetesJson.newMapper().readTree(json.getBytes(StandardCharsets.UTF_8)).toString();

      assertThat(List.of(Claim.parse(json), Claim.parse(printed)))
          .containsOnly(Claim.parse(FAILED_PVC));
    }
  }

  /** {@code fieldsV1} is the free-form part of the managed fields. */
  @Test
  void onlyFieldsV1IsCutOffAfter100Levels() throws Exception {
    String deep = "[".repeat(900) + "1, 2.5, 12345678901, true, null, {}" + "]".repeat(900);
    JsonNode tree =
        KubernetesJson.newMapper()
            .readTree("{\"fieldsV1\": %s, \"spec\": %s}".formatted(deep, deep));

    assertThat(tree.get("fieldsV1"))
        .as("100 levels, and an empty list in place of the rest")
        .hasToString("[".repeat(101) + "]".repeat(101));
    assertThat(tree.get("spec")).hasToString(new ObjectMapper().readTree(deep).toString());
  }
}
