package io.github.csihealth.runtime.internal.client;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import io.github.csihealth.model.KubernetesJson;

/** Holds the shared mapper for the JSON of Kubernetes objects. */
public final class Json {
  public static final ObjectMapper MAPPER = KubernetesJson.newMapper();

  /**
   * Reads trees whose {@code managedFields} are empty. The model's {@code BoundedTrees} defines the
   * attribute.
   */
  static final ObjectReader WITHOUT_MANAGED_FIELDS =
      MAPPER.reader().withAttribute("csihealth.skipManagedFields", true);

  private Json() {}
}
