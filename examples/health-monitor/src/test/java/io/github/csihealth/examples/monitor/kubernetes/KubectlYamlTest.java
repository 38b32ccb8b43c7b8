package io.github.csihealth.examples.monitor.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** YAML is read as kubectl reads it, within limits. */
class KubectlYamlTest {

  @Test
  void aWordIsABooleanOnlyWhereOneIsExpected() {
    assertThat(parse("{name: no, insecure-skip-tls-verify: Yes, port: 1, on: true}"))
        .hasToString("{\"name\":\"no\",\"insecure-skip-tls-verify\":true,\"port\":1,\"on\":true}");
  }

  @Test
  void aLetterCanBeABoolean() {
    assertThat(parse("{name: y, insecure-skip-tls-verify: y, disable-compression: N}"))
        .hasToString(
            "{\"name\":\"y\",\"insecure-skip-tls-verify\":true,\"disable-compression\":false}");
  }

  @Test
  void aliasesCannotExhaustTheMemory() {
    var yaml = new StringBuilder("a0: &a0 [x, x]\n");
    for (int i = 1; i < 60; i++) {
      yaml.append("a%s: &a%s [*a%s, *a%s]\n".formatted(i, i, i - 1, i - 1));
    }
    assertThatThrownBy(() -> parse(yaml.toString())).hasMessageContaining("2000000 values");
  }

  @ParameterizedTest
  @ValueSource(ints = {5_000, 100_000})
  void deepNestingGetsAMessage(int depth) {
    for (String text : new String[] {"- ".repeat(depth), "[".repeat(depth) + "]".repeat(depth)}) {
      assertThatThrownBy(() -> parse(text)).hasMessageContaining("200 levels");
    }
  }

  private static JsonNode parse(String text) {
    return KubectlYaml.parse("config", text);
  }
}
