package io.github.csihealth.testkit.apiserver;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests that the server rejects, beside similar ones that it accepts. */
class RejectedRequestsTest {
  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  @ParameterizedTest
  @CsvSource({
    // method, path, code
    "GET, /api/v1/pods, 200",
    "GET, /api/v1/pods/web, 404",
    "GET, /api/v1/namespaces/shop/persistentvolumes, 404",
    "GET, /api/v1/namespaces/shop/pods/web/eviction, 405",
    "POST, /api/v1/pods, 405",
    "POST, /api/v1/namespaces/shop/pods/web, 405",
    "PUT, /api/v1/namespaces/shop/pods, 405",
    "PUT, /api/v1/namespaces/shop/pods/web/eviction, 405",
    "DELETE, /api/v1/namespaces/shop/pods/web/status, 405"
  })
  void thePathMustFitTheScopeAndTheVerb(String method, String path, int code) {
    server.runPod("shop", "web", "node-1");

    assertThat(rest.send(method, path, "application/json", "{}").code()).isEqualTo(code);
  }

  /**
   * A legacy Event, which has no eventTime, must be in the namespace of its object, or in "default"
   * if that has none. With an eventTime, the only rule is that an Event about an object without a
   * namespace is in "default" or "kube-system".
   */
  @ParameterizedTest
  @CsvSource({
    // hasEventTime, namespace, objectNamespace, code
    "false, shop, shop, 201",
    "false, shop, bank, 422",
    "false, default, '', 201",
    "false, kube-system, '', 422",
    "true, shop, bank, 201",
    "true, kube-system, '', 201",
    "true, shop, '', 422"
  })
  void theNamespaceOfAnEventDependsOnItsObject(
      boolean hasEventTime, String namespace, String objectNamespace, int code) {
    String event =
        """
        {"metadata": {"name": "e"}, "involvedObject": {"namespace": "%s"}, "eventTime": %s,
         "reportingComponent": "c", "reportingInstance": "i", "action": "A", "reason": "R"}\
        """
            .formatted(objectNamespace, hasEventTime ? "\"2026-01-01T00:00:00.000000Z\"" : "null");

    assertThat(rest.post("/api/v1/namespaces/" + namespace + "/events", event).code())
        .isEqualTo(code);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # field                                | code
          "deprecatedCount": 0                   | 201
          "deprecatedCount": 1                   | 422
          "deprecatedSource": {}                 | 201
          "deprecatedSource": {"component": "c"} | 422
          """)
  void theEventsGroupRejectsDeprecatedFieldsThatAreSet(String field, int code) {
    String event =
        """
        {"metadata": {"name": "e"}, "regarding": {"namespace": "shop"}, "type": "Normal", %s,
         "eventTime": "2026-01-01T00:00:00.000000Z", "reportingController": "c",
         "reportingInstance": "i", "action": "A", "reason": "R"}\
        """
            .formatted(field);

    assertThat(rest.post("/apis/events.k8s.io/v1/namespaces/shop/events", event).code())
        .isEqualTo(code);
  }
}
