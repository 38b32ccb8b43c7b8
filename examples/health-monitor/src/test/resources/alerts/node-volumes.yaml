# What the node agent and the kubelet report about volumes and storage backends.
rule_files: [../../../../chart/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: alerts name the workload, with and without honorLabels
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x60}
      - {series: 'csi_health_node_volume_status{node="a", namespace="shop", pod="db", volume="data", persistentvolumeclaim="data-0", status="DataLoss"}', values: 1x5 stale}
      - {series: 'csi_health_node_volume_status{node="a", exported_node="a", namespace="system", pod="agent", exported_namespace="bank", exported_pod="web", volume="data", status="DataLoss"}', values: 1x5 stale}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 12m, exp_samples: []}
    alert_rule_test:
      - alertname: NodeVolumeDataLoss
        eval_time: 0m
        exp_alerts:
          - exp_labels: {severity: critical, status: DataLoss, node: a, volume: data, namespace: shop, pod: db, persistentvolumeclaim: data-0}
            exp_annotations:
              summary: Volume data (PVC data-0) of pod shop/db has lost data
              runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodevolumedataloss
          - exp_labels: {severity: critical, status: DataLoss, node: a, volume: data, namespace: bank, exported_namespace: bank, pod: web}
            exp_annotations:
              summary: Volume data of pod bank/web has lost data
              runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/examples/health-monitor/chart/README.md#nodevolumedataloss

  - name: each status has its delay, and a short fault raises no alert
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x60}
      - {series: 'csi_health_node_volume_status{pod="db", status="Inaccessible"}', values: 1x20}
      - {series: 'csi_health_node_volume_status{pod="db", status="Degraded"}', values: 1x20}
      - {series: 'csi_health_node_volume_status{pod="db", status="Unknown"}', values: 1x20}
      - {series: 'csi_health_node_volume_status{pod="tls", status="Degraded", reason="MountSourceReplaced"}', values: 1x20}
      - {series: 'csi_health_node_volume_status{pod="next", status="Unknown", reason="VolumeInUse"}', values: 1x20}
      - {series: 'csi_health_node_volume_status{pod="kata", status="Unknown", reason="MountedInGuest"}', values: 1x20}
      - {series: 'csi_health_node_volume_status{pod="web", status="Inaccessible"}', values: 1x3 stale}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="NodeVolumeInaccessible"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="NodeVolumeInaccessible"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="NodeVolumeInaccessible"}', value: 1}
          - {labels: '{alertname="NodeVolumeDegraded"}', value: 1}
          - {labels: '{alertname="NodeVolumeUnknown"}', value: 1}

  - name: an alert outlasts a new reason and a new agent
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x60}
      - {series: 'csi_health_node_volume_status{instance="old", status="Inaccessible", reason="A"}', values: 1x2 stale}
      - {series: 'csi_health_node_volume_status{instance="old", status="Inaccessible", reason="B"}', values: _x3 1x6 stale}
      - {series: 'csi_health_node_volume_status{instance="new", status="Inaccessible", reason="B"}', values: _x13 1x6 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="NodeVolumeInaccessible"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="NodeVolumeInaccessible"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="NodeVolumeInaccessible"}', value: 1}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 26m, exp_samples: []}

  - name: the agent and the kubelet raise one alert for a backend
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x60}
      - {series: 'csi_health_node_storage_status{node="a", driver_name="disk", status="StorageUnreachable"}', values: 1x20}
      - {series: 'csi_node_storage_health_status{node="a", instance="a:10250", driver_name="disk", status="StorageUnreachable"}', values: 1x20}
      - {series: 'csi_node_storage_health_status{node="b", instance="b:10250", driver_name="disk", status="StorageUnreachable"}', values: 1x20}
      - {series: 'csi_node_storage_health_status{instance="c:10250", driver_name="disk", status="StorageUnreachable"}', values: 1x20}
      - {series: 'csi_health_node_storage_status{node="d", driver_name="disk", status="StorageDegraded"}', values: 1x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="NodeStorageUnreachable", node="a"}', value: 1}
          - {labels: '{alertname="NodeStorageUnreachable", node="b"}', value: 1}
          - {labels: '{alertname="NodeStorageUnreachable", node="c:10250"}', value: 1}
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="NodeStorageUnreachable", node="a"}', value: 1}
          - {labels: '{alertname="NodeStorageUnreachable", node="b"}', value: 1}
          - {labels: '{alertname="NodeStorageUnreachable", node="c:10250"}', value: 1}
          - {labels: '{alertname="NodeStorageDegraded", node="d"}', value: 1}

  - name: an older kubelet, with and without honorLabels
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x60}
      - {series: 'kubelet_volume_stats_health_status_abnormal{namespace="shop", persistentvolumeclaim="data"}', values: 1x9}
      - {series: 'kubelet_volume_stats_health_status_abnormal{namespace="system", exported_namespace="bank", persistentvolumeclaim="data"}', values: 1x9}
      - {series: 'kubelet_volume_stats_health_status_abnormal{namespace="healthy", persistentvolumeclaim="data"}', values: 0x9}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: []}
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="KubeletVolumeAbnormal", namespace="shop"}', value: 1}
          - {labels: '{alertname="KubeletVolumeAbnormal", namespace="bank"}', value: 1}
