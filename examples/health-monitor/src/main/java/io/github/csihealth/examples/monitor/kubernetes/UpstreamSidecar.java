package io.github.csihealth.examples.monitor.kubernetes;

/** What csi-external-health-monitor-controller leaves in a cluster. */
public final class UpstreamSidecar {

  private UpstreamSidecar() {}

  /** Its Lease. It keeps upper-case letters, so for some drivers it is not a valid object name. */
  public static String leaseName(String driver) {
    String name = "external-health-monitor-leader-" + driver.replaceAll("[^a-zA-Z0-9]", "-");
    return name.endsWith("-") ? name + "X" : name;
  }
}
