package io.github.csihealth.operator.internal.replace;

import io.github.csihealth.operator.internal.replace.ClusterRequests.Failure;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Runs the reads of checks that are skipped if RBAC forbids them, and collects the missing
 * permissions.
 */
final class OptionalReads {
  private final Set<String> missingPermissions = new TreeSet<>();

  /**
   * Runs the read and returns its result. If RBAC forbids it, notes the permission and returns
   * empty.
   */
  <T> Optional<T> ifAllowed(Supplier<T> read) {
    try {
      return Optional.of(read.get());
    } catch (Failure e) {
      if (!e.isForbidden()) {
        throw e;
      }
      missingPermissions.add(e.permission());
      return Optional.empty();
    }
  }

  /** A sentence to append to the message of a step; empty if nothing was skipped. */
  String skippedChecks() {
    if (missingPermissions.isEmpty()) {
      return "";
    }
    return ". A check was skipped; to enable it, allow " + String.join(" and ", missingPermissions);
  }
}
