package io.github.csihealth.testkit.internal.apiserver.http;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.CharMatcher;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.base.Scale;
import io.github.csihealth.testkit.internal.apiserver.store.ResourceTypes;
import java.util.List;
import java.util.Optional;

/** Builds the discovery documents, from which clients learn the server's version and resources. */
final class Discovery {
  private static final String GROUP_PREFIX = "/apis/";
  private static final List<String> VERBS =
      List.of("create", "delete", "deletecollection", "get", "list", "patch", "update", "watch");
  private static final List<String> SUBRESOURCE_VERBS = List.of("get", "patch", "update");

  private final List<ResourceType> types;
  private final KubernetesVersion version;

  private Discovery(List<ResourceType> types, KubernetesVersion version) {
    this.types = types;
    this.version = version;
  }

  /** Returns the discovery document at a URL path, or empty if there is none. */
  static Optional<ObjectNode> document(
      String path, ResourceTypes types, KubernetesVersion version) {
    return new Discovery(types.all(), version).document(CharMatcher.is('/').trimTrailingFrom(path));
  }

  private Optional<ObjectNode> document(String path) {
    return switch (path) {
      case "/version" -> Optional.of(serverVersion());
      case "/api" -> Optional.of(coreVersions());
      case "/api/v1" -> Optional.of(resources("v1"));
      case "/apis" -> Optional.of(groups());
      default -> groupDocument(path);
    };
  }

  /** Returns the document for a path such as {@code /apis/apps} or {@code /apis/apps/v1}. */
  private Optional<ObjectNode> groupDocument(String path) {
    if (!path.startsWith(GROUP_PREFIX)) {
      return Optional.empty();
    }
    String groupOrApiVersion = path.substring(GROUP_PREFIX.length());
    if (types.stream().anyMatch(type -> type.group().equals(groupOrApiVersion))) {
      return Optional.of(group(groupOrApiVersion));
    }
    if (types.stream().anyMatch(type -> type.apiVersion().equals(groupOrApiVersion))) {
      return Optional.of(resources(groupOrApiVersion));
    }
    return Optional.empty();
  }

  private static ObjectNode coreVersions() {
    ObjectNode versions = Json.object().put("kind", "APIVersions");
    versions.putArray("versions").add("v1");
    return versions;
  }

  private ObjectNode groups() {
    ObjectNode list = Json.object().put("kind", "APIGroupList").put("apiVersion", "v1");
    ArrayNode groups = list.putArray("groups");
    types.stream()
        .map(ResourceType::group)
        .filter(group -> !group.isEmpty())
        .distinct()
        .forEach(name -> groups.add(group(name)));
    return list;
  }

  private ObjectNode group(String name) {
    ObjectNode group =
        Json.object().put("kind", "APIGroup").put("apiVersion", "v1").put("name", name);
    ArrayNode versions = group.putArray("versions");
    types.stream()
        .filter(type -> type.group().equals(name))
        .map(ResourceType::version)
        .distinct()
        .forEach(version ->
            versions.addObject().put("groupVersion", name + "/" + version).put("version", version));
    group.set("preferredVersion", versions.get(0));
    return group;
  }

  private ObjectNode resources(String apiVersion) {
    ObjectNode list =
        Json.object()
            .put("kind", "APIResourceList")
            .put("apiVersion", "v1")
            .put("groupVersion", apiVersion);
    ArrayNode resources = list.putArray("resources");
    for (ResourceType type : types) {
      if (type.apiVersion().equals(apiVersion)) {
        resources.add(resource(type));
        type.subresources().forEach(name -> resources.add(subresource(type, name)));
      }
    }
    return list;
  }

  private static ObjectNode resource(ResourceType type) {
    ObjectNode resource =
        Json.object()
            .put("name", type.plural())
            .put("singularName", type.singular())
            .put("namespaced", type.namespaced())
            .put("kind", type.kind());
    VERBS.forEach(resource.putArray("verbs")::add);
    if (!type.shortNames().isEmpty()) {
      type.shortNames().forEach(resource.putArray("shortNames")::add);
    }
    if (!type.categories().isEmpty()) {
      type.categories().forEach(resource.putArray("categories")::add);
    }
    return resource;
  }

  private static ObjectNode subresource(ResourceType type, String name) {
    ObjectNode resource =
        Json.object()
            .put("name", type.plural() + "/" + name)
            .put("singularName", "")
            .put("namespaced", type.namespaced());
    List<String> verbs = SUBRESOURCE_VERBS;
    switch (name) {
      case Scale.NAME ->
          resource.put("group", "autoscaling").put("version", "v1").put("kind", "Scale");
      case "eviction" -> {
        resource.put("group", "policy").put("version", "v1").put("kind", "Eviction");
        verbs = List.of("create");
      }
      default -> resource.put("kind", type.kind());
    }
    verbs.forEach(resource.putArray("verbs")::add);
    return resource;
  }

  private ObjectNode serverVersion() {
    return version == V1_37 ? release("37", "v1.37.2") : release("38", "v1.38.0");
  }

  private static ObjectNode release(String minor, String gitVersion) {
    return Json.object().put("major", "1").put("minor", minor).put("gitVersion", gitVersion);
  }
}
