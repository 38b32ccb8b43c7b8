package io.github.csihealth.testkit.internal.apiserver.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.http.Reply.Answer;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import io.github.csihealth.testkit.internal.apiserver.store.Writes;

/** Serves the requests that delete objects: delete, deletecollection and eviction. */
final class DeleteRequests {
  private final ObjectStore store;
  private final Writes writes;
  private final ListPager lists;

  DeleteRequests(ObjectStore store, Writes writes, ListPager lists) {
    this.store = store;
    this.writes = writes;
    this.lists = lists;
  }

  ObjectNode deleteOne(ObjectKey key, String body, boolean isDryRun) {
    return isDryRun ? store.require(key) : writes.delete(key, preconditions(body));
  }

  /** Deletes what a list with the same query has, and returns that list. */
  ObjectNode deleteAll(ObjectKey scope, Query query) {
    return store.exclusively(
        () -> {
          ObjectNode list = lists.list(scope, query);
          for (JsonNode item : list.path("items")) {
            String namespace = Json.metadata(item, "namespace");
            writes.delete(
                new ObjectKey(scope.type(), namespace, Json.metadata(item, "name")), Json.object());
          }
          return list;
        });
  }

  private static JsonNode preconditions(String deleteOptions) {
    return deleteOptions.isEmpty()
        ? Json.object()
        : Json.parse(deleteOptions).path("preconditions");
  }

  /** Deletes a pod; disruption budgets do not protect it. */
  Answer evict(ObjectKey pod, JsonNode eviction, boolean isDryRun) {
    if (!Json.metadata(eviction, "name").equals(pod.name())) {
      throw ApiException.badRequest("name in URL does not match name in Eviction object");
    }
    if (isDryRun || !eviction.at("/deleteOptions/dryRun").isEmpty()) {
      store.require(pod);
    } else {
      writes.delete(pod, eviction.path("deleteOptions").path("preconditions"));
    }
    ObjectNode success = Json.object().put("kind", "Status").put("apiVersion", "v1");
    success.putObject("metadata");
    return new Answer(201, success.put("status", "Success").put("code", 201));
  }
}
