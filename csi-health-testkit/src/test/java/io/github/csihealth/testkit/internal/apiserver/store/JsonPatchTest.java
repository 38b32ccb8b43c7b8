package io.github.csihealth.testkit.internal.apiserver.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonPatchTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # target | patch | expected
          {"a":1} | [{"op":"add","path":"/b","value":2}] | {"a":1,"b":2}
          {"a":[1,3]} | [{"op":"add","path":"/a/1","value":2}] | {"a":[1,2,3]}
          {"a":[1]} | [{"op":"add","path":"/a/-","value":2}] | {"a":[1,2]}
          {"a":[1,2]} | [{"op":"remove","path":"/a/0"}] | {"a":[2]}
          {"a":1} | [{"op":"replace","path":"/a","value":2}] | {"a":2}
          {"a":1} | [{"op":"replace","path":"/b","value":2}] | {"a":1,"b":2}
          {"a":1} | [{"op":"move","from":"/a","path":"/b"}] | {"b":1}
          {"a":{"x":1}} | [{"op":"copy","from":"/a","path":"/b"}] | {"a":{"x":1},"b":{"x":1}}
          {"a":1} | [{"op":"test","path":"/a","value":1}] | {"a":1}
          {"a":1} | [{"op":"test","path":"/b","value":null}] | {"a":1}
          {"a/b":1,"c~d":2} | [{"op":"remove","path":"/a~1b"},{"op":"remove","path":"/c~0d"}] | {}
          """)
  void jsonPatchApplies(String target, String patch, String expected) {
    assertThat(JsonPatch.apply(Rest.json(target), Rest.json(patch))).isEqualTo(Rest.json(expected));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # a patch of {"a":1,"l":[0]}
          [{"op":"test","path":"/a","value":2}]
          [{"op":"test","path":"/b","value":2}]
          [{"op":"remove","path":"/b"}]
          [{"op":"add","path":"/b/c","value":1}]
          [{"op":"add","path":"","value":1}]
          [{"op":"add","path":"/l/7","value":1}]
          [{"op":"add","path":"/l/x","value":1}]
          [{"op":"replace","path":"/l/7","value":1}]
          [{"op":"move","from":"/b","path":"/c"}]
          [{"op":"add","value":1}]
          [{"op":"jump","path":"/a"}]
          """)
  void jsonPatchThatDoesNotApplyIsRefused(String patch) {
    assertThatThrownBy(() -> JsonPatch.apply(Rest.json("{\"a\":1,\"l\":[0]}"), Rest.json(patch)))
        .isInstanceOf(ApiException.class);
  }
}
