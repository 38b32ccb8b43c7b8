# For an operator with WATCH_NAMESPACE: what has no namespace. Bind this with a ClusterRoleBinding.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: database-operator-volumes}
rules:
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [list, watch, get, update] # Without them, no volume is replaced.
  - apiGroups: [storage.k8s.io]
    resources: [csinodes]
    verbs: [list, watch] # Without them, the condition is Unknown instead of True.
