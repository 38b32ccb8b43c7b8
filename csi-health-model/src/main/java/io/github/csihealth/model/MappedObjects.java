package io.github.csihealth.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableSet;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Reads the views of Kubernetes objects for a user's Jackson mapper. JSON with {@code metadata} is
 * a Kubernetes object, and is parsed. The field {@code kind} is not required, because typed clients
 * may omit it. Other JSON must be the record's components, as a mapper has stored them.
 */
final class MappedObjects {

  private MappedObjects() {}

  static Claim claim(Map<String, Object> json) {
    return read(json, Claim::fromTree, /* telltale= */ "health", MappedObjects::storedClaim);
  }

  static Pod pod(Map<String, Object> json) {
    return read(json, Pod::fromTree, /* telltale= */ "volumeHealth", MappedObjects::storedPod);
  }

  static PersistentVolume persistentVolume(Map<String, Object> json) {
    return read(
        json, PersistentVolume::fromTree, /* telltale= */ "isBound", MappedObjects::storedVolume);
  }

  static CsiNode csiNode(Map<String, Object> json) {
    return read(
        json, CsiNode::fromTree, /* telltale= */ "storageHealth", MappedObjects::storedNode);
  }

  private static <T> T read(
      Map<String, Object> json,
      Function<JsonNode, T> parser,
      String telltale,
      Function<StoredFields, T> storedReader) {
    if (json.get("metadata") != null) {
      return parser.apply(MappedJson.kubernetesObject(json));
    }
    try {
      return StoredFields.read(json, telltale, storedReader);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "the JSON has no metadata, so it is not a Kubernetes object, and it is not a stored value of this type either, because %s; pass the whole object, or pass its JSON text to parse"
              .formatted(e.getMessage()),
          e);
    }
  }

  private static Claim storedClaim(StoredFields fields) {
    var healthByPlace = new EnumMap<HealthPlace, VolumeHealthStatus>(HealthPlace.class);
    fields
        .objectsByKey("healthByPlace", VolumeHealthStatus::fromJackson)
        .forEach((place, health) ->
            healthByPlace.put(StoredFields.constant(HealthPlace.class, place), health));
    return new Claim(
        fields.text("namespace"),
        fields.text("name"),
        fields.text("uid"),
        fields.text("resourceVersion"),
        fields.text("volumeName"),
        fields.isTrue("isBound"),
        VolumeHealthStatus.fromJackson(fields.object("health")),
        fields.texts("problems"),
        healthByPlace,
        fields.objectsByKey("nodeHealth", VolumeHealthStatus::fromJackson),
        fields.textsByKey("annotations"),
        fields.time("healthNotBefore"),
        fields.text("ownerPodUid"));
  }

  private static Pod storedPod(StoredFields fields) {
    return new Pod(
        fields.text("namespace"),
        fields.text("name"),
        fields.text("uid"),
        fields.objectsByKey("volumeHealth", VolumeHealthStatus::fromJackson),
        fields.texts("problems"),
        fields.text("nodeName"),
        fields.objects(
            "volumes",
            volume ->
                StoredFields.read(
                    volume, /* telltale= */ "isEphemeral", MappedObjects::storedPodVolume)),
        fields.objectsByKey("annotatedHealth", VolumeHealthStatus::fromJackson),
        fields.textsByKey("labels"),
        fields.isTrue("isRunning"));
  }

  private static Pod.Volume storedPodVolume(StoredFields fields) {
    return new Pod.Volume(
        fields.text("name"),
        fields.text("claimName"),
        fields.isTrue("isEphemeral"),
        fields.text("inlineDriver"));
  }

  private static PersistentVolume storedVolume(StoredFields fields) {
    return new PersistentVolume(
        fields.text("name"),
        fields.text("driver"),
        fields.text("volumeHandle"),
        fields.text("claimUid"),
        fields.isTrue("isBound"),
        ImmutableSet.copyOf(fields.constants("accessModes", AccessMode.class)),
        fields.constant("volumeMode", VolumeMode.class),
        fields.texts("problems"));
  }

  private static CsiNode storedNode(StoredFields fields) {
    return new CsiNode(
        fields.text("name"),
        ImmutableSet.copyOf(fields.texts("drivers")),
        fields.objectsByKey("storageHealth", StorageHealthStatus::fromJackson),
        fields.texts("problems"));
  }
}
