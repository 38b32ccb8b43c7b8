package io.github.csihealth.model;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.github.csihealth.model.internal.json.JacksonCheck;

/**
 * Reads whatever an API server stores. A default {@code ObjectMapper} rejects the long keys and
 * deep {@code managedFields} that any tenant can create, so one object would fail a whole list.
 *
 * <p>The {@code parse} methods and the runtime use this already. Use it if you parse responses
 * yourself, for example for {@link Claim#fromTree}.
 */
public final class KubernetesJson {
  /** Well above the 10,000 levels that kube-apiserver allows, to which a list adds a few. */
  private static final int MAX_DEPTH = 20_000;

  /** Well above the 3 MiB that kube-apiserver accepts for a whole request. */
  private static final int MAX_TOKEN_LENGTH = 20_000_000;

  private KubernetesJson() {}

  /**
   * Returns a new Jackson 2 mapper that accepts 20,000 levels of nesting, and keys, strings and
   * numbers of 20 million characters.
   *
   * <p>Its {@code readTree} returns trees that are safe to copy and print. Objects and arrays are
   * left empty at level 1,000, or 100 levels into a {@code fieldsV1}, and a number of over 1,000
   * characters becomes a string.
   */
  public static ObjectMapper newMapper() {
    JacksonCheck.requireSupportedVersion();
    StreamReadConstraints limits =
        StreamReadConstraints.builder()
            .maxNestingDepth(MAX_DEPTH)
            .maxStringLength(MAX_TOKEN_LENGTH)
            .maxNumberLength(MAX_TOKEN_LENGTH)
            .maxNameLength(MAX_TOKEN_LENGTH)
            .build();
    // Disable Jackson's cache of field names. That cache retains long names, and it makes the
    // parser throw on an object in which many names have the same hash.
    JsonFactory factory =
        new JsonFactoryBuilder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(limits)
            .build();
    return new ObjectMapper(factory)
        .registerModule(new SimpleModule().addDeserializer(JsonNode.class, new BoundedTrees()));
  }
}
