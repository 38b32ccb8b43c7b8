package io.github.csihealth.runtime;

import static io.github.csihealth.testkit.support.Eventually.NEVER;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.runtime.internal.client.ApiPaths;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.support.Relay;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/** Builds informers of an API server in memory, and records what they deliver. */
final class InformerFixture implements AutoCloseable {
  static final Predicate<ApiRequest> LIST_VOLUMES =
      ApiRequest.matching("list", "persistentvolumes", "");
  static final Duration FIRST_RETRY = Duration.ofMillis(10);

  /** How long a watch may be silent, for a test that waits until the informer gives it up. */
  static final Duration SHORT_IDLE_LIMIT = Duration.ofMillis(500);

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final RecordingLogger log = new RecordingLogger();
  private final List<String> events = new CopyOnWriteArrayList<>();

  InMemoryApiServer server() {
    return server;
  }

  RecordingLogger log() {
    return log;
  }

  /** A live list of "changed NAMESPACE/NAME UID" and "deleted NAMESPACE/NAME UID". */
  List<String> events() {
    return events;
  }

  Informer.Builder builder(String path) {
    return builder(Clients.plain(server.url()), path);
  }

  /** The informer retries soon, and its idle limit is longer than a test waits. */
  Informer.Builder builder(KubernetesApi api, String path) {
    return Informer.builder(api, path)
        .supervisor(new Supervisor(log, NEVER))
        .timing(FIRST_RETRY, Duration.ofMinutes(5))
        .onChange(this::recordChange)
        .onDelete(
            id -> events.add("deleted %s/%s %s".formatted(id.namespace(), id.name(), id.uid())));
  }

  /** An informer of PVCs that soon gives up each request that the relay swallows. */
  Informer.Builder impatientInformerBehind(Relay relay) {
    KubernetesApi api = Clients.plain(relay.url(), /* streamTimeout= */ Duration.ofSeconds(2));
    return builder(api, ApiPaths.CLAIMS).timing(FIRST_RETRY, SHORT_IDLE_LIMIT);
  }

  private void recordChange(JsonNode object) {
    JsonNode metadata = object.path("metadata");
    events.add(
        "changed %s/%s %s"
            .formatted(
                metadata.path("namespace").asText(),
                metadata.path("name").asText(),
                metadata.path("uid").asText()));
  }

  /** Creates a PVC with the label tier=a, and returns its UID. */
  String createClaim(String name) {
    return createClaimInTier(name, "a");
  }

  String createClaimInTier(String name, String tier) {
    String json =
        """
        {"kind": "PersistentVolumeClaim",
         "metadata": {"namespace": "shop", "name": "%s", "labels": {"tier": "%s"}}}
        """
            .formatted(name, tier);
    return Claim.parse(server.create(json)).uid();
  }

  @Override
  public void close() {
    server.close();
  }
}
