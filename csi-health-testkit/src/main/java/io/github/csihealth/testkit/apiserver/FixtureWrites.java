package io.github.csihealth.testkit.apiserver;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.VolumeObjects;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.DeleteOptions;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.base.WriteTarget;
import io.github.csihealth.testkit.internal.apiserver.store.MergePatch;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import io.github.csihealth.testkit.internal.apiserver.store.ResourceTypes;
import io.github.csihealth.testkit.internal.apiserver.store.Writes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The writes with which a test sets up an {@link InMemoryApiServer}. Unlike a client's requests,
 * they fail if the server would drop a health condition, and the server remembers which faults and
 * deletions came from them.
 */
final class FixtureWrites {
  private final ObjectStore store;
  private final ResourceTypes types;
  private final Writes writes;
  private final FixtureFaults faults;
  private final List<Runnable> afterCreateOrDelete = new CopyOnWriteArrayList<>();
  private final Set<String> deletedUids = ConcurrentHashMap.newKeySet();

  FixtureWrites(ObjectStore store, ResourceTypes types, Writes writes, FixtureFaults faults) {
    this.store = store;
    this.types = types;
    this.writes = writes;
    this.faults = faults;
  }

  /** Runs the action at the end of {@link #create} and {@link #delete}, under the server's lock. */
  void afterCreateOrDelete(Runnable action) {
    afterCreateOrDelete.add(action);
  }

  /** Whether the object with this UID was passed to {@link #delete}. */
  boolean hasDeleted(String uid) {
    return deletedUids.contains(uid);
  }

  void forgetDeletions() {
    deletedUids.clear();
  }

  /** Creates the object as given, and returns it as it is stored. */
  String create(String json) {
    JsonNode given = callTranslatingErrors(() -> Json.parse(json));
    return store.exclusively(() -> {
      ObjectNode created =
          callTranslatingErrors(() ->
              writes.createAsGiven(
                  given,
                  object ->
                      DroppedConditions.requireNone(
                          given, object, types.of(given), writes.version())));
      var key =
          new ObjectKey(
              types.of(given), Json.metadata(created, "namespace"), Json.metadata(created, "name"));
      faults.record(key, /* before= */ MissingNode.getInstance(), created);
      afterCreateOrDelete.forEach(Runnable::run);
      return Json.write(store.get(key).orElse(created));
    });
  }

  BoundClaim createBoundClaim(
      String namespace, String claimName, String driver, String volumeHandle) {
    String claimUid = UUID.randomUUID().toString();
    String volumeName = "pvc-" + claimUid;
    var objects = new VolumeObjects(namespace, claimName, claimUid);
    create(objects.claim(volumeName, "Bound", VolumeHealthStatus.ABSENT).toString());
    ObjectNode volume = objects.volume(volumeName, driver, volumeHandle, "Bound");
    volume.withObject("/spec").put("persistentVolumeReclaimPolicy", "Delete");
    create(volume.toString());
    return new BoundClaim(claimUid, volumeName);
  }

  Pod createRunningPod(
      String namespace,
      String pod,
      String node,
      Iterable<Map.Entry<String, String>> claimsByVolume) {
    ObjectNode created = Json.object().put("kind", "Pod");
    created.putObject("metadata").put("namespace", namespace).put("name", pod);
    ObjectNode spec = created.putObject("spec").put("nodeName", node);
    ObjectNode container = spec.putArray("containers").addObject().put("name", "main");
    container.put("image", "example.com/app");
    for (Map.Entry<String, String> entry : claimsByVolume) {
      String volumeName = entry.getKey();
      String claimName = entry.getValue();
      container
          .withArray("/volumeMounts")
          .addObject()
          .put("name", volumeName)
          .put("mountPath", "/" + volumeName);
      ObjectNode volume = spec.withArray("/volumes").addObject().put("name", volumeName);
      volume.putObject("persistentVolumeClaim").put("claimName", claimName);
    }
    created.putObject("status").put("phase", "Running");
    return Pod.parse(create(Json.write(created)));
  }

  String patch(WriteTarget target, String mergePatch) {
    JsonNode patch = Json.parse(mergePatch);
    Consumer<ObjectNode> check =
        stored -> DroppedConditions.requireNone(patch, stored, target.type(), writes.version());
    return Json.write(
        update(
            target.key(), () -> writes.patch(target, old -> MergePatch.apply(old, patch), check)));
  }

  /** Runs a write of the test to an existing object, and returns the object as it is stored. */
  ObjectNode update(ObjectKey key, Supplier<ObjectNode> write) {
    return store.exclusively(() -> {
      ObjectNode before = callTranslatingErrors(() -> store.require(key));
      ObjectNode after = callTranslatingErrors(write);
      faults.record(key, before, after);
      return after;
    });
  }

  /** Deletes the object, and returns whether it existed. */
  boolean delete(ObjectKey key) {
    return store.exclusively(() -> {
      Optional<ObjectNode> object = store.get(key);
      if (object.isPresent()) {
        deletedUids.add(Json.metadata(object.get(), "uid"));
        writes.delete(key, DeleteOptions.NONE);
        afterCreateOrDelete.forEach(Runnable::run);
      }
      return object.isPresent();
    });
  }

  static void runTranslatingErrors(Runnable action) {
    callTranslatingErrors(() -> {
      action.run();
      return true;
    });
  }

  /** Runs an action, and rethrows an error of the API as an {@link IllegalArgumentException}. */
  static <T> T callTranslatingErrors(Supplier<T> action) {
    try {
      return action.get();
    } catch (ApiException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
