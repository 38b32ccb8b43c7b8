apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: csi-health-remediator
rules:
- apiGroups: [""]
  resources: [persistentvolumes]
  verbs: [get, list, watch, update]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, create, delete]
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [list]
# With --heartbeat-namespace, a Role in each of those namespaces is enough.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [list]
# Optional: without it, a replica counts even if its node reports the backend unreachable.
- apiGroups: [storage.k8s.io]
  resources: [csinodes]
  verbs: [list]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list]
- apiGroups: [""]
  resources: [events]
  verbs: [create]
