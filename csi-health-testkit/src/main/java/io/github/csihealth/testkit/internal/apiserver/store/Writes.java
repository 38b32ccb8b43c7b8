package io.github.csihealth.testkit.internal.apiserver.store;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.BuiltInTypes;
import io.github.csihealth.testkit.internal.apiserver.base.DeleteOptions;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.MalformedContentException;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.base.Owners;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.base.StatusCause;
import io.github.csihealth.testkit.internal.apiserver.base.WriteTarget;
import io.github.csihealth.testkit.internal.apiserver.rules.DroppedFields;
import io.github.csihealth.testkit.internal.apiserver.rules.HealthValidation;
import io.github.csihealth.testkit.internal.apiserver.rules.ObjectNormalization;
import io.github.csihealth.testkit.internal.apiserver.rules.ObjectValidation;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Creates, changes and deletes objects by the rules of kube-apiserver. Thread-safe: each write
 * reads and replaces its object while holding the store's lock.
 */
public final class Writes {
  private static final String STATUS = WriteTarget.STATUS;
  private static final String DELETION_TIME = "deletionTimestamp";

  private static final int GENERATED_SUFFIX_LENGTH = 5;

  /** The built-in API groups whose objects count the changes of their spec in a generation. */
  private static final Set<String> GROUPS_WITH_GENERATION = Set.of("apps", "batch", "policy");

  private final ObjectStore store;
  private final ResourceTypes types;
  private final InstantSource clock;
  private final KubernetesVersion version;
  private volatile boolean healthEnabled = true;

  public Writes(
      ObjectStore store, ResourceTypes types, InstantSource clock, KubernetesVersion version) {
    this.store = store;
    this.types = types;
    this.clock = clock;
    this.version = version;
  }

  public KubernetesVersion version() {
    return version;
  }

  /** Whether the CSIVolumeHealth feature gate is enabled. */
  public boolean isHealthEnabled() {
    return healthEnabled;
  }

  public void setHealthEnabled(boolean enabled) {
    healthEnabled = enabled;
  }

  /** Creates an object that a client sent, with a new uid and status. */
  public ObjectNode create(ResourceType type, String namespace, JsonNode given) {
    ObjectNode created = ObjectNormalization.normalizeAndCheckTimes(type, given, version);
    ObjectNode metadata = created.withObject("/metadata");
    metadata.remove(List.of("uid", "resourceVersion", "creationTimestamp", DELETION_TIME));
    if (hasGeneration(type)) {
      metadata.remove("generation");
    }
    if (type.hasStatus()) {
      created.remove(STATUS);
      newStatus(type).ifPresent(status -> created.set(STATUS, status));
    }
    checkAndSetNamespace(metadata, namespace);
    return insert(type, created, object -> ObjectValidation.causesForCreate(type, object));
  }

  private static Optional<ObjectNode> newStatus(ResourceType type) {
    return switch (type.fullName()) {
      case "persistentvolumeclaims", "persistentvolumes", "pods" ->
          Optional.of(Json.object().put("phase", "Pending"));
      case "namespaces" -> Optional.of(Json.object().put("phase", "Active"));
      default -> type.isCustom() ? Optional.empty() : Optional.of(Json.object());
    };
  }

  /**
   * Creates an object as it is given, with its uid and status. Its health is neither validated nor
   * dropped.
   */
  public ObjectNode createAsGiven(JsonNode given) {
    return createAsGiven(given, /* check= */ _ -> {});
  }

  /**
   * Creates an object as {@link #createAsGiven(JsonNode)} does.
   *
   * @param check gets the normalized object, and throws to keep it from being stored
   */
  public ObjectNode createAsGiven(JsonNode given, Consumer<ObjectNode> check) {
    ResourceType type = types.of(given);
    ObjectNode created = ObjectNormalization.normalize(type, given, version);
    ObjectNode metadata = created.withObject("/metadata");
    if (!type.namespaced()) {
      metadata.remove("namespace");
    } else if (!metadata.has("namespace")) {
      metadata.put("namespace", "default");
    }
    check.accept(created);
    return insert(type, created, object -> ObjectValidation.causesForTestSetup(type, object));
  }

  /** Fills in the missing metadata of a new object, and validates and stores the object. */
  private ObjectNode insert(
      ResourceType type, ObjectNode created, Function<ObjectNode, List<StatusCause>> validation) {
    ObjectNode metadata = created.withObject("/metadata");
    if (!metadata.has("uid")) {
      metadata.put("uid", UUID.randomUUID().toString());
    }
    if (!metadata.has("creationTimestamp")) {
      metadata.put("creationTimestamp", now());
    }
    if (!metadata.has("name") && metadata.has("generateName")) {
      String suffix = UUID.randomUUID().toString().substring(0, GENERATED_SUFFIX_LENGTH);
      metadata.put("name", Json.metadata(created, "generateName") + suffix);
    }
    if (hasGeneration(type) && metadata.path("generation").asLong() < 1) {
      metadata.put("generation", 1);
    }
    if (type.equals(BuiltInTypes.CRD)) {
      markEstablished(created);
    }
    String name = Json.metadata(created, "name");
    ObjectKey key = new ObjectKey(type, Json.metadata(created, "namespace"), name);
    List<StatusCause> causes = validation.apply(created);
    if (!causes.isEmpty()) {
      throw ApiException.invalid(key, causes);
    }
    return store.exclusively(() -> {
      if (store.get(key).isPresent()) {
        throw ApiException.alreadyExists(key);
      }
      return store.put(key, created);
    });
  }

