package io.github.csihealth.testkit.conformance;

/**
 * Where a volume is on the driver's node. As in a CSI request, a path is empty if it is unknown.
 *
 * @param publish the path at which the volume is published
 * @param staging the path at which the volume is staged
 */
record NodePaths(String publish, String staging) {
  static final NodePaths UNKNOWN = new NodePaths("", "");
}
