apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: csi-health-scaler
rules:
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [list]
# Optional: without it, any Terminating PVC of the namespace blocks a scale-down during a rollout or rollback.
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [list, update]
- apiGroups: [""]
  resources: [events]
  verbs: [create]
