package io.github.csihealth.testkit.internal.writer;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.DeleteOptions;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.base.WriteTarget;
import io.github.csihealth.testkit.internal.apiserver.http.Reply;
import io.github.csihealth.testkit.internal.apiserver.http.Request;
import io.github.csihealth.testkit.internal.apiserver.http.RequestRouter;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import io.github.csihealth.testkit.internal.apiserver.store.ResourceTypes;
import io.github.csihealth.testkit.internal.apiserver.store.Writes;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerInputs;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The fake API server with one object. It does without HTTP, so that each call of a patch function
 * can have a server of its own.
 */
final class SingleObjectServer {
  private static final System.Logger LOGGER = System.getLogger(SingleObjectServer.class.getName());
  private static final String NO_SUBRESOURCE = "";

  private final ObjectStore store = new ObjectStore();
  private final Writes writes;
  private final RequestRouter router;
  private final ObjectKey key;

  SingleObjectServer(KubernetesVersion version, ObjectNode object) {
    var types = new ResourceTypes(store);
    writes = new Writes(store, types, InstantSource.fixed(ReconcilerInputs.START), version);
    router = new RequestRouter(store, types, writes, LOGGER);
    key =
        new ObjectKey(
            types.named(object.path("kind").asText()),
            Json.metadata(object, "namespace"),
            Json.metadata(object, "name"));
    writes.createAsGiven(object);
  }

  /** Returns the object, which the caller must not change. It is empty if it was deleted. */
  ObjectNode get() {
    return store.get(key).orElseGet(Json::object);
  }

  /**
   * Changes any fields of the object, and gives it a new resource version. It deletes the object
   * and creates it again, because an update cannot change fields such as the UID.
   */
  void edit(Consumer<ObjectNode> edit) {
    ObjectNode edited = get().deepCopy();
    edit.accept(edited);
    writes.patch(WriteTarget.ofTest(key, NO_SUBRESOURCE), SingleObjectServer::withoutFinalizers);
    // Removing the finalizers has already deleted a terminating object.
    if (store.get(key).isPresent()) {
      writes.delete(key, DeleteOptions.NONE);
    }
    writes.createAsGiven(edited);
  }

  private static JsonNode withoutFinalizers(JsonNode object) {
    ObjectNode copy = object.deepCopy();
    copy.withObject("/metadata").remove("finalizers");
    return copy;
  }

  /** Sends a patch, and returns the server's error if it rejects it. */
  Optional<String> send(HealthPatch patch, String contentType) {
    String[] pathAndQuery = patch.path().split("\\?", 2);
    String query = pathAndQuery.length > 1 ? pathAndQuery[1] : "";
    var response =
        (Reply.Answer)
            router.reply(Request.parse("PATCH", pathAndQuery[0], query, contentType, patch.body()));
    if (response.code() < HTTP_BAD_REQUEST) {
      return Optional.empty();
    }
    return Optional.of("HTTP " + response.code() + ", " + response.body().path("message").asText());
  }
}
