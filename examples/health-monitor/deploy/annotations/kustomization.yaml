# Lets the monitor store health in PVC annotations while the CSIVolumeHealth feature gate is
# disabled. Use it after the component beside it:
#
#   components: [<this folder>/../sidecar, <this folder>]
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
                  - name: HEALTH_MONITOR_ANNOTATE_CLAIMS
                    value: "true"
  # A container that is patched becomes the first. It belongs behind those of the driver.
  - target:
      kind: Deployment|StatefulSet
      labelSelector: csihealth.github.io/health-monitor!=none
    patch: |
      - op: move
        from: /spec/template/spec/containers/0
        path: /spec/template/spec/containers/-
  - target:
      kind: ClusterRole
      labelSelector: app=csi-health-monitor
    patch: |
      - op: add
        path: /rules/-
        value:
          apiGroups: [""]
          resources: [persistentvolumeclaims]
          verbs: [patch]
