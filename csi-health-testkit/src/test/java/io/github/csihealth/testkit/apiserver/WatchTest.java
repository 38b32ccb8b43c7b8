package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.Rest.CLAIMS;
import static io.github.csihealth.testkit.apiserver.Rest.MERGE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Watch requests to the {@link InMemoryApiServer}. */
@Timeout(600)
class WatchTest {
  private static final String ALL_CLAIMS = "/api/v1/persistentvolumeclaims";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  @Test
  void aWatchFromAListedVersionGetsOnlyLaterChanges() {
    createClaim("shop", "old");
    String version = rest.get(ALL_CLAIMS).resourceVersion();
    createClaim("shop", "data");
    rest.patch(CLAIMS + "/data/status", MERGE, "{\"status\": {\"phase\": \"Lost\"}}");
    Rest.Watch watch = rest.watch(ALL_CLAIMS + "?watch=true&resourceVersion=" + version);

    JsonNode added = watch.next();
    JsonNode modified = watch.next();
    server.delete("PersistentVolumeClaim", "shop", "data");
    JsonNode deleted = watch.next();

    assertThat(types(added, modified, deleted)).containsExactly("ADDED", "MODIFIED", "DELETED");
    assertThat(added.at("/object/kind").asText()).isEqualTo("PersistentVolumeClaim");
    assertThat(added.at("/object/status/phase").asText()).isEqualTo("Bound");
    assertThat(modified.at("/object/status/phase").asText()).isEqualTo("Lost");
    assertThat(resourceVersion(deleted)).isGreaterThan(resourceVersion(modified));
  }

  @Test
  void watchWithoutAVersionStartsWithWhatThereIs() {
    createClaim("shop", "b");
    createClaim("shop", "a");

    Rest.Watch watch = rest.watch(ALL_CLAIMS + "?watch=true");

    assertThat(watch.nextEvent()).isEqualTo("ADDED a");
    assertThat(watch.nextEvent()).isEqualTo("ADDED b");
  }

  @Test
  void initialEventsEndWithABookmark() {
    createClaim("shop", "a");

    Rest.Watch watch =
        rest.watch(
            ALL_CLAIMS
                + "?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan"
                + "&allowWatchBookmarks=true");

    assertThat(watch.nextEvent()).isEqualTo("ADDED a");
    JsonNode bookmark = watch.next();
    assertThat(bookmark.path("type").asText()).isEqualTo("BOOKMARK");
    assertThat(bookmark.at("/object/metadata/annotations").toString())
        .isEqualTo("{\"k8s.io/initial-events-end\":\"true\"}");
  }

  @Test
  void watchEndsAtItsTimeoutWithABookmark() {
    createClaim("shop", "a");
    String version = rest.get(ALL_CLAIMS).resourceVersion();

    Rest.Watch watch =
        rest.watch(
            ALL_CLAIMS
                + "?watch=true&allowWatchBookmarks=true&timeoutSeconds=1&resourceVersion="
                + version);

    JsonNode bookmark = watch.next();
    assertThat(bookmark.path("type").asText()).isEqualTo("BOOKMARK");
    assertThat(resourceVersion(bookmark)).isEqualTo(Long.parseLong(version));
    assertThat(watch.isEnded()).isTrue();
  }

  @Test
  void aWatchWhoseTimeoutOverflowsAsNanosecondsGetsEvents() {
    Rest.Watch watch = rest.watch(CLAIMS + "/b?watch=true&timeoutSeconds=999999999999999999");
    createClaim("shop", "b");
    assertThat(watch.next().path("type").asText()).isEqualTo("ADDED");
  }

  @Test
  void onlyTheNamespaceAndNameAskedForAreWatched() {
    Rest.Watch byNamespace = rest.watch(CLAIMS + "?watch=true");
    Rest.Watch byName = rest.watch(CLAIMS + "?watch=true&fieldSelector=metadata.name%3Db");
    Rest.Watch byPath = rest.watch(CLAIMS + "/b?watch=true");
    createClaim("other", "b");
    createClaim("shop", "a");
    createClaim("shop", "b");

    assertThat(byNamespace.nextEvent()).isEqualTo("ADDED a");
    assertThat(describe(byName.next())).isEqualTo("ADDED shop/b");
    assertThat(describe(byPath.next())).isEqualTo("ADDED shop/b");
  }

