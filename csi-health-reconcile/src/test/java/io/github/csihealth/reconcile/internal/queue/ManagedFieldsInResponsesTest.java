package io.github.csihealth.reconcile.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link Response#objectWithoutManagedFields} skips the managed fields, and nothing else. */
class ManagedFieldsInResponsesTest {
  private static final String CLAIM =
      """
      {"metadata": {"annotations": {"managedFields": "kept"}, "managedFields": [%s], "uid": "1"},
       "status": {"phase": "Bound"}}
      """;
  private static final String ENTRY = "{\"manager\": \"helm\", \"fieldsV1\": {\"f:spec\": {}}}";

  @Test
  void nothingElseIsSkipped() {
    assertThat(ok(CLAIM.formatted(ENTRY)).objectWithoutManagedFields())
        .isEqualTo(Response.parse(CLAIM.formatted("")));
  }

  @Test
  void theWholeObjectStillHasTheManagedFields() {
    Response response = ok(CLAIM.formatted(ENTRY));
    var unused = response.objectWithoutManagedFields();
    assertThat(response.object().at("/metadata/managedFields/0")).isEqualTo(Response.parse(ENTRY));
  }

  /** JSON may be nested 20,000 levels deep, which includes the levels around managedFields. */
  @Test
  void theLimitOnDepthAlsoHoldsForWhatIsSkipped() {
    assertThat(ok(nested(10_000)).objectWithoutManagedFields().isObject()).isTrue();
    assertThat(ok(nested(20_000)).objectWithoutManagedFields().isMissingNode()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "<html>",
        "{\"metadata\": {}} {}",
        "{\"metadata\": {\"managedFields\": [{",
        "{\"metadata\": {\"managedFields\": [oops]}}",
        "{\"kind\": \"Status\", \"metadata\": {}}"
      })
  void otherBodiesAreStillNoObject(String body) {
    assertThat(ok(body).objectWithoutManagedFields().isMissingNode()).isTrue();
  }

  private static String nested(int depth) {
    return CLAIM.formatted("[".repeat(depth) + "]".repeat(depth));
  }

  private static Response ok(String body) {
    return new Response(200, Map.of(), body);
  }
}