  private static boolean hasGeneration(ResourceType type) {
    return GROUPS_WITH_GENERATION.contains(type.group()) || type.isCustom();
  }

  /** Adds the conditions for which clients wait before they use a CustomResourceDefinition. */
  private static void markEstablished(ObjectNode definition) {
    ArrayNode conditions = definition.withObject("/status").putArray("conditions");
    for (String type : List.of("NamesAccepted", "Established")) {
      conditions.addObject().put("type", type).put("status", "True");
    }
  }

  /** Carries out a PUT. */
  public ObjectNode replace(WriteTarget target, JsonNode given) {
    ObjectNode replacement =
        ObjectNormalization.normalizeAndCheckTimes(target.type(), given, version);
    return update(
        target,
        old -> {
          WritePreconditions.checkUid(target.key(), old, replacement);
          new ManagedFields(target, version).recordUpdate(old, replacement);
          return replacement;
        },
        /* check= */ _ -> {});
  }

  /**
   * Carries out a patch other than server-side apply.
   *
   * @param patch returns a patched copy
   */
  public ObjectNode patch(WriteTarget target, UnaryOperator<JsonNode> patch) {
    return patch(target, patch, /* check= */ _ -> {});
  }

  /**
   * Carries out a patch as {@link #patch(WriteTarget, UnaryOperator)} does.
   *
   * @param check gets the object as it would be stored, and throws to keep it from being stored
   */
  public ObjectNode patch(
      WriteTarget target, UnaryOperator<JsonNode> patch, Consumer<ObjectNode> check) {
    return update(
        target,
        old -> {
          ObjectNode patched = normalizePatched(target.key(), patch.apply(old));
          new ManagedFields(target, version).recordUpdate(old, patched);
          return patched;
        },
        check);
  }

  /** Normalizes a patched object. A malformed result is reported as an invalid patch, with 422. */
  private ObjectNode normalizePatched(ObjectKey key, JsonNode patched) {
    try {
      return ObjectNormalization.normalizeAndCheckTimes(key.type(), patched, version);
    } catch (MalformedContentException e) {
      String why = String.valueOf(e.getMessage());
      throw ApiException.invalid(key, List.of(new StatusCause("FieldValueInvalid", "patch", why)));
    }
  }

  /** The object after a server-side apply, and whether the apply created it. */
  public record Applied(ObjectNode object, boolean isCreated) {}

  /** Carries out a server-side apply, which creates an object that is missing. */
  public Applied apply(WriteTarget target, JsonNode given) {
    ObjectKey key = target.key();
    ObjectNode configuration =
        ObjectNormalization.normalizeAndCheckTimes(key.type(), given, version);
    UnaryOperator<ObjectNode> merge =
        old ->
            ObjectNormalization.normalize(
                key.type(), new ManagedFields(target, version).apply(old, configuration), version);
    return store.exclusively(() -> {
      if (!target.isStatus() && store.get(key).isEmpty()) {
        WritePreconditions.requireNoUid(key, configuration);
        ObjectNode created = merge.apply(Json.object());
        checkAndSetName(key, created);
        return new Applied(create(key.type(), key.namespace(), created), /* isCreated= */ true);
      }
      return new Applied(update(target, merge, /* check= */ _ -> {}), /* isCreated= */ false);
    });
  }

  /**
   * Updates an object: checks the preconditions, ignores changes that the target does not allow,
   * and validates and stores the result. Removing the last finalizer completes a deletion.
   *
   * @param change returns a changed copy
   */
  private ObjectNode update(
      WriteTarget target, UnaryOperator<ObjectNode> change, Consumer<ObjectNode> check) {
    ObjectKey key = target.key();
    return store.exclusively(() -> {
      ObjectNode old = store.require(key);
      ObjectNode changed = change.apply(old);
      checkAndSetName(key, changed);
      checkAndSetNamespace(changed.withObject("/metadata"), key.namespace());
      WritePreconditions.checkResourceVersion(key, old, changed);
      setServerControlledFields(target, changed, old);
      if (target.isStatus() && changed.path(STATUS) instanceof ObjectNode status) {
        new DroppedFields(status, old.path(STATUS)).drop(key.type(), version, healthEnabled);
      }
      requireValid(target, changed, old);
      check.accept(changed);
      if (changed.path("metadata").has(DELETION_TIME) && !hasFinalizers(changed)) {
        return store.remove(key, changed);
      }
      return changed.equals(old) ? old : store.put(key, changed);
    });
  }

