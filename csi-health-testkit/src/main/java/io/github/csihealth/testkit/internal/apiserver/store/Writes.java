package io.github.csihealth.testkit.internal.apiserver.store;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;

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
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Creates, changes and deletes objects by the rules of a kube-apiserver. */
public final class Writes {
  private static final String STATUS = WriteTarget.STATUS;
  private static final String DELETION_TIME = "deletionTimestamp";

  /** Those of Kubernetes that a PUT without a resourceVersion does not replace. */
  private static final Set<String> NEED_VERSION =
      Set.of(
          "csidrivers.storage.k8s.io",
          "csinodes.storage.k8s.io",
          "csistoragecapacities.storage.k8s.io",
          "leases.coordination.k8s.io",
          "poddisruptionbudgets.policy",
          "volumeattachments.storage.k8s.io");

  /** Those of Kubernetes that count the changes of their spec. */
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

  /** Whether the feature gate CSIVolumeHealth is on. */
  public boolean isHealthEnabled() {
    return healthEnabled;
  }

  public void setHealthEnabled(boolean enabled) {
    healthEnabled = enabled;
  }

  /** Creates an object that a client sent, with a new uid and status. */
  public ObjectNode create(ResourceType type, String namespace, JsonNode given) {
    ObjectNode created = ObjectNormalization.ofClient(type, given, version);
    ObjectNode metadata = objectAt(created, "/metadata");
    metadata.remove(List.of("uid", "resourceVersion", "creationTimestamp", DELETION_TIME));
    if (hasGeneration(type)) {
      metadata.remove("generation");
    }
    if (type.hasStatus()) {
      created.remove(STATUS);
      newStatus(type).ifPresent(status -> created.set(STATUS, status));
    }
    setNamespace(metadata, namespace);
    return insert(type, created, object -> ObjectValidation.created(type, object));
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
    ResourceType type = types.of(given);
    ObjectNode created = ObjectNormalization.of(type, given, version);
    ObjectNode metadata = objectAt(created, "/metadata");
    if (!type.namespaced()) {
      metadata.remove("namespace");
    } else if (!metadata.has("namespace")) {
      metadata.put("namespace", "default");
    }
    return insert(type, created, object -> ObjectValidation.always(type, object));
  }

  private ObjectNode insert(
      ResourceType type, ObjectNode created, Function<ObjectNode, List<StatusCause>> validation) {
    ObjectNode metadata = objectAt(created, "/metadata");
    if (!metadata.has("uid")) {
      metadata.put("uid", UUID.randomUUID().toString());
    }
    if (!metadata.has("creationTimestamp")) {
      metadata.put("creationTimestamp", now());
    }
    if (!metadata.has("name") && metadata.has("generateName")) {
      String suffix = UUID.randomUUID().toString().substring(0, 5);
      metadata.put("name", Json.metadata(created, "generateName") + suffix);
    }
    if (hasGeneration(type) && metadata.path("generation").asLong() < 1) {
      metadata.put("generation", 1);
    }
    if (type.equals(BuiltInTypes.DEFINITION)) {
      establish(created);
    }
    String name = Json.metadata(created, "name");
    ObjectKey key = new ObjectKey(type, Json.metadata(created, "namespace"), name);
    List<StatusCause> causes = validation.apply(created);
    if (!causes.isEmpty()) {
      throw ApiException.invalid(key, causes);
    }
    return store.exclusively(
        () -> {
          if (store.get(key).isPresent()) {
            throw ApiException.alreadyExists(key);
          }
          return store.put(key, created);
        });
  }

  private static boolean hasGeneration(ResourceType type) {
    return GROUPS_WITH_GENERATION.contains(type.group()) || type.isCustom();
  }

  /** Says that the resource is served from now on, which clients wait for. */
  private static void establish(ObjectNode definition) {
    ArrayNode conditions = objectAt(definition, "/status").putArray("conditions");
    for (String type : List.of("NamesAccepted", "Established")) {
      conditions.addObject().put("type", type).put("status", "True");
    }
  }

  /** Carries out a PUT. */
  public ObjectNode replace(WriteTarget target, JsonNode given) {
    ObjectNode replacement = ObjectNormalization.ofClient(target.type(), given, version);
    return change(
        target,
        old -> {
          requireIfGiven(target.key(), old, replacement, "uid");
          new ManagedFields(target, version).update(old, replacement);
          return replacement;
        });
  }

  /**
   * Carries out a patch other than server-side apply.
   *
   * @param patch returns a patched copy
   */
  public ObjectNode patch(WriteTarget target, UnaryOperator<JsonNode> patch) {
    return change(
        target,
        old -> {
          ObjectNode patched = patched(target.key(), patch.apply(old));
          new ManagedFields(target, version).update(old, patched);
          return patched;
        });
  }

