package io.github.csihealth.testkit.internal.apiserver.base;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/**
 * Why one field was rejected, as in {@code details.causes} of a {@code Status}.
 *
 * @param reason a constant of the Kubernetes API, such as {@code FieldValueInvalid}
 * @param field the path, such as {@code status.healthStatus.healthConditions[0].reason}
 */
public record StatusCause(String reason, String field, String message) {

  public static StatusCause required(String field) {
    return new StatusCause("FieldValueRequired", field, "Required value");
  }

  public static StatusCause invalid(String field, String value, String rule) {
    return new StatusCause(
        "FieldValueInvalid", field, "Invalid value: " + Json.quote(value) + ": " + rule);
  }

  /**
   * Returns the cause for a changed immutable field in the wording of v1.38, which omits the value.
   */
  public static StatusCause immutable(String field) {
    return new StatusCause("FieldValueInvalid", field, "Invalid value: null: field is immutable");
  }

  public static StatusCause forbidden(String field, String rule) {
    return new StatusCause("FieldValueForbidden", field, "Forbidden: " + rule);
  }

  public static StatusCause notFound(String field, String value) {
    return new StatusCause("FieldValueNotFound", field, "Not found: " + Json.quote(value));
  }

  public static StatusCause duplicate(String field, String key) {
    return new StatusCause("FieldValueDuplicate", field, "Duplicate value: " + Json.quote(key));
  }

  public static StatusCause notSupported(String field, String value, List<String> supported) {
    return new StatusCause(
        "FieldValueNotSupported",
        field,
        "Unsupported value: " + Json.quote(value) + ": supported values: " + supported);
  }

  public static StatusCause tooLong(String field, int maxBytes) {
    return new StatusCause(
        "FieldValueTooLong", field, "Too long: may not be more than " + maxBytes + " bytes");
  }

  public static StatusCause tooMany(String field, int actual, int max) {
    return new StatusCause(
        "FieldValueTooMany",
        field,
        "Too many: " + actual + ": must have at most " + max + " items");
  }

  ObjectNode toJson() {
    return Json.object().put("reason", reason).put("message", message).put("field", field);
  }

  /** Returns one line for the message of the {@code Status}. */
  @Override
  public String toString() {
    return field + ": " + message;
  }
}
