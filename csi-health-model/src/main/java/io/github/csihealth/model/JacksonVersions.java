package io.github.csihealth.model;

import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;

/**
 * The calls that differ between the versions of Jackson from 2.12 on. The application's build picks
 * the version, and may pick different ones for jackson-core and jackson-databind.
 */
final class JacksonVersions {

  private JacksonVersions() {}

  /**
   * Sets the limits of a parser by reflection, and skips those that jackson-core lacks. It has no
   * limits before 2.15, and none for keys before 2.16.
   */
  static void setLimits(JsonFactoryBuilder factory, int maxDepth, int maxTokenLength) {
    try {
      Class<?> constraints = Class.forName("com.fasterxml.jackson.core.StreamReadConstraints");
      Object limits = constraints.getMethod("builder").invoke(null);
      setLimit(limits, "maxNestingDepth", maxDepth);
      setLimit(limits, "maxStringLength", maxTokenLength);
      setLimit(limits, "maxNumberLength", maxTokenLength);
      setLimit(limits, "maxNameLength", maxTokenLength);
      JsonFactoryBuilder.class
          .getMethod("streamReadConstraints", constraints)
          .invoke(factory, limits.getClass().getMethod("build").invoke(limits));
    } catch (ReflectiveOperationException e) {
      // This version has no limits to raise.
    }
  }

  private static void setLimit(Object limits, String name, int value) {
    try {
      limits.getClass().getMethod(name, int.class).invoke(limits, value);
    } catch (ReflectiveOperationException e) {
      // This version has neither the method nor the limit.
    }
  }

  /**
   * Returns whether the parser rejected its input for exceeding a limit of {@link #setLimits}. The
   * exception's class is compared by name, because it exists only from Jackson 2.15 on.
   */
  static boolean isBeyondLimits(JsonProcessingException error) {
    return error.getClass().getSimpleName().equals("StreamConstraintsException");
  }

  @SuppressWarnings("deprecation") // currentLocation() needs Jackson 2.13.
  static JsonLocation location(JsonParser parser) {
    return parser.getCurrentLocation();
  }
}