  private ObjectNode patched(ObjectKey key, JsonNode patched) {
    try {
      return ObjectNormalization.ofClient(key.type(), patched, version);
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
    ObjectNode configuration = ObjectNormalization.ofClient(key.type(), given, version);
    UnaryOperator<ObjectNode> apply =
        old ->
            ObjectNormalization.of(
                key.type(), new ManagedFields(target, version).apply(old, configuration), version);
    return store.exclusively(
        () -> {
          if (!target.isStatus() && store.get(key).isEmpty()) {
            requireNoUid(key, configuration);
            ObjectNode created = apply.apply(Json.object());
            setName(key, created);
            return new Applied(create(key.type(), key.namespace(), created), /* isCreated= */ true);
          }
          return new Applied(change(target, apply), /* isCreated= */ false);
        });
  }

  /** An apply with a UID is meant for an object that has since been deleted. */
  private static void requireNoUid(ObjectKey key, ObjectNode configuration) {
    String uid = Json.metadata(configuration, "uid");
    if (!uid.isEmpty()) {
      throw ApiException.conflict(key, "uid mismatch: no object has the applied uid " + uid);
    }
  }

  /**
   * Changes an object as far as a write to the target may.
   *
   * @param change returns a changed copy
   */
  private ObjectNode change(WriteTarget target, UnaryOperator<ObjectNode> change) {
    ObjectKey key = target.key();
    return store.exclusively(
        () -> {
          ObjectNode old = store.require(key);
          ObjectNode changed = change.apply(old);
          setName(key, changed);
          setNamespace(objectAt(changed, "/metadata"), key.namespace());
          requireVersion(key, changed, old);
          restoreTheRest(target, changed, old);
          if (target.isStatus() && changed.path(STATUS) instanceof ObjectNode status) {
            new DroppedFields(status, old.path(STATUS)).drop(key.type(), version, healthEnabled);
          }
          requireValid(target, changed, old);
          if (changed.path("metadata").has(DELETION_TIME) && !hasFinalizers(changed)) {
            return store.remove(key, changed);
          }
          return changed.equals(old) ? old : store.put(key, changed);
        });
  }

  private static void setName(ObjectKey key, ObjectNode object) {
    String name = Json.metadata(object, "name");
    if (!name.isEmpty() && !name.equals(key.name())) {
      throw ApiException.badRequest(
          "the name of the object (" + name + ") is not that in the path (" + key.name() + ")");
    }
    objectAt(object, "/metadata").put("name", key.name());
  }

  private static void setNamespace(ObjectNode metadata, String namespace) {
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

  private static void requireVersion(ObjectKey key, ObjectNode changed, ObjectNode old) {
    boolean isRequired = NEED_VERSION.contains(key.type().fullName()) || key.type().isCustom();
    if (isRequired && Json.metadata(changed, "resourceVersion").isEmpty()) {
      throw ApiException.invalid(
          key,
          List.of(
              StatusCause.invalid(
                  "metadata.resourceVersion", "", "must be specified for an update")));
    }
    requireIfGiven(key, old, changed, "resourceVersion");
  }

  private static void requireIfGiven(
      ObjectKey key, ObjectNode old, ObjectNode given, String field) {
    String value = Json.metadata(given, field);
    if (!value.isEmpty()) {
      require(key, old, field, value);
    }
  }

  /** Refuses a write that is meant for another object or another version of it. */
  private static void require(ObjectKey key, ObjectNode old, String field, String value) {
    if (!value.equals(Json.metadata(old, field))) {
      throw ApiException.conflict(
          key,
          "the object has been modified; please apply your changes to the latest version and try"
              + " again: "
              + field
              + " is "
              + Json.metadata(old, field)
              + ", not "
              + value);
    }
  }

  /** Puts back what a write to the target does not change. */
  private static void restoreTheRest(WriteTarget target, ObjectNode changed, ObjectNode old) {
    ObjectNode metadata = objectAt(changed, "/metadata");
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
    // Unlike that of a claim or pod, the status of a CSINode is written without labels and such.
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
    causes.addAll(ObjectValidation.updated(target.type(), changed, old));
    if (!target.isSetUp()) {
      causes.addAll(ObjectValidation.lateFinalizers(changed, old));
    }
    if (target.isStatus()) {
      causes.addAll(HealthValidation.causes(target.type(), changed, old, version));
    }
    if (!causes.isEmpty()) {
      throw ApiException.invalid(target.key(), causes);
    }
  }

  /** Deletes an object, or marks it as being deleted while it has finalizers. */
  public ObjectNode delete(ObjectKey key, DeleteOptions options) {
    return store.exclusively(
        () -> {
          ObjectNode old = store.require(key);
          options.uid().ifPresent(uid -> require(key, old, "uid", uid));
          options
              .resourceVersion()
              .ifPresent(wanted -> require(key, old, "resourceVersion", wanted));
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

  private ObjectNode markedAsTerminating(ObjectNode object) {
    ObjectNode marked = object.deepCopy();
    ObjectNode metadata = objectAt(marked, "/metadata").put(DELETION_TIME, now());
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
