package io.github.csihealth.testkit.internal.apiserver.store;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.DeleteOptions;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.base.StatusCause;
import java.util.List;
import java.util.Set;

/**
 * Checks the UID and the resource version that a write names, to reject a write that is meant for
 * another object, or for another version of the object. Each method throws {@link ApiException}.
 */
final class WritePreconditions {
  /** The built-in resources that reject an update without a resource version. */
  private static final Set<String> REQUIRE_RESOURCE_VERSION =
      Set.of(
          "csidrivers.storage.k8s.io",
          "csinodes.storage.k8s.io",
          "csistoragecapacities.storage.k8s.io",
          "leases.coordination.k8s.io",
          "poddisruptionbudgets.policy",
          "volumeattachments.storage.k8s.io");

  private WritePreconditions() {}

  /** Rejects an apply that would create an object but names a UID, since that object is gone. */
  static void requireNoUid(ObjectKey key, ObjectNode configuration) {
    String uid = Json.metadata(configuration, "uid");
    if (!uid.isEmpty()) {
      throw ApiException.conflict(key, "uid mismatch: no object has the applied uid " + uid);
    }
  }

  static void checkUid(ObjectKey key, ObjectNode old, ObjectNode changed) {
    requireMatchIfGiven(key, old, changed, "uid");
  }

  static void checkResourceVersion(ObjectKey key, ObjectNode old, ObjectNode changed) {
    boolean isRequired =
        REQUIRE_RESOURCE_VERSION.contains(key.type().fullName()) || key.type().isCustom();
    if (isRequired && Json.metadata(changed, "resourceVersion").isEmpty()) {
      throw ApiException.invalid(
          key,
          List.of(
              StatusCause.invalid(
                  "metadata.resourceVersion", /* value= */ "", "must be specified for an update")));
    }
    requireMatchIfGiven(key, old, changed, "resourceVersion");
  }

  static void checkDeletion(ObjectKey key, ObjectNode old, DeleteOptions options) {
    options.uid().ifPresent(uid -> requireMatch(key, old, "uid", uid));
    options
        .resourceVersion()
        .ifPresent(version -> requireMatch(key, old, "resourceVersion", version));
  }

  private static void requireMatchIfGiven(
      ObjectKey key, ObjectNode old, ObjectNode changed, String field) {
    String expected = Json.metadata(changed, field);
    if (!expected.isEmpty()) {
      requireMatch(key, old, field, expected);
    }
  }

  private static void requireMatch(ObjectKey key, ObjectNode old, String field, String expected) {
    String actual = Json.metadata(old, field);
    if (!expected.equals(actual)) {
      throw ApiException.conflict(
          key,
          "the object has been modified; please apply your changes to the latest version and try again: %s is %s, not %s"
              .formatted(field, actual, expected));
    }
  }
}
