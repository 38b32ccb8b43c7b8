# Lets the monitor read the Secrets that volumes name, and send them to the driver when it asks for
# health. Use it after the component beside it:
#
#   components: [<this folder>/../sidecar, <this folder>]
#
# This allows the monitor to get all Secrets of the cluster. If you know their names, use a copy of
# this folder, and delete the patch for the ClusterRole from it. Then grant access in each namespace
# that has such Secrets. Use "kubectl apply -f", since a kustomization may change the namespace:
#
#   apiVersion: rbac.authorization.k8s.io/v1
#   kind: Role
#   metadata: {name: <a new name>, namespace: <namespace of the Secret>}
#   rules:
#     - apiGroups: [""]
#       resources: [secrets]
#       resourceNames: [<name of the Secret>]
#       verbs: [get]
#   ---
#   apiVersion: rbac.authorization.k8s.io/v1
#   kind: RoleBinding
#   metadata: {name: <a new name>, namespace: <namespace of the Secret>}
#   roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: <a new name>}
#   subjects:
#     - kind: ServiceAccount
#       name: <service account of the driver's controller>
#       namespace: <namespace of the driver's controller>
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: Deployment|StatefulSet
      labelSelector: csihealth.github.io/health-monitor!=none
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: any
      spec:
        template:
          spec:
            containers:
              - name: health-monitor
                env:
                  - name: HEALTH_MONITOR_USE_VOLUME_SECRETS
                    value: "true"
  # A container that is patched becomes the first. It belongs behind those of the driver.
  - target:
      kind: Deployment|StatefulSet
      labelSelector: csihealth.github.io/health-monitor!=none
    patch: |
      - op: move
        from: /spec/template/spec/containers/0
        path: /spec/template/spec/containers/-
  # The patch for the ClusterRole, which grants access to all Secrets.
  - target:
      kind: ClusterRole
      labelSelector: app=csi-health-monitor
    patch: |
      - op: add
        path: /rules/-
        value:
          apiGroups: [""]
          resources: [secrets]
          verbs: [get]
