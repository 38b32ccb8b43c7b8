# The alerts for the sidecar and the node agent, and a PodMonitor for the agent. They need the Prometheus
# Operator. Without the agent, also set a namespace that exists. In your kustomization.yaml:
#
#   resources: [<this folder>]
#   labels: [{pairs: {<a label that your Prometheus selects>: <its value>}}]
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - monitoring.yaml
