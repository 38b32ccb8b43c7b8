apiVersion: v2
name: csi-health-node
description: Reports broken mounts of CSI volumes on each node, with any CSI driver
version: 0.6.0
appVersion: 0.1.0-SNAPSHOT
kubeVersion: ">=1.30.0-0"
home: https://github.com/csihealth/csi-health-sdk
