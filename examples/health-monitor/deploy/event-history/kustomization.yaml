# Lets the monitor list Events at startup. It then announces a recovery that happened while it was
# down, even on a cluster that stores no health. Use it after the component beside it:
#
#   components: [<this folder>/../sidecar, <this folder>]
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: ClusterRole
      labelSelector: app=csi-health-monitor
    patch: |
      - op: add
        path: /rules/-
        value:
          apiGroups: [""]
          resources: [events]
          verbs: [list]
