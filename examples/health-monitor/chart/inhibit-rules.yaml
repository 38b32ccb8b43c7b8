# Alertmanager rules that send one notification where several alerts are about one fault.
# Add them to the inhibit_rules of your alertmanager.yaml. A label that both alerts lack counts as equal.
inhibit_rules:
  # A pod's alert mutes that of its PVC.
  - source_matchers: ['alertname =~ "NodeVolume(Inaccessible|Degraded)"']
    target_matchers: ['alertname =~ "NodeClaim(Inaccessible|Degraded)"']
    equal: [cluster, namespace, exported_namespace, persistentvolumeclaim, status]

  # The node agent's alert, which resolves later, mutes the sidecar's for the same PVC and status.
  - source_matchers: ['alertname = "NodeVolumeDataLoss"', 'exported_namespace = ""']
    target_matchers: ['alertname = "VolumeHealthDataLoss"']
    equal: [cluster, namespace, persistentvolumeclaim]
  - source_matchers: ['alertname =~ "Node(Volume|Claim)Inaccessible"', 'exported_namespace = ""']
    target_matchers: ['alertname = "VolumeHealthInaccessible"']
    equal: [cluster, namespace, persistentvolumeclaim]
  - source_matchers: ['alertname =~ "Node(Volume|Claim)Degraded"', 'exported_namespace = ""']
    target_matchers: ['alertname = "VolumeHealthDegraded"']
    equal: [cluster, namespace, persistentvolumeclaim]

  # The same where the PVC's namespace is in exported_namespace, as on OpenShift.
  - source_matchers: ['alertname = "NodeVolumeDataLoss"', 'exported_namespace != ""']
    target_matchers: ['alertname = "VolumeHealthDataLoss"']
    equal: [cluster, exported_namespace, persistentvolumeclaim]
  - source_matchers: ['alertname =~ "Node(Volume|Claim)Inaccessible"', 'exported_namespace != ""']
    target_matchers: ['alertname = "VolumeHealthInaccessible"']
    equal: [cluster, exported_namespace, persistentvolumeclaim]
  - source_matchers: ['alertname =~ "Node(Volume|Claim)Degraded"', 'exported_namespace != ""']
    target_matchers: ['alertname = "VolumeHealthDegraded"']
    equal: [cluster, exported_namespace, persistentvolumeclaim]
