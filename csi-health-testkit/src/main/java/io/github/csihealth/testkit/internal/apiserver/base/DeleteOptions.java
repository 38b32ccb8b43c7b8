package io.github.csihealth.testkit.internal.apiserver.base;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Optional;

/**
 * The options of a deletion that the server supports.
 *
 * @param uid the UID that the object must have
 * @param resourceVersion the resource version that the object must have
 */
public record DeleteOptions(
    Optional<String> uid, Optional<String> resourceVersion, boolean isDryRun) {

  public static final DeleteOptions NONE =
      new DeleteOptions(Optional.empty(), Optional.empty(), /* isDryRun= */ false);

  private static final String ALL = "All";

  /**
   * Reads the Kubernetes object of this name. A missing node stands for no options.
   *
   * @throws ApiException if {@code dryRun} is invalid
   */
  public static DeleteOptions of(JsonNode options) {
    JsonNode dryRun = options.path("dryRun");
    if (options.hasNonNull("dryRun") && !dryRun.isArray()) {
      throw ApiException.badRequest("dryRun must be a list, such as [\"All\"]: " + dryRun);
    }
    for (JsonNode stage : dryRun) {
      if (!stage.asText().equals(ALL)) {
        throw ApiException.invalidOptions(
            StatusCause.notSupported("dryRun", stage.asText(), List.of(ALL)));
      }
    }
    return new DeleteOptions(
        Optional.ofNullable(options.at("/preconditions/uid").textValue()),
        Optional.ofNullable(options.at("/preconditions/resourceVersion").textValue()),
        !dryRun.isEmpty());
  }

  public DeleteOptions asDryRun() {
    return new DeleteOptions(uid, resourceVersion, /* isDryRun= */ true);
  }
}
