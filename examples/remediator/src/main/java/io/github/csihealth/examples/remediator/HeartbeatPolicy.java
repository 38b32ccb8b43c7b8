package io.github.csihealth.examples.remediator;

import static com.google.common.base.Preconditions.checkArgument;

import java.util.Set;

/**
 * Which heartbeat Leases are trusted, and whether one is required.
 *
 * @param trustedNamespaces the namespaces of trusted Leases; if empty, a Lease in any namespace can
 *     block a replacement
 * @param isRequired whether a missing heartbeat also blocks a replacement
 */
record HeartbeatPolicy(Set<String> trustedNamespaces, boolean isRequired) {

  /** The syntax of a namespace name. */
  private static final String DNS_LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";

  HeartbeatPolicy {
    trustedNamespaces = Set.copyOf(trustedNamespaces);
    for (String namespace : trustedNamespaces) {
      checkArgument(
          namespace.matches(DNS_LABEL),
          "--heartbeat-namespace must name one namespace, not \"%s\"",
          namespace);
    }
    checkArgument(
        !isRequired || !trustedNamespaces.isEmpty(),
        "--require-heartbeat needs --heartbeat-namespace=<namespace of the health monitor>,"
            + " because tenants can create Leases in their own namespaces");
  }
}
