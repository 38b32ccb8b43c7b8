package io.github.csihealth.operator;

import static io.github.csihealth.runtime.StreamInterceptor.isWatch;
import static io.github.csihealth.runtime.StreamInterceptor.response;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.StreamInterceptor;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A rejected list or watch fails the start of a watcher, with a message that names the request. */
@Timeout(600)
class WatcherStartupTest {
  @AutoClose private final WatcherFixture fixture = new WatcherFixture();
  private final InMemoryApiServer server = fixture.server();

  @ParameterizedTest
  @CsvSource({
    // verb, path
    "list, csinodes",
    "watch, csinodes?watch=true"
  })
  void aMissingPermissionFailsTheStart(String verb, String path) {
    server.failNext(
        1,
        ApiRequest.matching(verb, "csinodes", ""),
        Fault.status(403, "Forbidden").withMessage("cannot " + verb));
    assertThatThrownBy(fixture.builder()::start)
        .hasMessage("403 cannot %s [GET /apis/storage.k8s.io/v1/%s]", verb, path);
  }

  @Test
  void aRejectedWatchWithoutAMessagePointsToTheInMemoryApiServer() {
    KubernetesApi real = Clients.plain(server.url());
    var mock =
        new StreamInterceptor(
            real, path -> isWatch(path) ? response(400, "{}") : real.stream(path));
    assertThatThrownBy(fixture.builder(mock)::start)
        .hasMessageContainingAll("400", "mock server", "InMemoryApiServer")
        .hasMessageEndingWith("instead [GET /api/v1/persistentvolumes?watch=true]");
  }

  /** The body is that of fabric8's mock server 7.8, for a watch that is not a WebSocket. */
  @Test
  void aWatchThatMustBeAWebSocketPointsToTheInMemoryApiServer() {
    assertThatThrownBy(rejectingWatches(400, "\"Connection\" header must be \"Upgrade\".")::start)
        .hasMessageContainingAll("400", "WebSocket", "mock server", "InMemoryApiServer")
        .hasMessageEndingWith("instead [GET /api/v1/persistentvolumes?watch=true]");
  }

  @ParameterizedTest
  @CsvSource({"400, Request header too large", "403, The header \"Upgrade\" is not allowed"})
  void anyOtherRejectionOfAWatchKeepsItsText(int status, String body) {
    assertThatThrownBy(rejectingWatches(status, body)::start)
        .hasMessage("%s %s [GET /api/v1/persistentvolumes?watch=true]", status, body);
  }

  private HealthWatcher.Builder rejectingWatches(int status, String body) {
    KubernetesApi real = Clients.plain(server.url());
    return fixture.builder(
        new StreamInterceptor(
            real, path -> isWatch(path) ? response(status, body) : real.stream(path)));
  }
}