  private static void checkAndSetName(ObjectKey key, ObjectNode object) {
    String name = Json.metadata(object, "name");
    if (!name.isEmpty() && !name.equals(key.name())) {
      throw ApiException.badRequest(
          "the name of the object (" + name + ") is not that in the path (" + key.name() + ")");
    }
    object.withObject("/metadata").put("name", key.name());
  }

  private static void checkAndSetNamespace(ObjectNode metadata, String namespace) {
    String given = metadata.path("namespace").asText();
    if (!given.isEmpty() && !given.equals(namespace)) {
      throw ApiException.badRequest(
          "the namespace of the object ("
              + given
              + ") is not that in the path ("
              + namespace
              + ")");
    }
    if (!namespace.isEmpty()) {
      metadata.put("namespace", namespace);
    }
  }

  /**
   * Restores the fields that a write to the target cannot change, such as the spec for a status
   * write, and increments the generation if the spec has changed.
   */
  private static void setServerControlledFields(
      WriteTarget target, ObjectNode changed, ObjectNode old) {
    ObjectNode metadata = changed.withObject("/metadata");
    JsonNode oldMetadata = old.path("metadata");
    restore(metadata, oldMetadata, "resourceVersion", "creationTimestamp", DELETION_TIME);
    if (hasGeneration(target.type())) {
      restore(metadata, oldMetadata, "generation");
      if (!target.isStatus() && !changed.path("spec").equals(old.path("spec"))) {
        metadata.put("generation", oldMetadata.path("generation").asLong() + 1);
      }
    }
    if (metadata.path("uid").asText().isEmpty()) {
      restore(metadata, oldMetadata, "uid");
    }
    if (target.isStatus()) {
      restore(changed, old, "spec");
    } else if (target.type().hasStatus()) {
      restore(changed, old, STATUS);
    }
    // A status write can change the metadata of a PVC or pod, but not that of a CSINode.
    if (target.isStatus() && target.type().equals(BuiltInTypes.CSI_NODE)) {
      restore(metadata, oldMetadata, "labels", "annotations", "finalizers", "ownerReferences");
    }
  }

  private static void restore(ObjectNode changed, JsonNode old, String... fields) {
    for (String field : fields) {
      if (old.has(field)) {
        changed.set(field, old.path(field));
      } else {
        changed.remove(field);
      }
    }
  }

  private void requireValid(WriteTarget target, ObjectNode changed, ObjectNode old) {
    List<StatusCause> causes = new ArrayList<>();
    String uid = Json.metadata(changed, "uid");
    if (!uid.equals(Json.metadata(old, "uid"))) {
      causes.add(
          version == V1_37
              ? StatusCause.invalid("metadata.uid", uid, "field is immutable")
              : StatusCause.immutable("metadata.uid"));
    }
    causes.addAll(ObjectValidation.causesForUpdate(target.type(), changed, old));
    causes.addAll(ObjectValidation.causesForLateFinalizers(changed, old));
    if (target.isStatus()) {
      causes.addAll(HealthValidation.causes(target.type(), changed, old, version));
    }
    if (!causes.isEmpty()) {
      throw ApiException.invalid(target.key(), causes);
    }
  }

  /** Deletes an object, or marks it as being deleted while it has finalizers. */
  public ObjectNode delete(ObjectKey key, DeleteOptions options) {
    return store.exclusively(() -> {
      ObjectNode old = store.require(key);
      WritePreconditions.checkDeletion(key, old, options);
      if (options.orphansDependents() && !options.isDryRun()) {
        store
            .find(object -> Owners.isOwnedBy(object, old))
            .forEach((dependent, object) -> store.put(dependent, withoutOwner(object, old)));
      }
      if (!hasFinalizers(old)) {
        return options.isDryRun() ? old : store.remove(key, old);
      }
      if (old.path("metadata").has(DELETION_TIME)) {
        return old;
      }
      ObjectNode marked = markedAsTerminating(old);
      return options.isDryRun() ? marked : store.put(key, marked);
    });
  }

  private static ObjectNode withoutOwner(ObjectNode object, ObjectNode owner) {
    ObjectNode orphan = object.deepCopy();
    ObjectNode metadata = orphan.withObject("/metadata");
    if (metadata.putArray("ownerReferences").addAll(Owners.except(object, owner)).isEmpty()) {
      metadata.remove("ownerReferences");
    }
    return orphan;
  }

  private ObjectNode markedAsTerminating(ObjectNode object) {
    ObjectNode marked = object.deepCopy();
    ObjectNode metadata = marked.withObject("/metadata").put(DELETION_TIME, now());
    long generation = metadata.path("generation").asLong();
    if (generation > 0) {
      metadata.put("generation", generation + 1);
    }
    return marked;
  }

  private static boolean hasFinalizers(ObjectNode object) {
    return !object.path("metadata").path("finalizers").isEmpty();
  }

  private String now() {
    return clock.instant().truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