  @Test
  void objectThatLeavesTheSelectionIsDeletedForTheWatch() {
    Rest.Watch watch = rest.watch(ALL_CLAIMS + "?watch=true&labelSelector=tier%3Dgold");
    createClaim("shop", "a");
    rest.patch(CLAIMS + "/a", MERGE, "{\"metadata\": {\"labels\": {\"tier\": \"gold\"}}}");
    rest.patch(CLAIMS + "/a", MERGE, "{\"metadata\": {\"labels\": {\"tier\": \"tin\"}}}");

    assertThat(watch.nextEvent()).isEqualTo("ADDED a");
    assertThat(watch.nextEvent()).isEqualTo("DELETED a");
  }

  @Test
  void writeThatChangesNothingIsNoEvent() {
    createClaim("shop", "a");
    Rest.Watch watch =
        rest.watch(
            ALL_CLAIMS + "?watch=true&resourceVersion=" + rest.get(ALL_CLAIMS).resourceVersion());
    rest.patch(CLAIMS + "/a/status", MERGE, "{\"status\": {\"phase\": \"Bound\"}}");
    createClaim("shop", "b");

    assertThat(watch.nextEvent()).isEqualTo("ADDED b");
  }

  @Test
  void aClosedWatchCanBeResumed() {
    createClaim("shop", "a");
    Rest.Watch first = rest.watch(ALL_CLAIMS + "?watch=true&allowWatchBookmarks=true");
    JsonNode added = first.next();
    server.closeWatches();
    createClaim("shop", "b");

    Rest.Watch second =
        rest.watch(ALL_CLAIMS + "?watch=true&resourceVersion=" + resourceVersion(added));

    assertThat(first.isEnded()).isTrue();
    assertThat(second.nextEvent()).isEqualTo("ADDED b");
  }

  @Test
  void expiredVersionIsGone() {
    createClaim("shop", "a");
    String version = rest.get(ALL_CLAIMS).resourceVersion();
    Rest.Watch open = rest.watch(ALL_CLAIMS + "?watch=true&resourceVersion=" + version);

    server.expireWatches();
    Rest.Watch late = rest.watch(ALL_CLAIMS + "?watch=true&resourceVersion=" + version);
    JsonNode error = late.next();

    assertThat(open.isEnded()).isTrue();
    assertThat(late.code()).isEqualTo(200);
    assertThat(error.path("type").asText()).isEqualTo("ERROR");
    assertThat(error.at("/object/code").asInt()).isEqualTo(410);
    assertThat(error.at("/object/reason").asText()).isEqualTo("Expired");
    assertThat(late.isEnded()).isTrue();
  }

  @Test
  void listAfterExpiryGivesAVersionToWatchFrom() {
    server.expireWatches();
    String version = rest.get(ALL_CLAIMS).resourceVersion();
    Rest.Watch watch = rest.watch(ALL_CLAIMS + "?watch=true&resourceVersion=" + version);
    createClaim("shop", "a");

    assertThat(watch.nextEvent()).isEqualTo("ADDED a");
  }

  @Test
  void aFutureResourceVersionIsATimeout() {
    Rest.Answer answer = rest.get(ALL_CLAIMS + "?watch=true&resourceVersion=1000000");

    assertThat(answer.code()).isEqualTo(504);
    assertThat(answer.json().path("reason").asText()).isEqualTo("Timeout");
  }

  @Test
  void webSocketUpgradeIsDeclinedWithAnEmptyAnswer() throws Exception {
    try (Socket socket = new Socket("127.0.0.1", port())) {
      String request =
          String.join(
              "\r\n",
              "GET " + ALL_CLAIMS + "?watch=true HTTP/1.1",
              "Host: 127.0.0.1",
              "Connection: Upgrade",
              "Upgrade: websocket",
              "",
              "");
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      var response =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
      List<String> head = response.lines().takeWhile(line -> !line.isEmpty()).toList();

      assertThat(head)
          .startsWith("HTTP/1.1 200 OK")
          .anyMatch("Content-Length: 0"::equalsIgnoreCase);
    }
    assertThat(server.requestCount("watch", "*", "*")).isZero();
  }

  private void createClaim(String namespace, String name) {
    server.boundClaim(namespace, name, "disk.example.com", "v");
  }

  private int port() {
    return URI.create(server.url()).getPort();
  }

  private static List<String> types(JsonNode... events) {
    return List.of(events).stream().map(event -> event.path("type").asText()).toList();
  }

  /** Returns {@code type namespace/name}. */
  private static String describe(JsonNode event) {
    return "%s %s/%s"
        .formatted(
            event.path("type").asText(),
            event.at("/object/metadata/namespace").asText(),
            event.at("/object/metadata/name").asText());
  }

  private static long resourceVersion(JsonNode event) {
    return event.at("/object/metadata/resourceVersion").asLong();
  }
}
