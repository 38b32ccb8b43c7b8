package io.github.csihealth.reconcile.internal.safety;

import java.util.stream.Stream;

/**
 * The phrases that name a cause which waiting does not end.
 *
 * <p>Some reasons cover both such causes and ordinary waits, and callers rely on the reasons and
 * delays as they are. Only the message differs, so each of those messages is built from a phrase
 * here.
 */
public final class LastingCauses {
  public static final String STALE_HEALTH = "The health is stale";
  public static final String FORBIDDEN_READ = "RBAC does not allow";
  public static final String STALLED_OTHER = "That replacement shows no recent progress";

  /** How the problem of any response with this status is described. */
  private static final String FORBIDDEN_REQUEST = "the API server returned 403";

  private LastingCauses() {}

  public static boolean isNamedIn(String message) {
    return Stream.of(STALE_HEALTH, FORBIDDEN_READ, STALLED_OTHER, FORBIDDEN_REQUEST)
        .anyMatch(message::contains);
  }
}
