apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: csi-health-scaler
rules:
# For the HealthWatcher.
- apiGroups: [""]
  resources: [persistentvolumeclaims, persistentvolumes, pods]
  verbs: [list, watch]
- apiGroups: [storage.k8s.io]
  resources: [csinodes]
  verbs: [list, watch]
# A Role in each namespace of --heartbeat-namespace is enough.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [list, watch]
# For the scaler itself.
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [list, update]
- apiGroups: [""]
  resources: [events]
  verbs: [create]
