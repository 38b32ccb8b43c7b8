package io.github.csihealth.examples.monitor.kubernetes;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Strings;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.storage.CSINode;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Listable;
import io.github.csihealth.examples.monitor.telemetry.Errors;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.examples.monitor.telemetry.ExitException.Code;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;

/** The claims, pods and CSINodes of a cluster, as far as they may be read. */
public final class ClusterObjects implements AutoCloseable {

  private static final long PAGE = 500;
  private static final JsonMapper JSON = new JsonMapper();

  private final KubernetesClient client;
  private final String namespace;
  private final boolean isWatching;
  private final Map<String, Collection<JsonNode>> byKind = new LinkedHashMap<>();
  private final List<Informer> informers = new ArrayList<>();
  private final List<String> refusals = new ArrayList<>();

  /**
   * Reads the objects.
   *
   * @param namespace empty for all of them, and the CSINodes
   * @param isWatching whether to follow their changes
   */
  public ClusterObjects(KubernetesClient client, String namespace, boolean isWatching)
      throws ExitException, InterruptedException {
    this.client = client;
    this.namespace = namespace;
    this.isWatching = isWatching;
    add(PersistentVolumeClaim.class);
    add(Pod.class);
    if (namespace.isEmpty()) {
      add(CSINode.class);
    }
    if (byKind.isEmpty()) {
      throw new ExitException(
          Code.NO_PERMISSION,
          "nothing may be read at %s: %s"
              .formatted(client.getMasterUrl(), String.join("; ", refusals)));
    }
  }

  private <T extends HasMetadata> void add(Class<T> type)
      throws ExitException, InterruptedException {
    var all = client.resources(type);
    var some = namespace.isEmpty() ? all.inAnyNamespace() : all.inNamespace(namespace);
    try {
      byKind.put(
          HasMetadata.getKind(type),
          isWatching ? watch(type) : list(some).stream().map(this::toJson).toList());
    } catch (KubernetesClientException | IOException | ExecutionException e) {
      ExitException failure = Cluster.failure(client, e);
      if (failure.code != Code.NO_PERMISSION) {
        throw failure;
      }
      refusals.add(
          "no right to %s %s (%s)"
              .formatted(
                  isWatching ? "list and watch" : "list",
                  HasMetadata.getFullResourceName(type),
                  Errors.describe(e)));
    }
  }

  /** A live view of the objects. */
  private Collection<JsonNode> watch(Class<? extends HasMetadata> type)
      throws IOException, ExecutionException, InterruptedException {
    String version = HasMetadata.getApiVersion(type);
    String path =
        (version.contains("/") ? "/apis/" : "/api/")
            + version
            + (namespace.isEmpty() ? "" : "/namespaces/" + namespace)
            + "/"
            + HasMetadata.getPlural(type);
    // Fails at once where the informer would retry.
    new ApiClient(client)
        .stream(path + "?watch=true&timeoutSeconds=1", Informer.WATCH_LIMIT).close();
    String kind = HasMetadata.getKind(type); // The items of a list lack it.
    var byUid = new ConcurrentHashMap<String, JsonNode>();
    var informer =
        new Informer(
            client,
            path,
            "",
            Informer.WATCH_LIMIT,
            json ->
                byUid.put(json.at("/metadata/uid").asText(), ((ObjectNode) json).put("kind", kind)),
            id -> byUid.remove(id.uid()));
    informers.add(informer);
    informer.start();
    return byUid.values();
  }

  @Override
  public void close() {
    informers.forEach(Informer::close);
  }

  /** All of them, page by page. */
  static <T extends HasMetadata> List<T> list(Listable<? extends KubernetesResourceList<T>> all) {
    var items = new ArrayList<T>();
    var options = new ListOptionsBuilder().withLimit(PAGE).build();
    do {
      var page = all.list(options);
      items.addAll(page.getItems());
      options.setContinue(page.getMetadata().getContinue());
    } while (!Strings.isNullOrEmpty(options.getContinue()));
    return items;
  }

  /** The rights that are missing, and what the API server says about them. */
  public List<String> refusals() {
    return refusals;
  }

  /** The objects as they are now, by their kind. */
  public Map<String, List<JsonNode>> now() {
    var objects = new LinkedHashMap<String, List<JsonNode>>();
    byKind.forEach((kind, all) -> objects.put(kind, List.copyOf(all)));
    return objects;
  }

  private JsonNode toJson(HasMetadata object) {
    try {
      return JSON.readTree(client.getKubernetesSerialization().asJson(object));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }
}
