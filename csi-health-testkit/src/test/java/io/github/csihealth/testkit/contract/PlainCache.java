package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ControllerBug.DIES_ON_A_BOOKMARK;
import static io.github.csihealth.testkit.contract.ControllerBug.STOPS_AT_AN_EXPIRED_PAGE;
import static io.github.csihealth.testkit.contract.ControllerBug.STOPS_AT_A_FAILED_READ;
import static io.github.csihealth.testkit.contract.ControllerBug.STOPS_AT_A_SHORT_PAGE;
import static io.github.csihealth.testkit.contract.ControllerBug.STOPS_IF_THE_FIRST_READ_FAILS;
import static io.github.csihealth.testkit.contract.ControllerBug.WATCHES_FROM_NOW_AFTER_410;
import static io.github.csihealth.testkit.contract.ControllerBug.WATCHES_ONCE;
import static java.net.HttpURLConnection.HTTP_GONE;
import static java.net.HttpURLConnection.HTTP_OK;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.util.concurrent.Uninterruptibles;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;

/** The objects of one resource for a {@link PlainController}: listed for each poll, or watched. */
final class PlainCache implements AutoCloseable {

  private static final JsonMapper JSON = new JsonMapper();
  private static final int PAGE_SIZE = 50;
  private static final Duration RETRY_PAUSE = Duration.ofMillis(5);

  private final ContractEnvironment env;
  private final String path;
  private final Set<ControllerBug> bugs;
  private final boolean watches;
  private final Duration lag;
  private final Thread watcher = new Thread(this::watch);
  private volatile boolean isStopped;

  /** {@link #list} replaces this with a concurrent map before the watcher changes it. */
  private volatile Map<String, JsonNode> objects = Map.of();

  /** Where the next watch begins. It is empty before the first list, and after a watch error. */
  private String version = "";

  private PlainCache(
      ContractEnvironment env,
      String resource,
      Set<ControllerBug> bugs,
      boolean watches,
      Duration lag) {
    this.env = env;
    this.path = "/api/v1/" + resource;
    this.bugs = bugs;
    this.watches = watches;
    this.lag = lag;
    watcher.setDaemon(true);
  }

  static PlainCache listing(ContractEnvironment env, String resource, Set<ControllerBug> bugs) {
    return new PlainCache(env, resource, bugs, /* watches= */ false, Duration.ZERO);
  }

  /** The lag delays each event that arrives while the watch is idle. */
  static PlainCache watching(
      ContractEnvironment env, String resource, Set<ControllerBug> bugs, Duration lag) {
    return new PlainCache(env, resource, bugs, /* watches= */ true, lag);
  }

  /** Lists on each call, unless the cache has stopped or its watch has taken over. */
  List<JsonNode> objects() throws Exception {
    boolean hasStartedToWatch = watcher.getState() != Thread.State.NEW;
    if (!isStopped && !hasStartedToWatch) {
      list();
      if (watches) {
        watcher.start();
      }
    }
    return List.copyOf(objects.values());
  }

  private void list() throws Exception {
    var listed = new ConcurrentSkipListMap<String, JsonNode>();
    String token = "";
    JsonNode page;
    do {
      var response = ApiRequests.get(env, path + "?limit=" + PAGE_SIZE + "&continue=" + token);
      if (response.statusCode() != HTTP_OK) {
        stopIfItHas(
            response.statusCode() == HTTP_GONE ? STOPS_AT_AN_EXPIRED_PAGE : STOPS_AT_A_FAILED_READ);
        // A watch error also empties the version, but no cache with the bug below watches.
        boolean isFirstRead = version.isEmpty();
        if (isFirstRead) {
          stopIfItHas(STOPS_IF_THE_FIRST_READ_FAILS);
        }
        throw new IOException(response.body());
      }
      page = JSON.readTree(response.body());
      page.get("items").forEach(item -> listed.put(keyOf(item), item));
      if (bugs.contains(STOPS_AT_A_SHORT_PAGE) && page.get("items").size() < PAGE_SIZE) {
        break;
      }
      token = page.at("/metadata/continue").asText();
    } while (!token.isEmpty());
    objects = listed;
    version = page.at("/metadata/resourceVersion").asText();
  }

  private void watch() {
    while (!isStopped) {
      try {
        boolean mustListAgain = version.isEmpty();
        if (mustListAgain) {
          var before = objects;
          list();
          if (bugs.contains(WATCHES_FROM_NOW_AFTER_410)) {
            objects = before; // It takes only the list's version, and misses the changes.
          }
        }
        watchOnce();
      } catch (Exception e) {
        Uninterruptibles.sleepUninterruptibly(RETRY_PAUSE);
      }
      stopIfItHas(WATCHES_ONCE);
    }
  }

  private void stopIfItHas(ControllerBug bug) {
    if (bugs.contains(bug)) {
      isStopped = true;
    }
  }

  private void watchOnce() throws IOException, InterruptedException {
    var url =
        URI.create(
                env.apiServerUrl()
                    + path
                    + "?watch=true&allowWatchBookmarks=true&timeoutSeconds=60&resourceVersion="
                    + version)
            .toURL();
    var connection = (HttpURLConnection) url.openConnection();
    try (var lines =
        new BufferedReader(
            new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8))) {
      for (String line = nextLineWithLag(lines);
          line != null && !isStopped;
          line = nextLineWithLag(lines)) {
        JsonNode event = JSON.readTree(line);
        JsonNode object = event.get("object");
        version = object.at("/metadata/resourceVersion").asText(); // Empty after an error.
        switch (event.get("type").asText()) {
          case "ADDED", "MODIFIED" -> objects.put(keyOf(object), object);
          case "DELETED" -> objects.remove(keyOf(object));
          case "BOOKMARK" -> stopIfItHas(DIES_ON_A_BOOKMARK);
          default -> {} // An ERROR has emptied the version above.
        }
      }
    }
  }

  private String nextLineWithLag(BufferedReader lines) throws IOException, InterruptedException {
    boolean isIdle = !lines.ready();
    String line = lines.readLine();
    if (isIdle) {
      Thread.sleep(lag.toMillis());
    }
    return line;
  }

  private static String keyOf(JsonNode object) {
    return object.at("/metadata/namespace").asText() + "/" + object.at("/metadata/name").asText();
  }

  @Override
  public void close() {
    isStopped = true;
  }
}
