package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;

import java.util.function.Function;
import java.util.stream.Stream;

/** Finds enum constants by their names in the Kubernetes API. */
final class EnumValues {

  private EnumValues() {}

  /**
   * Returns the constant whose name in the Kubernetes API is {@code value}.
   *
   * @param kind what the constants are, for the error message
   * @throws IllegalArgumentException if no constant has that name, so that a typo in a setting does
   *     not become {@code UNKNOWN}
   */
  static <E> E parse(String value, E[] constants, Function<E, String> apiNameOf, String kind) {
    requireNonNull(value, "value");
    for (E constant : constants) {
      if (apiNameOf.apply(constant).equals(value)) {
        return constant;
      }
    }
    throw new IllegalArgumentException(
        "unrecognized %s \"%s\": use one of %s"
            .formatted(kind, value, Stream.of(constants).map(apiNameOf).toList()));
  }
}
