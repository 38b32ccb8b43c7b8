# Prometheus rules for the node agent and the kubelet. The chart's PrometheusRule includes this file.
# The recording rules drop the reason, so that a new one does not restart an alert, and
# keep_firing_for bridges a restart of the agent. inhibit-rules.yaml removes duplicates.
groups:
  - name: node-volume-health
    rules:
      # Each pod's faults, without the reasons that are normal. Without honorLabels, the workload is
      # in exported_*; exported_namespace stays because OpenShift overwrites namespace in each rule.
      - record: pod_volume:volume_health:max
        expr: >-
          max by (node, namespace, exported_namespace, pod, volume, persistentvolumeclaim, driver_name, status) (
            label_replace(
              label_replace(csi_health_node_volume_status{reason!~"MountedInGuest|MountSourceReplaced|VolumeInUse"}, "namespace", "$1", "exported_namespace", "(.+)"),
              "pod", "$1", "exported_pod", "(.+)"
            )
          )
      # The PVC has the fault in some pod.
      - record: claim:node_volume_health:max
        expr: max without (node, pod, volume, driver_name) (pod_volume:volume_health:max{persistentvolumeclaim!=""})
      # The alerts that are firing for a PVC, if none of their pods has the fault any more.
      - record: pod_volume:earlier_alert:max
        expr: >-
          max by (node, namespace, exported_namespace, pod, volume, persistentvolumeclaim, driver_name, status) (
            ALERTS{alertstate="firing", alertname=~"NodeVolume(DataLoss|Inaccessible|Degraded|Unknown)", persistentvolumeclaim!=""}
          )
          unless on (namespace, exported_namespace, persistentvolumeclaim, status) (
            ALERTS{alertstate="firing", alertname=~"NodeVolume(DataLoss|Inaccessible|Degraded|Unknown)"}
            and on (node, namespace, exported_namespace, pod, volume, persistentvolumeclaim, driver_name, status) pod_volume:volume_health:max
          )
      # An alert follows its PVC: it goes on while a later pod has the fault, and that pod raises no other.
      - record: pod_volume:alerting:max
        expr: >-
          (
            pod_volume:volume_health:max
            unless on (namespace, exported_namespace, persistentvolumeclaim, status) pod_volume:earlier_alert:max
            unless on (namespace, exported_namespace, persistentvolumeclaim, status) ALERTS{alertstate="firing", alertname=~"NodeClaim(Inaccessible|Degraded)"}
          )
          or (pod_volume:earlier_alert:max and on (namespace, exported_namespace, persistentvolumeclaim, status) claim:node_volume_health:max)
      # From the agent or the kubelet. The kubelet's series has a node only if Prometheus adds it.
      - record: node_driver:storage_health:max
        expr: >-
          max by (node, driver_name, status) (
            csi_health_node_storage_status
            or csi_node_storage_health_status{node=~".+"}
            or label_replace(csi_node_storage_health_status{node=""}, "node", "$1", "instance", "(.+)")
          )
      - alert: NodeVolumeDataLoss
        expr: pod_volume:alerting:max{status="DataLoss"} == 1
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          summary: Volume {{ $labels.volume }}{{ with $labels.persistentvolumeclaim }} (PVC {{ . }}){{ end }} of pod {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.pod }} has lost data
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodevolumedataloss
      - alert: NodeVolumeInaccessible
        expr: pod_volume:alerting:max{status="Inaccessible"} == 1
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          summary: Volume {{ $labels.volume }}{{ with $labels.persistentvolumeclaim }} (PVC {{ . }}){{ end }} of pod {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.pod }} is inaccessible
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodevolumeinaccessible
      - alert: NodeVolumeDegraded
        expr: pod_volume:alerting:max{status="Degraded"} == 1
        for: 15m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: Volume {{ $labels.volume }}{{ with $labels.persistentvolumeclaim }} (PVC {{ . }}){{ end }} of pod {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.pod }} is degraded
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodevolumedegraded
      - alert: NodeVolumeUnknown
        expr: pod_volume:alerting:max{status="Unknown"} == 1
        for: 15m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: Volume {{ $labels.volume }}{{ with $labels.persistentvolumeclaim }} (PVC {{ . }}){{ end }} of pod {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.pod }} cannot be checked
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodevolumeunknown
      # The PVC has the fault, and no pod's alert says so.
      - record: claim:node_volume_health:unreported
        expr: >-
          claim:node_volume_health:max
          unless on (namespace, exported_namespace, persistentvolumeclaim, status) ALERTS{alertstate="firing", alertname=~"NodeVolume(Inaccessible|Degraded)"}
      # The PVC has the fault again, after it ended twice in half an hour. The offset lets a quick flicker pass.
      - record: claim:node_volume_health:recurring
        expr: >-
          claim:node_volume_health:unreported
          and count_over_time((claim:node_volume_health:max offset 30s unless claim:node_volume_health:max)[30m:30s] offset 3m) >= 2
      - alert: NodeClaimInaccessible
        # The fault keeps coming back, or has been there for most of 7 minutes without its pod having it long enough in a row.
        # Once firing, it goes on while the fault lasts.
        expr: >-
          last_over_time(claim:node_volume_health:recurring{status="Inaccessible"}[12m])
          or (
            claim:node_volume_health:unreported{status="Inaccessible"}
            and count_over_time(claim:node_volume_health:max[7m:1m]) > 3 and last_over_time(claim:node_volume_health:max[3m] offset 7m)
            unless ignoring (node, pod, volume, driver_name)
            (pod_volume:volume_health:max and max_over_time(count_over_time(pod_volume:volume_health:max[6m:1m])[60m:1m]) >= 6)
          )
          or (claim:node_volume_health:unreported and on (namespace, exported_namespace, persistentvolumeclaim, status) ALERTS{alertstate="firing", alertname="NodeClaimInaccessible"})
        keep_firing_for: 4m
        labels:
          severity: critical
        annotations:
          summary: PVC {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.persistentvolumeclaim }} keeps being inaccessible in its pods
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodeclaiminaccessible
      - alert: NodeClaimDegraded
        # The fault keeps coming back, or has been there for most of 17 minutes without its pod having it long enough in a row.
        # Once firing, it goes on while the fault lasts.
        expr: >-
          last_over_time(claim:node_volume_health:recurring{status="Degraded"}[12m])
          or (
            claim:node_volume_health:unreported{status="Degraded"}
            and count_over_time(claim:node_volume_health:max[17m:1m]) > 8 and last_over_time(claim:node_volume_health:max[3m] offset 17m)
            unless ignoring (node, pod, volume, driver_name)
            (pod_volume:volume_health:max and max_over_time(count_over_time(pod_volume:volume_health:max[16m:1m])[60m:1m]) >= 16)
          )
          or (claim:node_volume_health:unreported and on (namespace, exported_namespace, persistentvolumeclaim, status) ALERTS{alertstate="firing", alertname="NodeClaimDegraded"})
        keep_firing_for: 4m
        labels:
          severity: warning
        annotations:
          summary: PVC {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.persistentvolumeclaim }} keeps being degraded in its pods
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodeclaimdegraded
      - alert: NodeStorageUnreachable
        expr: node_driver:storage_health:max{status="StorageUnreachable"} == 1
        for: 5m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          summary: The storage backend of driver {{ $labels.driver_name }} is unreachable on node {{ $labels.node }}
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodestorageunreachable
      - alert: NodeStorageDegraded
        expr: node_driver:storage_health:max{status="StorageDegraded"} == 1
        for: 15m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: The storage backend of driver {{ $labels.driver_name }} is degraded on node {{ $labels.node }}
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodestoragedegraded
      - alert: KubeletVolumeAbnormal
        # Kubelet v1.37 no longer has this metric.
        expr: >-
          max by (namespace, exported_namespace, persistentvolumeclaim) (
            label_replace(kubelet_volume_stats_health_status_abnormal, "namespace", "$1", "exported_namespace", "(.+)")
          ) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The kubelet reports PVC {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.persistentvolumeclaim }} as abnormal
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#kubeletvolumeabnormal
  - name: node-volume-health-checks
    rules:
      - alert: KubeletHealthCallsFailing
        expr: >-
          sum by (node, instance, driver_name, method_name) (
            rate(csi_operations_seconds_count{method_name=~".*/NodeGet(Volume|Storage)Health", grpc_status_code!="OK"}[10m])
          )
          / sum by (node, instance, driver_name, method_name) (
            rate(csi_operations_seconds_count{method_name=~".*/NodeGet(Volume|Storage)Health"}[10m])
          ) > 0.5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The kubelet's health calls to driver {{ $labels.driver_name }} fail on node {{ or $labels.node $labels.instance }}
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#kubelethealthcallsfailing
      - alert: NodeHealthDriverDown
        expr: max by (node, driver_name) (csi_health_node_driver_up) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The node agent cannot poll driver {{ $labels.driver_name }} on node {{ $labels.node }}
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodehealthdriverdown
      - alert: NodeHealthAgentDown
        # It is not ready, is stuck, never started, no longer responds, or no agent is scraped.
        expr: >-
          max by (node) (
            csi_health_node_ready == 0
            or (increase(csi_health_node_rounds_total[15m]) == 0 and csi_health_node_rounds_total)
            or up{container="csi-health-node"} == 0
            or (up == 0) * on (job, instance) group_left (node)
              topk by (job, instance) (1, last_over_time(csi_health_node_ready[1d]))
          )
          or absent(csi_health_node_ready)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The node agent checks no volumes{{ with $labels.node }} on node {{ . }}{{ end }}
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodehealthagentdown
      - alert: NodeHealthWritesFailing
        expr: max by (node) (csi_health_node_pending_events + csi_health_node_pending_writes) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The node agent on node {{ $labels.node }} cannot write Events or pod annotations
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodehealthwritesfailing
