package io.github.csihealth.model.internal.json;

import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;

/** The option of a reader to leave {@code managedFields} empty, which makes parsing cheaper. */
public final class ManagedFieldsOption {
  private static final String SKIP_ATTRIBUTE = "csihealth.skipManagedFields";

  private ManagedFieldsOption() {}

  /**
   * Returns a reader whose trees have empty {@code managedFields}.
   *
   * @param mapper a mapper from {@code KubernetesJson}. Any other mapper ignores the option
   */
  public static ObjectReader skippingReader(ObjectMapper mapper) {
    return mapper.reader().withAttribute(SKIP_ATTRIBUTE, true);
  }

  /** Whether this context belongs to a {@link #skippingReader}. */
  public static boolean isSkipping(DeserializationContext context) {
    return context.getAttribute(SKIP_ATTRIBUTE) != null;
  }
}
