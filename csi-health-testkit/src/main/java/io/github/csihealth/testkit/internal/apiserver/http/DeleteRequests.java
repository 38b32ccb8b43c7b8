package io.github.csihealth.testkit.internal.apiserver.http;

import static java.net.HttpURLConnection.HTTP_CREATED;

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

/** Serves delete, deletecollection and eviction, and records what they delete. Thread-safe. */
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

  /**
   * Returns the deleted objects, oldest first. A deletecollection contributes each of its objects,
   * and then the collection itself as a key with an empty name.
   */
  List<ObjectKey> deleted() {
    return store.exclusively(() -> List.copyOf(deleted));
  }

  void clearDeleted() {
    deleted.clear();
  }

  ObjectNode deleteOne(ObjectKey key, Query query, String body) {
    return delete(key, options(query, body));
  }

  /** Deletes the objects that a list request with the same query returns, and returns that list. */
  ObjectNode deleteAll(ObjectKey scope, Query query, String body) {
    DeleteOptions options = options(query, body);
    return store.exclusively(() -> {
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

  /**
   * Reads the options from the body, or from the query if there is no body, as kube-apiserver does.
   */
  private static DeleteOptions options(Query query, String body) {
    return body.isEmpty() ? optionsIn(query) : DeleteOptions.of(Json.parse(body));
  }

  private static DeleteOptions optionsIn(Query query) {
    ObjectNode options = Json.object();
    if (query.has("dryRun")) {
      options.putArray("dryRun").add(query.text("dryRun"));
    }
    for (String field : List.of("propagationPolicy", "orphanDependents")) {
      options.put(field, query.text(field));
    }
    ObjectNode preconditions = options.putObject("preconditions");
    for (String field : List.of("uid", "resourceVersion")) {
      if (!query.text(field).isEmpty()) {
        preconditions.put(field, query.text(field));
      }
    }
    return DeleteOptions.of(options);
  }

  /** Serves an eviction by deleting the pod. It ignores PodDisruptionBudgets. */
  Answer evict(ObjectKey pod, Query query, JsonNode eviction) {
    if (!Json.metadata(eviction, "name").equals(pod.name())) {
      throw ApiException.badRequest("name in URL does not match name in Eviction object");
    }
    DeleteOptions options = DeleteOptions.of(eviction.path("deleteOptions"));
    delete(pod, optionsIn(query).isDryRun() ? options.asDryRun() : options);
    ObjectNode success = Json.object().put("kind", "Status").put("apiVersion", "v1");
    success.putObject("metadata");
    return new Answer(HTTP_CREATED, success.put("status", "Success").put("code", HTTP_CREATED));
  }

  @CanIgnoreReturnValue
  private ObjectNode delete(ObjectKey key, DeleteOptions options) {
    ObjectNode lastState = writes.delete(key, options);
    if (!options.isDryRun()) {
      deleted.add(key);
    }
    return lastState;
  }
}
