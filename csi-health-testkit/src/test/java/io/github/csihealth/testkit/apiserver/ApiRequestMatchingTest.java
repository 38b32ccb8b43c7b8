package io.github.csihealth.testkit.apiserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.testkit.internal.apiserver.http.Request;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@link ApiRequest#matching} rejects names that no request can have. A test that counted such
 * requests would pass whatever the tested code does.
 */
class ApiRequestMatchingTest {

  @ParameterizedTest
  @CsvSource({
    // resource, suggestion
    "pvc, persistentvolumeclaims",
    "PersistentVolumeClaim, persistentvolumeclaims",
    "persistentvolumeclaim, persistentvolumeclaims",
    "persistentvolumesclaims, persistentvolumeclaims",
    "claims, persistentvolumeclaims",
    "PVC, persistentvolumeclaims",
    "sts, statefulsets",
    "Pods, pods",
    "statefullsets, statefulsets",
    "my resource, persistentvolumeclaims"
  })
  void resourceThatCannotMatchIsRejectedWithASuggestion(String resource, String suggestion) {
    assertThatThrownBy(() -> ApiRequest.matching("get", resource, ""))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("\"" + resource + "\"; use \"" + suggestion + "\"");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "*",
        "",
        "pods",
        "jobs.batch",
        "widgets",
        "volumesnapshots",
        "volumes.longhorn.io"
      })
  void resourceThatMayMatchIsTaken(String resource) {
    assertThat(ApiRequest.matching("get", resource, "status")).isNotNull();
  }

  @Test
  void verbsAndSubresourcesThatCannotMatchAreRefused() {
    try (InMemoryApiServer server = InMemoryApiServer.start()) {
      assertThatThrownBy(() -> server.requestCount("post", "pods", ""))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("create");
      assertThatThrownBy(() -> server.requestCount("PATCH", "pods", "/status"))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("status");
      assertThat(server.requestCount("PATCH", "pods", "status")).isZero();
    }
  }

  @Test
  void groupTellsResourcesOfOneNameApart() {
    ApiRequest request =
        ApiRequest.of(Request.parse("GET", "/apis/batch/v1/jobs", "", "", ""), /* code= */ 0);

    assertThat(request)
        .matches(ApiRequest.matching("list", "jobs", ""))
        .matches(ApiRequest.matching("list", "jobs.batch", ""))
        .matches(ApiRequest.matching("list", "jobs.example.com", "").negate());
  }
}
