apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: csi-health-scaler
rules:
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [list]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [list, update]
- apiGroups: [""]
  resources: [events]
  verbs: [create]
