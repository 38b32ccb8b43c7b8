# The health monitor as docs/sidecar.md installs it. Its pod does not run, since there is no
# controller manager, but its service account has the rights.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [driver.yaml]
components: [../../../../../../examples/health-monitor/deploy/sidecar]
