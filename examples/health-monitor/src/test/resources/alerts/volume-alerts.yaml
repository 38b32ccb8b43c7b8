# The sources of csi_volume_health_status, and clusters that have only some of them.
rule_files: [../../../../chart/volume-alerts.yaml]
evaluation_interval: 1m
tests:
  - name: every source is joined, and only an inline volume has a pod
    interval: 1m
    input_series:
      - {series: 'csi_controller_volume_health_status{namespace="shop", pod="sidecar", persistentvolumeclaim="a", status="Inaccessible"}', values: 1x5}
      - {series: 'csi_controller_volume_health_status{namespace="old", instance="0", exported_namespace="shop", persistentvolumeclaim="a", status="Inaccessible"}', values: 1x5}
      - {series: 'csi_controller_volume_health_status{namespace="new", instance="1", exported_namespace="shop", persistentvolumeclaim="a", status="Inaccessible"}', values: 1x5}
      - {series: 'csi_health_monitor_volume_missing{namespace="shop", persistentvolumeclaim="b"}', values: 1x5}
      - {series: 'kubelet_volume_stats_health_status_abnormal{namespace="shop", persistentvolumeclaim="c"}', values: 1x5}
      - {series: 'kubelet_volume_stats_health_status_abnormal{namespace="shop", persistentvolumeclaim="healthy"}', values: 0x5}
      - {series: 'csi_health_node_volume_status{namespace="agent", pod="agent", exported_namespace="shop", exported_pod="web", volume="keys", status="Inaccessible"}', values: 1x5}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="a", volume="keys", status="Unknown", reason="MountedInGuest"}', values: 1x5}
      - {series: 'csi_health_node_volume_status{namespace="shop", persistentvolumeclaim="d", status="Unknown", reason="VolumeInUse"}', values: 1x5}
      - {series: 'csi_health_node_volume_status{namespace="shop", persistentvolumeclaim="e", status="Degraded", reason="MountSourceReplaced"}', values: 1x5}
    promql_expr_test:
      - expr: sum without (exported_namespace) (csi_volume_health_status)
        eval_time: 5m
        exp_samples:
          - {labels: '{namespace="shop", persistentvolumeclaim="a", status="Inaccessible"}', value: 1}
          - {labels: '{namespace="shop", persistentvolumeclaim="b", status="Inaccessible"}', value: 1}
          - {labels: '{namespace="shop", persistentvolumeclaim="c", status="Degraded"}', value: 1}
          - {labels: '{namespace="shop", pod="web", volume="keys", status="Inaccessible"}', value: 1}

  # The sidecar restarts at minute 10, and its backend responds again at minute 50.
  - name: a sidecar that restarts during an outage resolves nothing, and revives nothing
    interval: 1m
    input_series:
      - {series: 'csi_controller_volume_health_status{instance="0", namespace="shop", persistentvolumeclaim="dead", status="Inaccessible"}', values: 1x9 stale}
      - {series: 'csi_controller_volume_health_status{instance="0", namespace="shop", persistentvolumeclaim="repaired", status="Inaccessible"}', values: 1x7 stale}
      - {series: 'csi_health_monitor_polls_total{instance="0", driver_name="disk"}', values: 1x9 stale _x39 1x20}
      - {series: 'csi_health_monitor_leader{instance="0", driver_name="disk"}', values: 1x70}
    promql_expr_test:
      - expr: count by (persistentvolumeclaim) (ALERTS{alertname="CsiVolumeInaccessible"})
        eval_time: 49m
        exp_samples: [{labels: '{persistentvolumeclaim="dead"}', value: 1}]
      - {expr: 'ALERTS{alertname="CsiVolumeInaccessible"}', eval_time: 58m, exp_samples: []}

  # At minute 12, a list fails for each driver, and so do the calls for single volumes that follow.
  - name: failed calls raise an alert unless they have ended and lists work
    interval: 1m
    input_series:
      - {series: 'csi_volume_health_probe_total{driver_name="blip", method="ControllerListVolumeHealth", result="success"}', values: 1+0.2x60}
      - {series: 'csi_volume_health_probe_total{driver_name="blip", method="ControllerGetVolumeHealth", result="error"}', values: 0x11 60x48}
      - {series: 'csi_volume_health_probe_total{driver_name="broken-get", method="ControllerListVolumeHealth", result="success"}', values: 1+0.2x60}
      - {series: 'csi_volume_health_probe_total{driver_name="broken-get", method="ControllerGetVolumeHealth", result="error"}', values: 0x11 60+1x48}
      - {series: 'csi_volume_health_probe_total{driver_name="hourly", method="ControllerListVolumeHealth", result="success"}', values: 1x60}
      - {series: 'csi_volume_health_probe_total{driver_name="hourly", method="ControllerGetVolumeHealth", result="error"}', values: 0x11 60x48}
    promql_expr_test:
      - expr: count by (driver_name) (count_over_time(ALERTS{alertname="VolumeHealthProbesFailing", alertstate="firing"}[1h]))
        eval_time: 1h
        exp_samples:
          - {labels: '{driver_name="broken-get"}', value: 1}
          - {labels: '{driver_name="hourly"}', value: 1}

  - name: a backend has one alert per node, whoever reports it, and through a gap
    interval: 1m
    input_series:
      - {series: 'csi_health_node_storage_status{node="a", driver_name="disk", status="StorageUnreachable", reason="NoRoute"}', values: 1x9 stale _x2 1x20}
      - {series: 'csi_node_storage_health_status{node="a", driver_name="disk", status="StorageUnreachable"}', values: 1x5 stale}
      - {series: 'csi_node_storage_health_status{instance="b", driver_name="disk", status="StorageDegraded"}', values: 1x30}
    promql_expr_test:
      - expr: sum by (alertname, node) (count_over_time(ALERTS{alertname=~"NodeStorage.*"}[1h]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="NodeStorageUnreachable", node="a"}', value: 27}
          - {labels: '{alertname="NodeStorageDegraded", node="b"}', value: 17}

  - name: agents without a sidecar raise nothing, until they are gone
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="a"}', values: 1x30 stale}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 30m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="NodeHealthAgentDown"}', value: 1}]

  - name: a sidecar without agents raises nothing, until it is gone
    interval: 1m
    input_series:
      - {series: csi_health_monitor_build_info, values: 1x30 stale}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 30m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="VolumeHealthNoProbes"}', value: 1}]

  - name: neither a sidecar nor an agent is scraped
    interval: 1m
    input_series:
      - {series: 'up{job="other"}', values: 1x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="NodeHealthAgentDown"}', value: 1}
          - {labels: '{alertname="VolumeHealthNoProbes"}', value: 1}

  - name: the texts name an inline volume by its pod
    interval: 1m
    input_series:
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="web", volume="keys", status="Unknown"}', values: 1x20}
    alert_rule_test:
      - alertname: CsiVolumeUnknown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, exported_namespace: shop, pod: web, volume: keys, status: Unknown}
            exp_annotations:
              summary: Volume keys of pod shop/web cannot be checked
              description: >-
                A fault of this volume would go unnoticed. This query shows the reason, and the node whose agent has logged the cause:
                last_over_time(csi_health_node_volume_status{status="Unknown", volume="keys"}[1h])
              runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/docs/alerts.md#csivolumeunknown

  - name: all agents disappear beside a sidecar
    interval: 1m
    input_series:
      - {series: csi_health_monitor_build_info, values: 1x30}
      - {series: 'csi_health_node_ready{node="a"}', values: 1x5 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="NodeHealthAgentDown"}', value: 1}]
