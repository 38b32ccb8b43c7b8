package io.github.csihealth.testkit.internal.apiserver.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.Rest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MergePatchTest {

  /** The examples of RFC 7386, appendix A, whose result is an object. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # target | patch | expected
          {"a":"b"} | {"a":"c"} | {"a":"c"}
          {"a":"b"} | {"b":"c"} | {"a":"b","b":"c"}
          {"a":"b"} | {"a":null} | {}
          {"a":"b","b":"c"} | {"a":null} | {"b":"c"}
          {"a":["b"]} | {"a":"c"} | {"a":"c"}
          {"a":"c"} | {"a":["b"]} | {"a":["b"]}
          {"a":{"b":"c"}} | {"a":{"b":"d","c":null}} | {"a":{"b":"d"}}
          {"a":[{"b":"c"}]} | {"a":[1]} | {"a":[1]}
          {"e":null} | {"a":1} | {"e":null,"a":1}
          {} | {"a":{"bb":{"ccc":null}}} | {"a":{"bb":{}}}
          """)
  void mergePatchFollowsItsStandard(String target, String patch, String expected) {
    assertThat(MergePatch.apply(Rest.json(target), Rest.json(patch)))
        .isEqualTo(Rest.json(expected));
  }
}
