package io.github.csihealth.csi.simulation;

/** A program that runs a poller. The settings are copies of defaults from other modules. */
enum Host {
  /** The sidecar of examples/health-monitor. */
  SIDECAR(/* maxCalls= */ 10, /* listInterval= */ 5, /* perVolumeInterval= */ 1),
  /** The runtime's {@code HealthMonitor}, and also the node agent. */
  MONITOR(/* maxCalls= */ 32, /* listInterval= */ 0.5, /* perVolumeInterval= */ 0.5),
  SIDECAR_WITH_ONE_CALL(/* maxCalls= */ 1, /* listInterval= */ 5, /* perVolumeInterval= */ 1);

  final int maxCalls;

  /** The minutes between polls that list. */
  final double listInterval;

  /** The minutes between polls that call each volume. */
  final double perVolumeInterval;

  Host(int maxCalls, double listInterval, double perVolumeInterval) {
    this.maxCalls = maxCalls;
    this.listInterval = listInterval;
    this.perVolumeInterval = perVolumeInterval;
  }
}
