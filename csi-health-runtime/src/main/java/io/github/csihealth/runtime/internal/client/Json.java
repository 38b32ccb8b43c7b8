package io.github.csihealth.runtime.internal.client;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.github.csihealth.model.KubernetesJson;

/** Holds the shared mapper for the JSON of Kubernetes objects. */
public final class Json {
  public static final ObjectMapper MAPPER = KubernetesJson.newMapper();

  private Json() {}
}
