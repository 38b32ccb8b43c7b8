package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.StreamInterceptor.response;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.runtime.internal.client.ApiPaths;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which responses count as a list. */
@Timeout(600)
class ListResponseTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'metadata': {'resourceVersion': '7'}, 'items': []}",
        "{'metadata': {'resourceVersion': '7'}, 'items': null}",
        "{'items': [], 'other': [1], 'metadata': {'resourceVersion': '7'}}"
      })
  void emptyListsAreAccepted(String body) {
    assertThatCode(() -> list(body)).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'metadata': {'resourceVersion': '7'}}",
        "{'metadata': {'resourceVersion': '7'}, 'items': {}}",
        "{'metadata': {'resourceVersion': '7'}, 'items': [], 'items': 1}",
        "{'metadata': {'resourceVersion': '7'}, 'items': []} {}",
        "{'metadata': null, 'items': []}",
        "{'items': []}"
      })
  void otherJsonIsRejected(String body) {
    assertThatThrownBy(() -> list(body))
        .isInstanceOf(ApiException.class)
        .hasMessageContaining("the response is not a list");
  }

  @Test
  void anObjectWithALongKeyAndDeepNestingIsRead() {
    String fields = "{'f:a': ".repeat(2000) + "{}" + "}".repeat(2000);
    String item =
        "{'metadata': {'name': 'odd', 'uid': '1', 'managedFields': [{'fieldsV1': %s}]}, '%s': 1}"
            .formatted(fields, "k".repeat(100_000));

    assertThatCode(() -> list("{'metadata': {'resourceVersion': '7'}, 'items': [" + item + "]}"))
        .doesNotThrowAnyException();
  }

  private static void list(String singleQuotedJson) throws Exception {
    String body = singleQuotedJson.replace('\'', '"');
    KubernetesApi api = StreamInterceptor.withoutServer(path -> response(200, body));
    try (var informer = Informer.builder(api, ApiPaths.VOLUMES).build()) {
      informer.list();
    }
  }
}
