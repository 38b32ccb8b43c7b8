package io.github.csihealth.testkit.internal.pods;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

/** Where a scheduled pod is in its lifecycle: its phase, conditions and container statuses. */
public enum PodState {
  READY("Running", "the pod is Running and ready"),
  CRASH_LOOPING("Running", "the pod is not ready, and its containers are in CrashLoopBackOff"),
  WAITING_FOR_MOUNT("Pending", "the pod is Pending, as after a failed mount"),
  INITIALIZING("Pending", "the pod is Pending, and runs its init containers"),
  REBOOTED("Running", "the pod waits for a new sandbox, as after a reboot"),
  TERMINATING("Running", "the pod is terminating"),
  SUCCEEDED("Succeeded", "the pod has succeeded"),
  FAILED("Failed", "the pod has failed");

  private static final String STARTED = "2023-01-01T00:00:00Z";
  private static final String ENDED = "2026-01-01T00:00:00Z";

  private static final int CRASH_LOOP_RESTARTS = 7;

  private enum ContainerKind {
    APP,
    INIT,
    /** An init container with a {@code restartPolicy}, which keeps running beside the app. */
    SIDECAR
  }

  private final String phase;
  private final String description;

  PodState(String phase, String description) {
    this.phase = phase;
    this.description = description;
  }

  public String description() {
    return description;
  }

  /** Returns whether the pod is running, in the sense of {@code Pod.isRunning}. */
  public boolean isRunning() {
    return this == READY || this == CRASH_LOOPING;
  }

  /** Returns whether the pod has ended, so that the kubelet has unmounted its volumes. */
  public boolean isFinished() {
    return this == SUCCEEDED || this == FAILED;
  }

  /** Puts a pod with a complete spec into this state. It keeps the health in the pod's status. */
  public void applyTo(ObjectNode pod) {
    if (this == INITIALIZING) {
      PodManifests.getOrAddInitContainer(pod, "restore");
    }
    if (this == TERMINATING) {
      ObjectNode metadata = pod.withObject("/metadata");
      metadata.put("deletionTimestamp", ENDED).put("deletionGracePeriodSeconds", 30);
      metadata.putArray("finalizers").add("example.com/backup");
    }
    if (isFinished()) {
      pod.withObject("/spec").put("restartPolicy", "Never");
    }
    ObjectNode status = pod.withObject("/status").put("phase", phase);
    status.put("hostIP", "192.0.2.1").put("startTime", STARTED).put("qosClass", "BestEffort");
    setConditions(status, pod.path("spec"));
    setContainerStatuses(pod, "initContainers", "initContainerStatuses");
    setContainerStatuses(pod, "containers", "containerStatuses");
  }

  private void setConditions(ObjectNode status, JsonNode spec) {
    boolean isInitialized = !spec.has("initContainers") || !phase.equals("Pending");
    ArrayNode conditions = status.putArray("conditions");
    addCondition(conditions, "PodReadyToStartContainers", !waitsForSandbox() && !isFinished());
    addCondition(conditions, "Initialized", isInitialized);
    addCondition(conditions, "Ready", this == READY);
    addCondition(conditions, "ContainersReady", this == READY);
    addCondition(conditions, "PodScheduled", /* holds= */ true);
  }

  private boolean waitsForSandbox() {
    return this == WAITING_FOR_MOUNT || this == REBOOTED;
  }

  private static void addCondition(ArrayNode conditions, String type, boolean holds) {
    conditions
        .addObject()
        .put("type", type)
        .put("status", holds ? "True" : "False")
        .put("lastTransitionTime", STARTED);
  }

  private void setContainerStatuses(ObjectNode pod, String specField, String statusField) {
    pod.withObject("/status").remove(statusField);
    for (JsonNode container : pod.path("spec").path(specField)) {
      ObjectNode status = pod.withArray("/status/" + statusField).addObject();
      status.put("name", container.path("name").asText());
      status.put("image", container.path("image").asText()).put("imageID", "");
      status.put("ready", this == READY);
      status.put("restartCount", this == CRASH_LOOPING ? CRASH_LOOP_RESTARTS : 0);
      setContainerState(status, kindOf(container, specField));
    }
  }

  private static ContainerKind kindOf(JsonNode container, String specField) {
    if (!specField.equals("initContainers")) {
      return ContainerKind.APP;
    }
    return container.has("restartPolicy") ? ContainerKind.SIDECAR : ContainerKind.INIT;
  }

  private void setContainerState(ObjectNode status, ContainerKind kind) {
    ObjectNode state = status.putObject("state");
    if (waitsForSandbox()) {
      state.putObject("waiting").put("reason", "ContainerCreating");
      return;
    }
    if (this == INITIALIZING && kind == ContainerKind.APP) {
      state.putObject("waiting").put("reason", "PodInitializing");
      return;
    }
    status.put("containerID", "containerd://" + status.path("name").asText());
    boolean hasCompleted = kind == ContainerKind.INIT && this != INITIALIZING;
    if (hasCompleted || this == SUCCEEDED) {
      state.putObject("terminated").put("exitCode", 0).put("reason", "Completed");
    } else if (this == FAILED) {
      state.putObject("terminated").put("exitCode", 1).put("reason", "Error");
    } else if (this == CRASH_LOOPING) {
      state.putObject("waiting").put("reason", "CrashLoopBackOff");
    } else {
      state.putObject("running").put("startedAt", STARTED);
    }
  }
}
