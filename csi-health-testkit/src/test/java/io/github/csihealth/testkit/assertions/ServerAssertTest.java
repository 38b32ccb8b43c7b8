package io.github.csihealth.testkit.assertions;

import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.assertj.core.api.Condition;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The assertions on a server that runs the pod shop/db. */
class ServerAssertTest {
  private static final String PODS = "/api/v1/namespaces/shop/pods";
  private static final String JSON = "application/json";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  /** A request to the pods of the namespace, and whether it deletes the pod. */
  private record Request(String method, String path, String body, boolean deletes) {
    Request {
      path = PODS + path;
      body = body.replace('\'', '"');
    }

    static Request deleting(String method, String path, String body) {
      return new Request(method, path, body, /* deletes= */ true);
    }

    static Request harmless(String method, String path, String body) {
      return new Request(method, path, body, /* deletes= */ false);
    }
  }

  static Stream<Request> requests() {
    String eviction = "{'metadata': {'name': 'db'}, 'deleteOptions': {%s}}";
    return Stream.of(
        Request.deleting("DELETE", "/db", ""),
        Request.deleting("DELETE", "/db", "{'dryRun': []}"),
        // Options in the body replace those in the query.
        Request.deleting("DELETE", "/db?dryRun=All", "{}"),
        Request.deleting("DELETE", "", ""),
        Request.deleting("DELETE", "?labelSelector=dryRun!%3Dtrue", ""),
        Request.deleting("POST", "/db/eviction", eviction.formatted("")),
        Request.harmless("DELETE", "/db?dryRun=All", ""),
        Request.harmless("DELETE", "/db", "{'dryRun': ['All']}"),
        Request.harmless("DELETE", "/db", "{'preconditions': {'uid': 'another'}}"),
        Request.harmless("DELETE", "/another", ""),
        Request.harmless("DELETE", "?dryRun=All", ""),
        Request.harmless("DELETE", "", "{'dryRun': ['All']}"),
        Request.harmless("DELETE", "?labelSelector=app%3Dweb", ""),
        Request.harmless("POST", "/db/eviction?dryRun=All", eviction.formatted("")),
        Request.harmless("POST", "/db/eviction", eviction.formatted("'dryRun': ['All']")),
        Request.harmless("POST", "/db/eviction", eviction.formatted("'dryRun': [ 'All']")));
  }

  @BeforeEach
  void runPod() {
    server.runPod("shop", "db", "node-a");
  }

  /** Asserts that the store, hasDeleted and hasDeletedNothing all agree with the argument. */
  private void assertIsDeleted(boolean isDeleted) {
    assertThat(server.get("pods", "shop", "db").isEmpty()).isEqualTo(isDeleted);
    assertThat(passes(() -> assertThat(server).hasDeleted("pods", "shop", "db")))
        .isEqualTo(isDeleted);
    assertThat(passes(() -> assertThat(server).hasDeletedNothing())).isEqualTo(!isDeleted);
  }

  private static boolean passes(ThrowingCallable assertion) {
    return catchThrowable(assertion) == null;
  }

  @ParameterizedTest
  @MethodSource("requests")
  void aRequestCountsIfItDeletes(Request request) {
    rest.send(request.method, request.path, JSON, request.body);

    assertIsDeleted(request.deletes);
  }

  @Test
  void theDryRunOfAnEvictionSucceedsAndDoesNotCount() {
    String eviction =
        "{\"metadata\": {\"name\": \"db\"}, \"deleteOptions\": {\"dryRun\": [ \"All\"]}}";

    assertThat(rest.send("POST", PODS + "/db/eviction", JSON, eviction).code()).isEqualTo(201);
    assertIsDeleted(false);
  }

  @ParameterizedTest
  @MethodSource("requests")
  void aDeletionCountsEvenIfItsResponseIsLost(Request request) {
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
  void anEventIsFoundByItsWholeReason() {
    String event =
        """
        {"metadata": {"name": "e"}, "involvedObject": {"namespace": "shop", "name": "db"},
         "reason": "Replacing", "message": "100%"}
        """;
    assertThat(rest.post("/api/v1/namespaces/shop/events", event).code()).isEqualTo(201);

    assertThat(server)
        .hasDeletedNothing()
        .hasEvent("shop", "db", "Replacing")
        .hasNoEvent("shop", "db", "Replac");
    assertThatThrownBy(() -> assertThat(server).hasEvent("shop", "db", "Replaced"))
        .hasMessageContaining("Events: [Replacing about shop/db: 100%]");
    assertThatThrownBy(() -> assertThat(server).hasNoEvent("shop", "Replacing", "db"))
        .hasMessageContaining("in that order");
    assertThatThrownBy(() -> assertThat(server).hasNoEvent("shop", "db", "Replacing"))
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void anEventAboutALongerNameIsAnotherEvent() {
    server.create(
        """
        {"kind": "Event", "metadata": {"name": "e"}, "reason": "Bound",
         "involvedObject": {"name": "system:monitor"}}\
        """);

    assertThat(server).hasEvent("default", "system:monitor", "Bound");
    assertThatThrownBy(() -> assertThat(server).hasEvent("default", "system", "Bound"))
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void inheritedAssertionsAreRepeatedOnlyAfterEventually() {
    assertThatThrownBy(() -> assertThat(server).matches(trueOnlyInSecondCall()))
        .isInstanceOf(AssertionError.class);

    var calls = new AtomicInteger();
    assertThat(server)
        .eventually()
        .matches(trueOnlyInSecondCall())
        .matches(trueOnlyInSecondCall(), "the second call")
        .satisfies(api -> assertThat(calls.incrementAndGet()).isEqualTo(2))
        .satisfies(new Condition<>(trueOnlyInSecondCall(), "the second call"));
  }

  private static Predicate<InMemoryApiServer> trueOnlyInSecondCall() {
    var calls = new AtomicInteger();
    return api -> calls.incrementAndGet() == 2;
  }

  @Test
  void inheritedAssertionsFailWithoutEventually() {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");

    assertThatThrownBy(() -> assertThat(server).matches(api -> false, "empty"))
        .hasMessageContaining("empty");
    assertThatThrownBy(() -> assertThat(server).satisfies(new Condition<>(api -> false, "empty")))
        .hasMessageContaining("empty");
    assertThatThrownBy(() ->
            assertThat(server)
                .satisfies(api -> assertThat(api.claim("shop", "data")).isUnhealthy()))
        .hasMessageContaining("shop/data to be UNHEALTHY");
  }

  @Test
  void anInterruptEndsAWaitWithItsFailure() {
    var calls = new AtomicInteger();
    Predicate<InMemoryApiServer> neverTrue = api -> calls.incrementAndGet() < 0;
    Thread.currentThread().interrupt();

    assertThatThrownBy(() -> assertThat(server).eventually().matches(neverTrue, "empty"))
        .hasMessageContaining("empty");
    assertThat(Thread.interrupted()).isTrue();
    assertThat(calls).hasValue(1);
  }

  @Test
  void eventuallyRejectsAnAssertionThatCannotWait() {
    assertThatThrownBy(() -> assertThat(server).eventually().hasDeletedNothing())
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("eventually().hasDeletedNothing()", "hasEvent");
    assertThatThrownBy(() -> assertThat(server).eventually().hasNoEvent("shop", "db", "Replacing"))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("eventually().hasNoEvent()");
  }

  @Test
  void anAbsenceMayBeAssertedAfterAWait() {
    assertThat(server)
        .eventually()
        .matches(trueOnlyInSecondCall())
        .hasDeletedNothing()
        .hasNoEvent("shop", "db", "Replacing");
  }
}
