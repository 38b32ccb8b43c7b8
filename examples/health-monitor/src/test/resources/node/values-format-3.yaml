# Every value of the chart in commit 0b0a909, none at its default. Users hold such files, so never change this one.
image: {repository: example.com/monitor, tag: 20260101, pullPolicy: Never}
imagePullSecrets: [{name: registry}]
kubeletDir: /data/kubelet/
checkInterval: 1m
annotatePods: true
writeProbe: true
privileged: true
seLinuxOptions: {type: spc_t}
driverSockets: [{name: disk.example.com, path: /run/disk/csi.sock}]
excludeDrivers: [secrets.example.com]
excludeLabels: [scratch, tier=test]
extraArgs: [--v=2]
port: 9999
resources: {requests: {cpu: 20m, memory: 150Mi}, limits: {memory: 300Mi}}
priorityClassName: system-node-critical
nodeSelector: {pool: storage}
tolerations: [{key: storage, operator: Exists}]
podAnnotations: {prometheus.io/scrape: "true"}
podMonitor: {enabled: true, labels: {release: pods}}
prometheusRule: {enabled: true, labels: {release: rules}}
