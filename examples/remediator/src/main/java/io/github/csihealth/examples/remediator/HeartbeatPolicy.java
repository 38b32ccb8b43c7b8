package io.github.csihealth.examples.remediator;

import static com.google.common.base.Preconditions.checkArgument;

import java.util.Set;

/**
 * Whose word the remediator takes that the stored health is current.
 *
 * @param trustedNamespaces the namespaces of trusted heartbeat Leases; if empty, a Lease in any
 *     namespace can block a replacement
 * @param driversWithoutHeartbeat the CSI drivers whose health counts without a heartbeat
 */
record HeartbeatPolicy(Set<String> trustedNamespaces, Set<String> driversWithoutHeartbeat) {

  /** The syntax of a namespace name. */
  private static final String DNS_LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";

  /** The syntax of a CSI driver's name. */
  private static final String DRIVER_NAME = "(?i)[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?";

  HeartbeatPolicy {
    trustedNamespaces = Set.copyOf(trustedNamespaces);
    driversWithoutHeartbeat = Set.copyOf(driversWithoutHeartbeat);
    for (String namespace : trustedNamespaces) {
      checkArgument(
          namespace.matches(DNS_LABEL),
          "--heartbeat-namespace must name one namespace, not \"%s\"",
          namespace);
    }
    for (String driver : driversWithoutHeartbeat) {
      checkArgument(
          driver.matches(DRIVER_NAME),
          "--trust-without-heartbeat must name one CSI driver, not \"%s\"",
          driver);
    }
  }

  /** Whether neither a namespace nor a driver is trusted, which only a dry run allows. */
  boolean trustsNothing() {
    return trustedNamespaces.isEmpty() && driversWithoutHeartbeat.isEmpty();
  }
}
