package io.github.csihealth.testkit.assertions;

import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.ServerFixture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The assertions on deletions go by what the server did. */
class DeletionAssertionsTest extends ServerFixture {
  private static final String PODS = "/api/v1/namespaces/shop/pods";
  private static final String JSON = "application/json";

  private record Request(String method, String path, String body, boolean deletes) {
    Request {
      path = PODS + path;
      body = body.replace('\'', '"');
    }
  }

  static Stream<Request> requests() {
    String eviction = "{'metadata': {'name': 'db'}, 'deleteOptions': {%s}}";
    return Stream.of(
        new Request("DELETE", "/db", "", true),
        new Request("DELETE", "/db", "{'dryRun': []}", true),
        new Request("DELETE", "/db?dryRun=All", "{}", true),
        new Request("DELETE", "", "", true),
        new Request("DELETE", "?labelSelector=dryRun!%3Dtrue", "", true),
        new Request("POST", "/db/eviction", eviction.formatted(""), true),
        new Request("DELETE", "/db?dryRun=All", "", false),
        new Request("DELETE", "/db", "{'dryRun': ['All']}", false),
        new Request("DELETE", "/db", "{'preconditions': {'uid': 'another'}}", false),
        new Request("DELETE", "/another", "", false),
        new Request("DELETE", "?dryRun=All", "", false),
        new Request("DELETE", "", "{'dryRun': ['All']}", false),
        new Request("DELETE", "?labelSelector=app%3Dweb", "", false),
        new Request("POST", "/db/eviction?dryRun=All", eviction.formatted(""), false),
        new Request("POST", "/db/eviction", eviction.formatted("'dryRun': ['All']"), false));
  }

  @BeforeEach
  void runPod() {
    server.runPod("shop", "db", "node-a");
  }

  private void assertIsDeleted(boolean isDeleted) {
    assertThat(server.get("pods", "shop", "db").isEmpty()).isEqualTo(isDeleted);
    assertThat(catchThrowable(() -> assertThat(server).hasDeleted("pods", "shop", "db")) == null)
        .isEqualTo(isDeleted);
    assertThat(catchThrowable(() -> assertThat(server).hasDeletedNothing()) != null)
        .isEqualTo(isDeleted);
  }

  @ParameterizedTest
  @MethodSource("requests")
  void aRequestCountsIfItDeletes(Request request) {
    rest.send(request.method, request.path, JSON, request.body);

    assertIsDeleted(request.deletes);
  }

  @ParameterizedTest
  @MethodSource("requests")
  void aLostResponseChangesNothing(Request request) {
    server.failNext(1, any -> true, Fault.answerLost());

    assertThatIOException()
        .isThrownBy(() -> rest.trySend(request.method, request.path, JSON, request.body));

    assertIsDeleted(request.deletes);
  }

  @Test
  void aRequestThatIsCutOffDeletesNothing() {
    server.failNext(1, any -> true, Fault.cut());

    assertThatIOException().isThrownBy(() -> rest.trySend("DELETE", PODS + "/db", "", ""));

    assertIsDeleted(false);
  }

  @Test
  void aCollectionCountsWithAnEmptyNameUntilTheRequestsAreCleared() {
    rest.delete(PODS);
    assertThat(server).hasDeleted("pods", "shop", "");

    server.clearRequests();
    assertThat(server).hasDeletedNothing();
  }

  @Test
  void anEventAboutALongerNameIsAnotherEvent() {
    server.create(
        """
        {"kind": "Event", "metadata": {"name": "e"}, "reason": "Bound",
         "involvedObject": {"name": "system:monitor"}}""");

    assertThat(server).hasEvent("default", "system:monitor", "Bound");
    assertThatThrownBy(() -> assertThat(server).hasEvent("default", "system", "Bound"))
        .isInstanceOf(AssertionError.class);
  }
}
