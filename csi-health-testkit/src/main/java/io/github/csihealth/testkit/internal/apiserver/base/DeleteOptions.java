package io.github.csihealth.testkit.internal.apiserver.base;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Optional;

/**
 * The options of a deletion that the server supports.
 *
 * @param uid the UID that the object must have
 * @param resourceVersion the resource version that the object must have
 * @param orphansDependents whether the objects that it owns lose that owner, and so outlive it
 */
public record DeleteOptions(
    Optional<String> uid,
    Optional<String> resourceVersion,
    boolean orphansDependents,
    boolean isDryRun) {

  public static final DeleteOptions NONE =
      new DeleteOptions(
          Optional.empty(),
          Optional.empty(),
          /* orphansDependents= */ false,
          /* isDryRun= */ false);

  private static final String DRY_RUN_ALL = "All";

  /**
   * Parses the JSON of a Kubernetes {@code DeleteOptions}. A missing node gives the defaults.
   *
   * @throws ApiException if {@code dryRun} is invalid
   */
  public static DeleteOptions of(JsonNode options) {
    JsonNode dryRun = options.path("dryRun");
    if (options.hasNonNull("dryRun") && !dryRun.isArray()) {
      throw ApiException.badRequest("dryRun must be a list, such as [\"All\"]: " + dryRun);
    }
    for (JsonNode stage : dryRun) {
      if (!stage.asText().equals(DRY_RUN_ALL)) {
        throw ApiException.invalidOptions(
            StatusCause.notSupported("dryRun", stage.asText(), List.of(DRY_RUN_ALL)));
      }
    }
    return new DeleteOptions(
        Optional.ofNullable(options.at("/preconditions/uid").textValue()),
        Optional.ofNullable(options.at("/preconditions/resourceVersion").textValue()),
        options.path("propagationPolicy").asText().equals("Orphan")
            || options.path("orphanDependents").asBoolean(),
        /* isDryRun= */ !dryRun.isEmpty());
  }

  public DeleteOptions asDryRun() {
    return new DeleteOptions(uid, resourceVersion, orphansDependents, /* isDryRun= */ true);
  }
}
