package io.github.csihealth.examples.monitor.status.inventory;

import com.google.common.base.CaseFormat;

/**
 * Why health is unknown, with the next step to take. The order matters: if the mounts of a volume
 * have several causes, the one that is declared first is reported.
 *
 * <p>A text can have placeholders. {@link #explain} fills in <code>{nodes}</code> and <code>
 * {detail}</code>, and {@link Gap#about} fills in <code>{subjects}</code>. A cause without a text
 * gets one from the code that creates its gap.
 */
public enum Cause {
  CHECK_FAILED("The node agent on {nodes} cannot check them ({detail}). Read its log."),
  AGENT_STOPPED("The node agent on {nodes} no longer renews its Lease. Check its pod."),
  NO_AGENT_REPORT(
      """
      The node agent on {nodes} does not publish what it checks; its log says why. If it lacks \
      permissions, grant it create and patch on leases.coordination.k8s.io in its namespace, as \
      the chart does. With --heartbeat-namespace, name that namespace too.\
      """),
  NO_AGENT(
      "No node agent runs on {nodes}. Check the DaemonSet's nodeSelector, tolerations and pods."),
  EXCLUDED(
      "They are excluded from the node agent's checks by {detail}. Remove that, or pass --accept-gap=excluded."),
  NOT_CHECKABLE(
      "They are not checkable: {detail}. Install the sidecar if the driver reports health, or pass --accept-gap=not-checkable."),
  NOT_CHECKED_YET(
      "The node agent on {nodes} has not checked them yet. Retry after its next round."),
  NOT_MOUNTED_YET(
      "They are not mounted yet: their pods are starting, or wait for a volume. Retry once they run."),
  /** Never makes a report incomplete. */
  JUST_STARTED("Their pods have only just started, and are checked in the agent's next round."),
  TERMINATING(
      "Their pods are terminating, so node agents no longer check them. Retry once those are gone."),
  NOT_MOUNTED(
      "They are not mounted by any pod, so node agents cannot check them. Install the sidecar if the driver reports health, or pass --accept-gap=not-mounted."),
  NO_MONITOR(
      "No sidecar and no node agent has a Lease. Install the sidecar if the driver reports health, otherwise the node agent."),
  NOT_CSI(
      "Only CSI volumes are monitored. Run health-monitor check on their mounts, and pass --accept-gap=not-csi."),
  IN_TREE(
      """
      They have in-tree PVs, which no sidecar polls, so they are verified only while a running \
      pod has them mounted and a node agent checks it. Install the node agent if it is \
      missing, or pass --accept-gap=in-tree.\
      """),
  NOT_CONFIRMED(
      "The sidecar has not confirmed them: they are new or excluded, their health is not stored, or polls or writes fail. Check its log."),
  NO_HEARTBEAT(
      """
      A sidecar holds the leader election Lease but has no heartbeat. If it is \
      csi-external-health-monitor-controller, that is normal, and nothing shows whether its \
      calls succeed: pass --accept-gap=no-heartbeat. If it is this project's, \
      grant it access to the heartbeat Lease.\
      """),
  UPSTREAM_SIDECAR(
      """
      csi-external-health-monitor-controller writes their health. It has no heartbeat, so a \
      PVC without a condition may be one that it has failed to check, and AGE starts again \
      with each new message. Watch its pod and its log, and pass \
      --accept-gap=upstream-sidecar.\
      """),
  UNATTRIBUTED_SIDECAR(
      """
      csi-external-health-monitor-controller runs in {detail}, but neither a Lease nor a PVC \
      shows that it monitors this driver. If it does, set its --leader-election. Otherwise \
      install a sidecar or the node agent.\
      """),
  SIDECAR_STOPPED("The sidecar no longer renews its Lease. Check its pod and its driver."),
  INCOMPLETE_INPUT("Include Leases, PVs and pods to see what monitors them."),
  WAITING_FOR_VOLUME,
  WAITING_FOR_UNMOUNT(
      "Pods cannot terminate: {subjects}. A volume may fail to unmount, or the node is down. Read the logs of the kubelet and the driver's node plugin."
          + NextSteps.IF_NODE_IS_LOST),
  EVENTS_ONLY,
  BACKEND_NOT_LISTED(
      "The storage backend is unhealthy on node {subjects}. Omit --namespace and --selector to list its conditions."),
  NO_LEASE_IN_NAMESPACE,
  NO_PVCS("No PVC was found. Check the input, context, namespace and selector."),
  NOT_READ,
  LOST("Lost PVCs are not monitored: {subjects}. Restore their PVs."),
  INVALID,
  WATCH_DOWN,
  /** An error that makes the command fail, and so cannot be accepted. */
  ERROR;

  private final String text;

  Cause() {
    this("");
  }

  Cause(String text) {
    this.text = text;
  }

  /** Returns the text with its placeholders; empty if this cause has no text of its own. */
  public String text() {
    return text;
  }

  /**
   * Whether an agent should check the volume but fails to. A sidecar does not compensate for that.
   */
  public boolean isAgentFailure() {
    return this == CHECK_FAILED || this == AGENT_STOPPED || this == NO_AGENT_REPORT;
  }

  public String explain(String nodes, String detail) {
    return text.replace("{nodes}", nodes).replace("{detail}", detail);
  }

  /** Returns the name in the output and for {@code --accept-gap}, such as {@code not-mounted}. */
  public String key() {
    return CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.LOWER_HYPHEN, name());
  }
}
