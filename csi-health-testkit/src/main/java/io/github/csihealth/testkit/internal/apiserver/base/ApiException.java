package io.github.csihealth.testkit.internal.apiserver.base;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/** An error response of the API server: an HTTP status code and a Kubernetes {@code Status}. */
public final class ApiException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int code;
  private final String reason;
  private final String message;
  private final transient ObjectNode details;

  private ApiException(int code, String reason, String message, ObjectNode details) {
    super(message);
    this.code = code;
    this.reason = reason;
    this.message = message;
    this.details = details;
  }

  public static ApiException of(int code, String reason, String message) {
    return new ApiException(code, reason, message, Json.object());
  }

  public static ApiException badRequest(String message) {
    return of(400, "BadRequest", message);
  }

  /**
   * Returns the error for an expired resource version or continue token. The client must relist.
   */
  public static ApiException expired(String message) {
    return of(410, "Expired", message);
  }

  public static ApiException methodNotAllowed() {
    return of(405, "MethodNotAllowed", "the server does not allow this method on the resource");
  }

  public static ApiException notFound(ObjectKey key) {
    return forObject(key, 404, "NotFound", describe(key) + " not found");
  }

  public static ApiException alreadyExists(ObjectKey key) {
    return forObject(key, 409, "AlreadyExists", describe(key) + " already exists");
  }

  public static ApiException conflict(ObjectKey key, String why) {
    return forObject(
        key, 409, "Conflict", "Operation cannot be fulfilled on " + describe(key) + ": " + why);
  }

  /** Returns the error for a write that would make an object invalid. */
  public static ApiException invalid(ObjectKey key, List<StatusCause> causes) {
    String kind = key.type().kind();
    String group = key.type().group();
    String qualifiedKind = group.isEmpty() ? kind : kind + "." + group;
    String why = causes.size() == 1 ? causes.get(0).toString() : causes.toString();
    String message = qualifiedKind + " \"" + key.name() + "\" is invalid: " + why;
    ApiException invalid = forObject(key, 422, "Invalid", message);
    // As in Kubernetes, this error has the kind where the other errors have the plural.
    invalid.details.put("kind", kind);
    ArrayNode list = invalid.details.putArray("causes");
    causes.forEach(cause -> list.add(cause.toJson()));
    return invalid;
  }

  /** Returns the error for an invalid option of a request. */
  public static ApiException invalidOptions(StatusCause cause) {
    ApiException invalid = of(422, "Invalid", "the options are invalid: " + cause);
    invalid.details.putArray("causes").add(cause.toJson());
    return invalid;
  }

  private static ApiException forObject(ObjectKey key, int code, String reason, String message) {
    ObjectNode details = Json.object().put("name", key.name());
    if (!key.type().group().isEmpty()) {
      details.put("group", key.type().group());
    }
    return new ApiException(code, reason, message, details.put("kind", key.type().plural()));
  }

  private static String describe(ObjectKey key) {
    return key.type().fullName() + " \"" + key.name() + "\"";
  }

  public ApiException withRetryAfter(int seconds) {
    return new ApiException(
        code, reason, message, details.deepCopy().put("retryAfterSeconds", seconds));
  }

  public int code() {
    return code;
  }

  /** Returns the body of the response. */
  public ObjectNode toStatus() {
    ObjectNode status = Json.object().put("kind", "Status").put("apiVersion", "v1");
    status.putObject("metadata");
    status.put("status", "Failure").put("message", message).put("reason", reason);
    if (!details.isEmpty()) {
      status.set("details", details);
    }
    return status.put("code", code);
  }
}
