package io.github.csihealth.testkit.internal.apiserver.http;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.util.List;
import java.util.UUID;

/** Lists objects, in pages if the client wants them. All pages show the state of the first. */
final class ListPager {
  private final ObjectStore store;
  // What is left of a list, by the token for the next page.
  private final Cache<String, ObjectStore.Snapshot> rests =
      CacheBuilder.newBuilder().maximumSize(100).build();

  volatile boolean hasShortPages;

  ListPager(ObjectStore store) {
    this.store = store;
  }

  /**
   * Lists the objects that match a query.
   *
   * @param scope where to look; an empty namespace stands for all
   */
  ObjectNode list(ObjectKey scope, Query query) {
    var unused = query.timeout(); // It rejects a malformed value.
    String token = query.text("continue");
    ObjectStore.Snapshot found = token.isEmpty() ? find(scope, query) : rests.getIfPresent(token);
    if (found == null) {
      throw ApiException.expired("the continue parameter is too old; list again without it");
    }
    List<ObjectNode> objects = found.objects();
    long limit = query.number("limit");
    long pageSize = hasShortPages ? (token.isEmpty() ? 0 : 1) : limit;
    int size = limit == 0 ? objects.size() : (int) Math.min(pageSize, objects.size());

    ObjectNode list =
        Json.object()
            .put("kind", scope.type().kind() + "List")
            .put("apiVersion", scope.type().apiVersion());
    ObjectNode metadata = list.putObject("metadata");
    metadata.put("resourceVersion", Long.toString(found.revision()));
    if (size < objects.size()) {
      String next = UUID.randomUUID().toString();
      List<ObjectNode> rest = objects.subList(size, objects.size());
      rests.put(next, new ObjectStore.Snapshot(rest, found.revision()));
      metadata.put("continue", next).put("remainingItemCount", rest.size());
    }
    ArrayNode items = list.putArray("items");
    for (ObjectNode object : objects.subList(0, size)) {
      // Only the list names the kind.
      ObjectNode item = Json.object();
      item.setAll(object);
      items.add(item.without(List.of("kind", "apiVersion")));
    }
    return list;
  }

  private ObjectStore.Snapshot find(ObjectKey scope, Query query) {
    ObjectStore.Snapshot all = store.list(scope.type());
    List<ObjectNode> selected = all.objects().stream().filter(Selector.of(scope, query)).toList();
    return new ObjectStore.Snapshot(selected, all.revision());
  }
}
