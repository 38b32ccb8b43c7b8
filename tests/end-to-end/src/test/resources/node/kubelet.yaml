apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates:
  CSIVolumeHealth: $GATE
# The time between two health calls.
volumeStatsAggPeriod: 200ms
containerRuntimeEndpoint: unix://$FOLDER/containerd.sock
podLogsDir: $FOLDER/logs
volumePluginDir: $FOLDER/flexvolume

# It serves its metrics to this machine, and nothing else.
enableServer: false
address: 127.0.0.1
readOnlyPort: $PORT
healthzPort: 0

# It runs on machines with little disk left, and in containers.
imageGCHighThresholdPercent: 100
evictionHard:
  memory.available: 0%
  nodefs.available: 0%
  imagefs.available: 0%
failSwapOn: false
failCgroupV1: false
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
makeIPTablesUtilChains: false
oomScoreAdj: 0
