package io.github.csihealth.examples.monitor.kubernetes;

import static io.github.csihealth.examples.monitor.kubernetes.ApiClient.JSON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.base.Stopwatch;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.github.csihealth.examples.monitor.telemetry.Errors;
import io.github.csihealth.examples.monitor.telemetry.Reminder;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists and watches one resource. It parses each object once, and keeps only its identity and
 * version.
 *
 * <p>Callbacks run in order on the informer's thread, and may block it. An object that was
 * recreated under the same name is reported as deleted, then as changed. Listed objects may lack
 * {@code kind}.
 */
public final class Informer implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Informer.class);
  private static final int PAGE_SIZE = 500;
  private static final int BATCH_MILLIS = 100;
  private static final int MAX_BACKOFF_DOUBLINGS = 5;

  /** A load balancer may drop a connection silently, so no watch is trusted for long. */
  static final Duration WATCH_LIMIT = Duration.ofMinutes(1);

  /** The identity of an object. A PV has an empty namespace. */
  public record ObjectId(String namespace, String name, String uid) {}

  private record Key(String namespace, String name) {}

  private record Revision(String uid, String resourceVersion) {}

  private final ApiClient api;
  private final String resource;
  private final String path;
  private final Duration watchLimit;
  private final long retryNanos;
  private final Consumer<JsonNode> changed;
  private final Consumer<ObjectId> deleted;
  private final Thread thread;
  private final Map<Key, Revision> known = new HashMap<>();
  private final CompletableFuture<Boolean> listed = new CompletableFuture<>();
  private final Reminder reminder = new Reminder(Duration.ofMinutes(10));

  /** Where the next watch resumes; empty if a list is needed. */
  private String resourceVersion = "";

  /** By {@link System#nanoTime}; null while a watch is open. */
  private volatile @Nullable Long unwatchedSince = System.nanoTime();

  private volatile boolean isClosed;

  /** An informer of all PVs. */
  public static Informer ofVolumes(
      KubernetesClient client, Consumer<JsonNode> changed, Consumer<ObjectId> deleted) {
    return new Informer(client, "/api/v1/persistentvolumes", "", WATCH_LIMIT, changed, deleted);
  }

  /**
   * An informer of the PVCs in all namespaces.
   *
   * @param selector a label selector; empty for all. A PVC that stops matching is reported as
   *     deleted
   */
  public static Informer ofClaims(
      KubernetesClient client,
      String selector,
      Consumer<JsonNode> changed,
      Consumer<ObjectId> deleted) {
    return of(client, "/api/v1/persistentvolumeclaims", selector, changed, deleted);
  }

  /** An informer of the pods on one node. */
  public static Informer ofPods(
      KubernetesClient client,
      String node,
      Consumer<JsonNode> changed,
      Consumer<ObjectId> deleted) {
    return new Informer(
        client,
        "/api/v1/pods",
        parameter("fieldSelector", "spec.nodeName=" + node),
        WATCH_LIMIT,
        changed,
        deleted);
  }

  /**
   * An informer of any collection, such as {@code /api/v1/events}, with an optional label selector.
   */
  public static Informer of(
      KubernetesClient client,
      String collectionPath,
      String selector,
      Consumer<JsonNode> changed,
      Consumer<ObjectId> deleted) {
    return new Informer(
        client,
        collectionPath,
        parameter("labelSelector", selector),
        WATCH_LIMIT,
        changed,
        deleted);
  }

  Informer(
      KubernetesClient client,
      String collectionPath,
      String selectorParameter,
      Duration watchLimit,
      Consumer<JsonNode> changed,
      Consumer<ObjectId> deleted) {
    this.resource = collectionPath.substring(collectionPath.lastIndexOf('/') + 1);
    this.watchLimit = watchLimit;
    this.changed = changed;
    this.deleted = deleted;
    api = new ApiClient(client);
    path = collectionPath + "?" + selectorParameter;
    retryNanos = MILLISECONDS.toNanos(client.getConfiguration().getWatchReconnectInterval());
    thread = new Thread(this::run, "informer-" + resource);
    thread.setDaemon(true);
  }

  /**
   * Returns when every object was passed to the callback. From then on, all errors are retried.
   *
   * @throws ExecutionException if the list fails and retrying cannot help; see {@link
   *     Cluster#failure}
   */
  public void start() throws ExecutionException, InterruptedException {
    thread.start();
    listed.get();
  }

  private void run() {
    int failures = 0;
    while (!isClosed) {
      long start = System.nanoTime();
      try {
        if (resourceVersion.isEmpty()) {
          list();
        }
        watch();
        failures = 0;
      } catch (Exception | Error e) {
        if (isClosed || !recover(e)) {
          listed.completeExceptionally(e);
          return;
        }
        boolean hasLasted = System.nanoTime() - start > watchLimit.toNanos();
        failures = hasLasted ? 0 : Math.min(failures + 1, MAX_BACKOFF_DOUBLINGS);
        start = System.nanoTime();
      }
      long backoff =
          (long) ((retryNanos << failures) * ThreadLocalRandom.current().nextDouble(0.5, 1));
      try {
        NANOSECONDS.sleep(start + backoff - System.nanoTime());
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  /** Prepares the next attempt. Returns false if there is none. */
  private boolean recover(Throwable error) {
    int code = error instanceof KubernetesClientException rejection ? rejection.getCode() : 0;
    // The version is too old or too new, or resuming would hit the same malformed event.
    if (code == 410 || code == 504 || error instanceof JsonProcessingException) {
      resourceVersion = "";
    }
    if (code == 410) {
      return true;
    }
    boolean isRetried = listed.isDone() || Cluster.mayPass(error);
    String problem = resource + " cannot be watched: " + Errors.describe(error);
    if (isRetried && reminder.isDue(problem)) {
      LOG.warn("{}", problem);
    }
    return isRetried;
  }

  /** Fails if a watch is rejected, which {@link #start} would retry forever. */
  public void checkWatch() throws IOException, InterruptedException {
    get(parameter("resourceVersion", resourceVersion) + "watch=true&timeoutSeconds=1").close();
  }

  /**
   * Lists once, on the caller's thread and without retries. Do not call it after {@link #start}.
   */
  public void list() throws IOException, InterruptedException {
    Set<Key> missing = new HashSet<>(known.keySet());
    JsonNode metadata = MissingNode.getInstance();
    do {
      try (InputStream body =
              get(
                  parameter("continue", metadata.path("continue").asText())
                      + "limit="
                      + PAGE_SIZE);
          JsonParser page = JSON.createParser(body)) {
        metadata = readPage(page, missing);
      }
    } while (!metadata.path("continue").asText().isEmpty());
    missing.forEach(this::remove);
    resourceVersion = metadata.path("resourceVersion").asText();
    if (!listed.isDone()) {
      unwatchedSince = System.nanoTime();
      listed.complete(true);
    }
  }

  /** Passes on the items one by one, and returns the metadata of the page. */
  private JsonNode readPage(JsonParser page, Set<Key> missing) throws IOException {
    var fields = JSON.createObjectNode();
    page.nextToken();
    for (String field = page.nextFieldName(); field != null; field = page.nextFieldName()) {
      if (page.nextToken() == JsonToken.START_ARRAY && field.equals("items")) {
        while (page.nextToken() != JsonToken.END_ARRAY) {
          missing.remove(put(JSON.readTree(page)));
        }
        fields.putNull(field);
      } else {
        fields.set(field, JSON.readTree(page));
      }
    }
    if (page.nextToken() != null || !fields.path("items").isNull() || versionOf(fields).isEmpty()) {
      throw new IOException("the response is not a list");
    }
    return fields.path("metadata");
  }

  private void watch() throws IOException, InterruptedException {
    String query =
        "watch=true&allowWatchBookmarks=true&timeoutSeconds=" + Math.max(1, watchLimit.toSeconds());
    try (InputStream body = get(parameter("resourceVersion", resourceVersion) + query)) {
      unwatchedSince = null;
      try (JsonParser events = JSON.createParser(body)) {
        applyAll(events);
      } finally {
        unwatchedSince = System.nanoTime();
      }
    }
  }

  /**
   * Pauses when it has caught up, so that a burst is read in batches: that takes far less CPU than
   * waking for each event. A single event is not delayed.
   */
  private void applyAll(JsonParser events) throws IOException, InterruptedException {
    var reading = Stopwatch.createStarted();
    while (!isClosed && events.nextToken() != null) {
      boolean hasWaited = reading.elapsed(MILLISECONDS) > 0;
      apply(JSON.readTree(events));
      if (hasWaited) {
        Thread.sleep(BATCH_MILLIS);
      }
      reading.reset().start();
    }
  }

  private void apply(JsonNode event) throws IOException {
    JsonNode object = event.path("object");
    switch (event.path("type").asText()) {
      case "ADDED", "MODIFIED" -> put(object);
      case "DELETED" -> remove(keyOf(object));
      case "BOOKMARK" -> {}
      case "ERROR" -> throw ApiClient.rejection(object.path("code").asInt(), object.toString());
      default -> {
        resourceVersion = "";
        throw new IOException("the response is not a watch event");
      }
    }
    resourceVersion = versionOf(object);
  }

  private Key put(JsonNode object) {
    Key key = keyOf(object);
    var now = new Revision(object.path("metadata").path("uid").asText(), versionOf(object));
    Revision before = known.get(key);
    if (before != null && !before.uid.equals(now.uid)) {
      remove(key);
    }
    if (!now.equals(before)) {
      known.put(key, now);
      deliver(changed, object);
    }
    return key;
  }

  private void remove(Key key) {
    Revision last = known.remove(key);
    if (last != null) {
      deliver(deleted, new ObjectId(key.namespace, key.name, last.uid));
    }
  }

  private <T> void deliver(Consumer<T> callback, T value) {
    try {
      if (!isClosed) {
        callback.accept(value);
      }
    } catch (RuntimeException e) {
      LOG.error("a change of {} could not be processed", resource, e);
    }
  }

  private static Key keyOf(JsonNode object) {
    JsonNode metadata = object.path("metadata");
    return new Key(metadata.path("namespace").asText(), metadata.path("name").asText());
  }

  private static String versionOf(JsonNode object) {
    return object.path("metadata").path("resourceVersion").asText();
  }

  private InputStream get(String query) throws IOException, InterruptedException {
    return api.stream(path + query, watchLimit.plus(watchLimit.dividedBy(4)));
  }

  private static String parameter(String name, String value) {
    return value.isEmpty() ? "" : name + "=" + URLEncoder.encode(value, UTF_8) + "&";
  }

  /**
   * Whether changes in the cluster are seen.
   *
   * @param grace how long it may take to reopen the watch, which happens every minute
   */
  public boolean isWatched(Duration grace) {
    Long since = unwatchedSince;
    return since == null || System.nanoTime() - since < grace.toNanos();
  }

  /** Stops watching. It interrupts a running callback, and does not wait for it. */
  @Override
  public void close() {
    isClosed = true;
    thread.interrupt();
    listed.cancel(false);
  }
}
