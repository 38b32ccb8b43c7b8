apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: database-operator}
rules:
  # For the HealthWatcher.
  - apiGroups: [""]
    resources: [persistentvolumeclaims, persistentvolumes, pods]
    verbs: [list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [csinodes]
    verbs: [list, watch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases] # A Role in each trusted namespace is enough.
    verbs: [list, watch]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [list]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list]
  # For the VolumeReplacer.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, delete]
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # For the operator itself.
  - apiGroups: [example.com]
    resources: [databases, databases/status]
    verbs: [get, list, watch, patch]
  - apiGroups: [""]
    resources: [persistentvolumeclaims, pods]
    verbs: [get, create]
  - apiGroups: [""]
    resources: [services]
    verbs: [get, create, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: database-operator, namespace: storage}
---
# With WATCH_NAMESPACE, replace this with the bindings that the README lists.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: database-operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: database-operator}
subjects: [{kind: ServiceAccount, name: database-operator, namespace: storage}]
