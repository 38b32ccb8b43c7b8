package io.github.csihealth.testkit.internal.apiserver.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableSet;
import io.github.csihealth.testkit.internal.apiserver.base.BuiltInTypes;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.base.Scale;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The resources that a server serves: those of Kubernetes, and those that the stored
 * CustomResourceDefinitions define.
 */
public final class ResourceTypes {
  private final ObjectStore store;

  public ResourceTypes(ObjectStore store) {
    this.store = store;
  }

  /** Returns each resource in each of its versions, with its preferred version first. */
  public List<ResourceType> all() {
    return Stream.concat(BuiltInTypes.ALL.stream(), customTypes()).toList();
  }

  private Stream<ResourceType> customTypes() {
    return store.list(BuiltInTypes.CRD).objects().stream()
        .flatMap(definition -> servedVersions(definition.path("spec")).stream());
  }

  /** Returns a type for each served version in the spec of a CustomResourceDefinition. */
  private static List<ResourceType> servedVersions(JsonNode definition) {
    JsonNode names = definition.path("names");
    String kind = names.path("kind").asText();
    List<ResourceType> types = new ArrayList<>();
    for (JsonNode version : definition.path("versions")) {
      if (version.path("served").asBoolean()) {
        types.add(
            new ResourceType(
                definition.path("group").asText(),
                version.path("name").asText(),
                names.path("plural").asText(),
                names.path("singular").asText(kind.toLowerCase(Locale.ROOT)),
                kind,
                definition.path("scope").asText().equals("Namespaced"),
                texts(names.path("shortNames")),
                ImmutableSet.copyOf(version.path("subresources").fieldNames()),
                Scale.of(version.path("subresources").path(Scale.NAME)),
                texts(names.path("categories"))));
      }
    }
    return types;
  }

  private static ImmutableSet<String> texts(JsonNode list) {
    ImmutableSet.Builder<String> texts = ImmutableSet.builder();
    list.forEach(text -> texts.add(text.asText()));
    return texts.build();
  }

  public Optional<ResourceType> find(String group, String version, String plural) {
    return find(type ->
        type.plural().equals(plural)
            && type.group().equals(group)
            && type.version().equals(version));
  }

  /** Searches the built-in resources first, because reading the stored definitions is slower. */
  private Optional<ResourceType> find(Predicate<ResourceType> wanted) {
    return BuiltInTypes.ALL.stream()
        .filter(wanted)
        .findFirst()
        .or(() -> customTypes().filter(wanted).findFirst());
  }

  /** Returns the resource with this plural, plural and group, or kind. */
  public ResourceType named(String name) {
    return find(type ->
            type.plural().equals(name) || type.kind().equals(name) || type.fullName().equals(name))
        .orElseThrow(() -> unknown("resource \"" + name + "\""));
  }

  /** Returns the resource of an object, by its kind and, if the object has one, its apiVersion. */
  public ResourceType of(JsonNode object) {
    String kind = object.path("kind").asText();
    String apiVersion = object.path("apiVersion").asText();
    return find(type ->
            type.kind().equals(kind)
                && (apiVersion.isEmpty() || type.apiVersion().equals(apiVersion)))
        .orElseThrow(() -> unknown("kind \"" + kind + "\" of apiVersion \"" + apiVersion + "\""));
  }

  private IllegalArgumentException unknown(String what) {
    return new IllegalArgumentException(
        "unknown %s; create its CustomResourceDefinition first, or use one of %s"
            .formatted(what, all().stream().map(ResourceType::fullName).distinct().toList()));
  }
}
