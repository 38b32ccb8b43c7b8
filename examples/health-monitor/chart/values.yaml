# For a parent chart, with "condition: csi-health-node.enabled". The chart itself ignores it.
enabled: true

# Required: the image that you built from the health monitor's Dockerfile.
image:
  repository: ""
  tag: latest
  # For example sha256:0123…; replaces the tag.
  digest: ""
  pullPolicy: IfNotPresent
# For example [{name: registry-credentials}].
imagePullSecrets: []

# The kubelet's --root-dir, with symbolic links resolved. k0s has /var/lib/k0s/kubelet, and MicroK8s
# /var/snap/microk8s/common/var/lib/kubelet.
kubeletDir: /var/lib/kubelet
checkInterval: 30s
# Lets the agent read the mount table of each container. Without it, a mount that is replaced while the agent
# is down goes unnoticed.
hostPID: true
# Adds list on events, to announce a repair that happened while the agent was down, and to
# read why a pod waits for its volume.
eventHistory: true
# Stores health in a pod annotation. Adds patch on pods/status, and an admission policy to confine it.
annotatePods: false
# Also writes a temporary file to each writable volume. Adds the DAC_OVERRIDE capability.
writeProbe: false
# Runs a privileged container, which also reads a block of each device.
privileged: false
# Where SELinux is enforcing: {type: spc_t}.
seLinuxOptions: {}
# Their fields replace the chart's own, but capabilities can only be added.
# The agent must run as root. With hostPID its group is 65533, which closes
# the processes of other containers to it. For FUSE mounts without allow_other, set runAsGroup: 0.
securityContext: {}
podSecurityContext: {}

# Node plugins to poll, with the socket's path on the host. For example
# [{name: rbd.csi.ceph.com, path: /var/lib/kubelet/plugins/rbd.csi.ceph.com/csi.sock}].
driverSockets: []
# Names of CSI drivers whose volumes are not checked.
excludeDrivers: []
# Labels, as KEY or KEY=VALUE, of pods and PVCs that are not checked.
excludeLabels: []
# Other flags of "health-monitor node", for example [--logging-format=json].
extraArgs: []
# More environment variables, for example [{name: JAVA_OPTS, value: -Xmx200m}].
env: []

# Serves /metrics, /healthz and /readyz.
port: 9830
resources:
  requests:
    cpu: 10m
    memory: 140Mi
  limits:
    memory: 256Mi
# With system-node-critical, the agent preempts other pods on a full node.
priorityClassName: ""
nodeSelector:
  kubernetes.io/os: linux
tolerations:
  - operator: Exists
# Fargate and virtual nodes cannot run the agent. Your own nodeSelectorTerms replace these.
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
        - matchExpressions:
            - {key: eks.amazonaws.com/compute-type, operator: NotIn, values: [fargate]}
            - {key: type, operator: NotIn, values: [virtual-kubelet]}
# The default is a rolling update of 10% of the nodes at a time.
updateStrategy: {}
podAnnotations: {}
podLabels: {}

# Both need the Prometheus Operator. Set the labels that your Prometheus selects.
podMonitor:
  enabled: false
  labels: {}
  # For example 30s. The defaults are those of your Prometheus.
  interval: ""
  scrapeTimeout: ""
# The alerts of volume-alerts.yaml, which cover both the agent and the sidecar.
prometheusRule:
  enabled: false
  labels: {}
  # The address of your copy of docs/alerts.md, for the alerts' runbook_url.
  runbookUrl: ""
  # Names of alerts to leave out, for example [CsiVolumeUnknown].
  disabledAlerts: []

# Lets only these peers reach the agent, and only its port. For example
# [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}].
# With none, only the node itself can, which is enough for the probes.
networkPolicy:
  enabled: false
  from: []
