# Superseded by the component sidecar, which works with more drivers, and gives each its own
# roles. Here they share them: if you delete one driver, apply the others again.
#
# Adds the health monitor to the controller Deployment of a CSI driver. In your kustomization.yaml:
#
#   resources: [your-driver.yaml]
#   components: [<this folder>]
#   images: [{name: health-monitor, newName: <your image>}]
#
# There must be one Deployment, with a namespace, a serviceAccountName, and a volume socket-dir in
# which the driver has its csi.sock.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - rbac.yaml
patches:
  # Annotations that the pods have already stay as they are. To select by them, the Deployment has
  # the metadata of its pods for a while.
  - target:
      kind: Deployment
    patch: |
      - {op: copy, from: /metadata, path: /own}
      - {op: copy, from: /spec/template/metadata, path: /metadata}
      - {op: copy, from: /own/name, path: /metadata/name}
  - target:
      kind: Deployment
      annotationSelector: "!prometheus.io/scrape,!prometheus.io/port"
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: any
      spec:
        template:
          metadata:
            annotations:
              prometheus.io/scrape: "true"
              prometheus.io/port: "8080"
  # The monitor becomes the first container. "kubectl logs" and "exec" go to the driver all the same.
  - target:
      kind: Deployment
      annotationSelector: "!kubectl.kubernetes.io/default-container"
    patch: |
      - op: copy
        from: /spec/template/spec/containers/0/name
        path: /spec/template/metadata/annotations/kubectl.kubernetes.io~1default-container
  - target:
      kind: Deployment
    patch: |
      - {op: move, from: /own, path: /metadata}
  - path: sidecar.yaml
    target:
      kind: Deployment
replacements:
  # The rights go to the account that the Deployment runs as. The bindings have its name in theirs,
  # so that another driver can have its own.
  - source: {kind: Deployment, fieldPath: spec.template.spec.serviceAccountName}
    targets:
      - select: {kind: ClusterRoleBinding, labelSelector: app=csi-health-monitor}
        fieldPaths: [subjects.0.name]
      - select: {kind: ClusterRoleBinding, labelSelector: app=csi-health-monitor}
        fieldPaths: [metadata.name]
        options: {delimiter: ":", index: 2}
      - select: {kind: RoleBinding, labelSelector: app=csi-health-monitor}
        fieldPaths: [subjects.0.name]
      - select: {kind: RoleBinding, labelSelector: app=csi-health-monitor}
        fieldPaths: [metadata.name]
        options: {delimiter: ":", index: 1}
  - source: {kind: Deployment, fieldPath: metadata.namespace}
    targets:
      - select: {kind: ClusterRoleBinding, labelSelector: app=csi-health-monitor}
        fieldPaths: [subjects.0.namespace]
      - select: {kind: ClusterRoleBinding, labelSelector: app=csi-health-monitor}
        fieldPaths: [metadata.name]
        options: {delimiter: ":", index: 1}
      - select: {kind: RoleBinding, labelSelector: app=csi-health-monitor}
        fieldPaths: [subjects.0.namespace, metadata.namespace]
      - select: {kind: Role, labelSelector: app=csi-health-monitor}
        fieldPaths: [metadata.namespace]
