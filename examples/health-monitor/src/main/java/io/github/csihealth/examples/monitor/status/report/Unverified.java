package io.github.csihealth.examples.monitor.status.report;

import io.github.csihealth.examples.monitor.status.inventory.Cause;

/**
 * Why no monitor verifies a volume.
 *
 * @param node empty unless it is about a node agent
 * @param detail such as the agent's message; may be empty
 */
record Unverified(Cause cause, String node, String detail) {

  static Unverified because(Cause cause) {
    return new Unverified(cause, /* node= */ "", /* detail= */ "");
  }

  static Unverified onNode(Cause cause, String node) {
    return new Unverified(cause, node, /* detail= */ "");
  }
}
