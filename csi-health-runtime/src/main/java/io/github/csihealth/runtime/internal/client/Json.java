package io.github.csihealth.runtime.internal.client;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import io.github.csihealth.model.KubernetesJson;
import io.github.csihealth.model.internal.json.ManagedFieldsOption;

/** Holds the shared mapper for the JSON of Kubernetes objects. */
public final class Json {
  public static final ObjectMapper MAPPER = KubernetesJson.newMapper();

  /** Reads trees whose {@code managedFields} are empty. */
  static final ObjectReader WITHOUT_MANAGED_FIELDS = ManagedFieldsOption.skippingReader(MAPPER);

  private Json() {}
}
