package io.github.csihealth.testkit.internal.apiserver.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.BuiltInTypes;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Serves list requests, in pages if the client sets a limit. All pages of a list come from the
 * snapshot that was taken for its first page. Thread-safe.
 */
final class ListPager {
  /** How many continue tokens are kept. An evicted token gets 410 Gone. */
  private static final int MAX_TOKENS = 100;

  private final ObjectStore store;
  private final PodsByNode podsByNode;

  /** The objects that a list has yet to return, by the continue token of its next page. */
  private final Cache<String, ObjectStore.Snapshot> remainingByToken =
      CacheBuilder.newBuilder().maximumSize(MAX_TOKENS).build();

  private volatile boolean hasShortPages;

  ListPager(ObjectStore store) {
    this.store = store;
    podsByNode = new PodsByNode(store);
  }

  /** If enabled, a list with a limit returns an empty page, and then one object per page. */
  void setShortPages(boolean enabled) {
    hasShortPages = enabled;
  }

  /**
   * Returns one page of the objects that match a query.
   *
   * @param scope the resource and the namespace; an empty namespace selects all namespaces
   */
  ObjectNode list(ObjectKey scope, Query query) {
    var _ = query.timeout(); // A list has no timeout, but must reject a malformed value.
    ObjectStore.Snapshot found =
        isFirstPage(query) ? find(scope, query) : remainingFor(query.text("continue"));
    List<ObjectNode> objects = found.objects();
    int size = pageSize(query, objects.size());

    ObjectNode list =
        Json.object()
            .put("kind", scope.type().kind() + "List")
            .put("apiVersion", scope.type().apiVersion());
    ObjectNode metadata = list.putObject("metadata");
    metadata.put("resourceVersion", Long.toString(found.revision()));
    if (size < objects.size()) {
      String nextToken = UUID.randomUUID().toString();
      List<ObjectNode> remaining = objects.subList(size, objects.size());
      remainingByToken.put(nextToken, new ObjectStore.Snapshot(remaining, found.revision()));
      metadata.put("continue", nextToken).put("remainingItemCount", remaining.size());
    }
    ArrayNode items = list.putArray("items");
    for (ObjectNode object : objects.subList(0, size)) {
      // The items of a list omit their kind and apiVersion.
      ObjectNode item = Json.object();
      item.setAll(object);
      items.add(item.without(List.of("kind", "apiVersion")));
    }
    return list;
  }

  private static boolean isFirstPage(Query query) {
    return query.text("continue").isEmpty();
  }

  private ObjectStore.Snapshot remainingFor(String token) {
    ObjectStore.Snapshot remaining = remainingByToken.getIfPresent(token);
    if (remaining == null) {
      throw ApiException.expired("the continue parameter is too old; list again without it");
    }
    return remaining;
  }

  private int pageSize(Query query, int available) {
    long limit = query.number("limit");
    if (limit == 0) { // The client has set no limit.
      return available;
    }
    if (hasShortPages) {
      return isFirstPage(query) ? 0 : Math.min(1, available);
    }
    return (int) Math.min(limit, available);
  }

  private ObjectStore.Snapshot find(ObjectKey scope, Query query) {
    ObjectStore.Snapshot candidates = candidates(scope, query);
    List<ObjectNode> selected =
        candidates.objects().stream().filter(Selector.of(scope, query)).toList();
    return new ObjectStore.Snapshot(selected, candidates.revision());
  }

  /** Returns the objects that may match a query. */
  private ObjectStore.Snapshot candidates(ObjectKey scope, Query query) {
    Optional<String> node = Selector.requiredValue(query, "spec.nodeName");
    if (scope.isOf(BuiltInTypes.POD) && node.isPresent()) {
      return podsByNode.list(node.get());
    }
    return store.list(scope.type());
  }
}
