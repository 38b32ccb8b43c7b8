# An example of a whole driver with the sidecar. To add the sidecar to your own, see docs/sidecar.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: csi-health
resources:
  - namespace.yaml
  - driver.yaml
components:
  - sidecar
images:
  - name: csi-driver
    newTag: latest
  - name: health-monitor
    newTag: latest
