package io.github.csihealth.csi.simulation;

/** A program that runs a poller, with its default settings. */
enum Host {
  SIDECAR(10, 5, 1),
  /** {@code HealthMonitor}, and also the node agent. */
  MONITOR(32, 0.5, 0.5),
  SIDECAR_WITH_ONE_CALL(1, 5, 1);

  final int maxCalls;
  final double listInterval;
  final double perVolumeInterval;

  Host(int maxCalls, double listInterval, double perVolumeInterval) {
    this.maxCalls = maxCalls;
    this.listInterval = listInterval;
    this.perVolumeInterval = perVolumeInterval;
  }
}
