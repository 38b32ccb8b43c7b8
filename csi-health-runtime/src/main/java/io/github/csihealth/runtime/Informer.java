package io.github.csihealth.runtime;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNullElseGet;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import io.github.csihealth.runtime.internal.client.ApiCaller;
import io.github.csihealth.runtime.internal.client.ListWatcher;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lists and watches one Kubernetes resource, and passes the objects to callbacks as JSON. It parses
 * each object once, and caches only its identity and resource version.
 *
 * <p>{@link HealthMonitor} and {@code HealthWatcher} run their own informers. You need this class
 * only to feed a controller yourself; see {@link Dispatcher} for an example.
 *
 * <p>Callbacks run in order on the informer's thread, and may block it. Exceptions that they throw
 * are logged. An object that was recreated under the same name is reported as deleted, then as
 * changed. Listed objects may lack the {@code kind} field.
 *
 * <p>The informer honors 429 responses and {@code Retry-After}. It reopens its watch every 5 to 10
 * minutes. Unless the client detects a dead connection with pings, it also reopens a watch that has
 * received nothing, not even a bookmark, for 70 seconds, because a load balancer may have dropped
 * the connection silently. After three failures in a row, other than throttling, it lists once more
 * when the API server is back, because etcd may have been restored from a backup.
 *
 * <p>Any thread may call {@link #isWatched}, {@link #liveness} and {@link #close}, at any time.
 * Call {@link #list}, {@link #checkWatch} and {@link #start} from one thread at a time, and {@code
 * start} only once and last. The builder is not thread-safe.
 */
public final class Informer implements AutoCloseable {

  /**
   * The identity of a Kubernetes object.
   *
   * @param namespace empty for a cluster-scoped object, such as a PersistentVolume
   */
  public record ObjectId(
      @EmptyIfMissing String namespace, @EmptyIfMissing String name, @EmptyIfMissing String uid) {}

  private final ListWatcher watcher;

  private Informer(Builder builder) {
    Supervisor supervisor =
        requireNonNullElseGet(builder.supervisor, () -> Supervisor.of(Informer.class));
    watcher = builder.settings.build(ApiCaller.supervised(builder.api, supervisor), supervisor);
  }

  /**
   * Returns a builder for an informer.
   *
   * @param collectionPath the API path of the resource, without a query, such as {@code
   *     /api/v1/pods}
   * @throws IllegalArgumentException if {@code collectionPath} is not such a path
   */
  public static Builder builder(KubernetesApi api, String collectionPath) {
    return new Builder(api, collectionPath);
  }

  /**
   * Starts the informer, and blocks until every object of the first list has been passed to the
   * callback. From then on, it watches in the background and retries all errors.
   *
   * @throws ApiException if the first list fails and retrying cannot help
   * @throws CancellationException if the informer is closed before the first list is complete
   */
  public void start() throws ApiException, InterruptedException {
    watcher.start();
  }

  /**
   * Checks that the API server accepts a watch. Call it after {@link #list} to fail fast, because
   * {@link #start} would retry a rejected watch forever.
   *
   * @throws ApiException if the watch is rejected or gets no response
   */
  public void checkWatch() throws ApiException, InterruptedException {
    watcher.checkWatch();
  }

  /**
   * Lists the resource once, and runs the callbacks on the calling thread. Do not call it after
   * {@link #start}. A request is retried only if the API server throttles it: up to nine times,
   * with a delay of up to a minute each.
   *
   * @throws ApiException if the list fails
   */
  public void list() throws ApiException, InterruptedException {
    watcher.list();
  }

  /**
   * Returns whether the informer is currently receiving changes from the cluster.
   *
   * @param grace how long reopening the watch may take before the result becomes false
   */
  public boolean isWatched(Duration grace) {
    return watcher.isWatched(grace);
  }

  /**
   * Returns the result for a liveness probe, which fails if a restart may help. That is the case if
   * a callback or the client has been stalled for two minutes, or if for two minutes every watch
   * has opened and then failed. It tolerates an API server outage of an hour.
   */
  public ProbeResult liveness() {
    return watcher.liveness();
  }

  /** Stops watching. It interrupts a running callback, and does not wait for it. */
  @Override
  public void close() {
    watcher.close();
  }

  /**
   * Configures an {@link Informer}.
   *
   * <table class="striped">
   * <caption>Defaults</caption>
   * <tr><th>Option</th><th>Default</th></tr>
   * <tr><td>{@link #labelSelector labelSelector}</td><td>Objects with any labels</td></tr>
   * <tr><td>{@link #fieldSelector fieldSelector}</td><td>Objects with any field values</td></tr>
   * <tr><td>{@link #onChange onChange} or {@link #onChangeJson onChangeJson}</td><td>No callback</td></tr>
   * <tr><td>{@link #onDelete onDelete}</td><td>No callback</td></tr>
   * </table>
   */
  public static final class Builder {
    private final KubernetesApi api;
    private final ListWatcher.Builder settings;
    private @Nullable Supervisor supervisor;

    private Builder(KubernetesApi api, String path) {
      checkArgument(
          path.matches("/[^?]*[^?/]"),
          "\"%s\" is not a collection path such as /api/v1/pods",
          path);
      this.api = api;
      settings = ListWatcher.builder(path);
    }

    /**
     * Restricts the informer to the objects that match a label selector. An object that stops
     * matching is reported as deleted.
     */
    public Builder labelSelector(String selector) {
      settings.labelSelector(selector);
      return this;
    }

    /**
     * Restricts the informer to the objects that match a field selector, such as {@code
     * spec.nodeName=node-1}.
     */
    public Builder fieldSelector(String selector) {
      settings.fieldSelector(selector);
      return this;
    }

    /**
     * Sets the callback that receives each added or changed object as a Jackson 2 tree, for methods
     * such as {@code Claim.fromTree}. It replaces any callback of {@link #onChangeJson}.
     */
    public Builder onChange(Consumer<JsonNode> callback) {
      settings.onChange(callback);
      return this;
    }

    /**
     * Sets the callback that receives each added or changed object as JSON text, which any mapper
     * or Kubernetes client can read. It replaces any callback of {@link #onChange}.
     *
     * <pre>{@code
     * Informer.builder(api, "/api/v1/persistentvolumeclaims")
     *     .onChangeJson(json -> System.out.println(Claim.parse(json).health().state()));
     * }</pre>
     *
     * <p>Use this for a client on Jackson 3, such as fabric8 8, which cannot read a Jackson 2 tree.
     */
    public Builder onChangeJson(Consumer<String> callback) {
      return onChange(object -> callback.accept(object.toString()));
    }

    /**
     * Sets the callback that receives the identity of each deleted object, including deletions that
     * only a relist reveals.
     */
    public Builder onDelete(Consumer<ObjectId> callback) {
      // ListWatcher has an internal ObjectId, which is converted to the public one.
      settings.onDelete(id -> callback.accept(new ObjectId(id.namespace(), id.name(), id.uid())));
      return this;
    }

    /** Replaces the default supervisor, for tests. */
    Builder supervisor(Supervisor supervisor) {
      this.supervisor = supervisor;
      return this;
    }

    /** Sets the first delay of the backoff and the limit for a silent response, for tests. */
    Builder timing(Duration firstRetry, Duration idleLimit) {
      settings.timing(firstRetry, idleLimit);
      return this;
    }

    /** Returns an informer, which sends no requests until you start it or list with it. */
    public Informer build() {
      return new Informer(this);
    }
  }
}
