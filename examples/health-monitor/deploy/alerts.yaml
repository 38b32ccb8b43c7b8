# Rules for Prometheus. "max by" aggregates the replicas of the monitor.
groups:
  - name: volume-health
    rules:
      # Unhealthy PVCs, with their driver. Until a monitor of that driver has polled, as after a
      # restart, the rule reads its own last value. It ends 30 minutes after the last monitor.
      - record: claim:volume_health:max
        expr: >-
          max by (driver_name, namespace, exported_namespace, persistentvolumeclaim, status) (
            csi_controller_volume_health_status
              * on (job, instance) group_left (driver_name)
              max by (job, instance, driver_name) (csi_health_monitor_leader)
            or on (job, instance) csi_controller_volume_health_status
          )
          or (
            claim:volume_health:max
            unless on (driver_name) csi_health_monitor_polls_total
            and on (driver_name) last_over_time(csi_health_monitor_leader[30m])
          )
      # Unless Prometheus honors labels, it renames the PVC's namespace to exported_namespace.
      - alert: VolumeHealthDataLoss
        expr: >-
          max by (namespace, exported_namespace, persistentvolumeclaim) (
            label_replace(claim:volume_health:max{status="DataLoss"}, "namespace", "$1", "exported_namespace", "(.+)")
          ) == 1
        labels:
          severity: critical
        annotations:
          summary: PVC {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} has lost data
          description: Set the PV to Retain, stop the workload, and take a snapshot. Then restore a backup, which loses newer data. kubectl describe pvc -n {{ $labels.namespace }} {{ $labels.persistentvolumeclaim }} shows the driver's message and the affected pods.
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/README.md#alert-volumehealthdataloss
      - alert: VolumeHealthInaccessible
        expr: >-
          max by (namespace, exported_namespace, persistentvolumeclaim) (
            label_replace(claim:volume_health:max{status="Inaccessible"}, "namespace", "$1", "exported_namespace", "(.+)")
          ) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: PVC {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} is inaccessible
          description: If many PVCs are inaccessible, check the storage backend first. kubectl describe pvc -n {{ $labels.namespace }} {{ $labels.persistentvolumeclaim }} shows the driver's message and the affected pods.
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/README.md#alert-volumehealthinaccessible
      - alert: VolumeHealthDegraded
        expr: >-
          max by (namespace, exported_namespace, persistentvolumeclaim) (
            label_replace(claim:volume_health:max{status="Degraded"}, "namespace", "$1", "exported_namespace", "(.+)")
          ) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: PVC {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} is degraded
          description: The volume is slower or less redundant. Repair it before another fault occurs. kubectl describe pvc -n {{ $labels.namespace }} {{ $labels.persistentvolumeclaim }} shows the driver's message and the affected pods.
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/README.md#alert-volumehealthdegraded
      - alert: VolumeHealthNotFound
        expr: >-
          max by (namespace, exported_namespace, persistentvolumeclaim) (
            label_replace(csi_health_monitor_volume_missing, "namespace", "$1", "exported_namespace", "(.+)")
          ) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The driver no longer finds the volume of PVC {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }}
          description: Check whether it was deleted on the storage backend.
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/README.md#alert-volumehealthnotfound
      - alert: VolumeHealthUnknownCondition
        # A counter that is new may have begun with more than 0, which is no increase.
        expr: >-
          sum(increase(csi_volume_health_unknown_condition_total[1h])) > 0
          or sum(
            csi_volume_health_unknown_condition_total
            unless last_over_time(csi_volume_health_unknown_condition_total[1h] offset 1h)
          ) > 0
        labels:
          severity: warning
        annotations:
          summary: A CSI driver reports an unrecognized health status
          description: The PVC has an UnknownVolumeHealthCondition Event. Upgrade the health monitor.
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/README.md#alert-volumehealthunknowncondition
  - name: volume-health-monitor
    rules:
      - alert: VolumeHealthProbesFailing
        # The second part is for monitors that poll hourly. A single failure does not fire.
        expr: >-
          (
            sum by (driver_name, method) (increase(csi_volume_health_probe_total{result="error"}[30m]))
            / sum by (driver_name, method) (increase(csi_volume_health_probe_total[30m]))
            > 0.5
            or
            sum by (driver_name, method) (increase(csi_volume_health_probe_total{result="error"}[3h]))
            / sum by (driver_name, method) (increase(csi_volume_health_probe_total[3h]))
            == 1
          )
          and sum by (driver_name, method) (increase(csi_volume_health_probe_total{result="error"}[3h])) > 1.5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Health calls to driver {{ $labels.driver_name }} fail
          description: "{{ $value | humanizePercentage }} of {{ $labels.method }} calls fail, so health changes may be missed. Read the driver's log."
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/README.md#alert-volumehealthprobesfailing
      - alert: VolumeHealthNoProbes
        # All monitors of a driver stand by or wait for it, or are gone, or there is none at all.
        expr: >-
          max by (driver_name) (csi_health_monitor_leader) == 0
          or (
            count by (driver_name) (last_over_time(csi_volume_health_probe_total[3d]))
            unless on (driver_name) csi_volume_health_probe_total
          )
          or absent(csi_health_monitor_build_info)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: No health monitor polls {{ with $labels.driver_name }}CSI driver {{ . }}{{ else }}any CSI driver{{ end }}
          description: The monitors are down, on standby, or not scraped. Check their /readyz endpoint and logs.
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/README.md#alert-volumehealthnoprobes
      - alert: VolumeHealthMonitorMissing
        # Fewer than there were for most of the last day.
        expr: >-
          count by (namespace, job) (csi_health_monitor_build_info)
          < quantile_over_time(0.5, count by (namespace, job) (csi_health_monitor_build_info)[1d:5m])
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: A health monitor is missing{{ with $labels.namespace }} in namespace {{ . }}{{ end }}
          description: "Remaining monitors: {{ $value }}. If they fail too, volume health is not reported. Check their pods."
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/README.md#alert-volumehealthmonitormissing
      - alert: VolumeHealthWritesRefused
        expr: sum by (driver_name) (csi_health_monitor_unwritten_claims) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Volume health of driver {{ $labels.driver_name }} cannot be written to PVCs
          description: "PVCs with outdated or missing health: {{ $value }}. The monitor's log gives the cause."
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/README.md#alert-volumehealthwritesrefused
      - alert: VolumeHealthWritesDropped
        # Fires only when this begins, because many clusters do not store health.
        expr: >-
          sum(increase(csi_volume_health_status_writes_dropped_total[30m])) > 0
          unless sum(increase(csi_volume_health_status_writes_dropped_total[7d] offset 30m)) > 0
        labels:
          severity: warning
        annotations:
          summary: The API server does not store volume health in the PVC status
          description: Alerts and Events still report it. To store it, enable the CSIVolumeHealth feature gate, or set --annotate-claims.
          runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/README.md#alert-volumehealthwritesdropped
