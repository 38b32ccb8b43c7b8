package io.github.csihealth.testkit.internal.apiserver.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.DeleteOptions;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.http.Reply.Answer;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import io.github.csihealth.testkit.internal.apiserver.store.Writes;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Serves delete, deletecollection and eviction, and remembers what they have deleted. */
final class DeleteRequests {
  private final ObjectStore store;
  private final Writes writes;
  private final ListPager lists;
  private final Queue<ObjectKey> deleted = new ConcurrentLinkedQueue<>();

  DeleteRequests(ObjectStore store, Writes writes, ListPager lists) {
    this.store = store;
    this.writes = writes;
    this.lists = lists;
  }

  /** A key without a name follows the objects of each collection. */
  List<ObjectKey> deleted() {
    return store.exclusively(() -> List.copyOf(deleted));
  }

  void forgetDeleted() {
    deleted.clear();
  }

  ObjectNode deleteOne(ObjectKey key, Query query, String body) {
    return delete(key, options(query, body));
  }

  /** Deletes what a list with the same query has, and returns that list. */
  ObjectNode deleteAll(ObjectKey scope, Query query, String body) {
    DeleteOptions options = options(query, body);
    return store.exclusively(
        () -> {
          ObjectNode list = lists.list(scope, query);
          for (JsonNode item : list.path("items")) {
            String namespace = Json.metadata(item, "namespace");
            delete(new ObjectKey(scope.type(), namespace, Json.metadata(item, "name")), options);
          }
          if (!options.isDryRun() && !list.path("items").isEmpty()) {
            deleted.add(scope);
          }
          return list;
        });
  }

  /** If a DELETE has a body, kube-apiserver ignores the options in its query. */
  private static DeleteOptions options(Query query, String body) {
    return body.isEmpty() ? optionsIn(query) : DeleteOptions.of(Json.parse(body));
  }

  private static DeleteOptions optionsIn(Query query) {
    ObjectNode options = Json.object();
    if (query.has("dryRun")) {
      options.putArray("dryRun").add(query.text("dryRun"));
    }
    ObjectNode preconditions = options.putObject("preconditions");
    for (String field : List.of("uid", "resourceVersion")) {
      if (!query.text(field).isEmpty()) {
        preconditions.put(field, query.text(field));
      }
    }
    return DeleteOptions.of(options);
  }

  /** Deletes a pod; disruption budgets do not protect it. */
  Answer evict(ObjectKey pod, Query query, JsonNode eviction) {
    if (!Json.metadata(eviction, "name").equals(pod.name())) {
      throw ApiException.badRequest("name in URL does not match name in Eviction object");
    }
    DeleteOptions options = DeleteOptions.of(eviction.path("deleteOptions"));
    delete(pod, optionsIn(query).isDryRun() ? options.asDryRun() : options);
    ObjectNode success = Json.object().put("kind", "Status").put("apiVersion", "v1");
    success.putObject("metadata");
    return new Answer(201, success.put("status", "Success").put("code", 201));
  }

  @CanIgnoreReturnValue
  private ObjectNode delete(ObjectKey key, DeleteOptions options) {
    ObjectNode last = writes.delete(key, options);
    if (!options.isDryRun()) {
      deleted.add(key);
    }
    return last;
  }
}
