# What the node agent and the kubelet report about volumes and storage backends.
rule_files: [../../../../chart/volume-alerts.yaml]
evaluation_interval: 1m
tests:
  - name: alerts name the workload, with and without honorLabels
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x60}
      - {series: 'csi_health_node_volume_status{node="a", namespace="shop", pod="db", volume="data", persistentvolumeclaim="data-0", status="DataLoss"}', values: 1x5 stale}
      - {series: 'csi_health_node_volume_status{node="a", exported_node="a", namespace="system", pod="agent", exported_namespace="bank", exported_pod="web", volume="data", status="DataLoss"}', values: 1x5 stale}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 15m, exp_samples: []}
    alert_rule_test:
      - alertname: CsiVolumeDataLoss
        eval_time: 0m
        exp_alerts:
          - exp_labels: {severity: critical, status: DataLoss, namespace: shop, exported_namespace: shop, persistentvolumeclaim: data-0}
            exp_annotations:
              summary: PVC shop/data-0 has lost data
              description: >-
                Set the PV to Retain, stop the workload, and take a snapshot before you repair or restore anything.
                For the reason, even if the pod is gone, run
                "kubectl get events -n shop --field-selector type=Warning | grep -e data-0 -e FailedMount -e FailedAttach -e FailedMapVolume".
                With the plugin, "kubectl volume-health -n shop" also lists the affected pods.
              runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/docs/alerts.md#csivolumedataloss
          - exp_labels: {severity: critical, status: DataLoss, namespace: bank, exported_namespace: bank, pod: web, volume: data}
            exp_annotations:
              summary: Volume data of pod bank/web has lost data
              description: >-
                Copy out what you can before you repair or restore anything.
                For the reason, even if the pod is gone, run
                "kubectl get events -n bank --field-selector type=Warning | grep -e web -e FailedMount -e FailedAttach -e FailedMapVolume".
                With the plugin, "kubectl volume-health -n bank" also lists the affected pods.
              runbook_url: https://github.com/csihealth/csi-health-sdk/blob/main/docs/alerts.md#csivolumedataloss

  - name: each status has its delay and severity, and a short fault raises no alert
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
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 5m, exp_samples: []}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="CsiVolumeInaccessible", severity="critical"}', value: 1}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - {labels: '{alertname="CsiVolumeInaccessible", severity="critical"}', value: 1}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="CsiVolumeInaccessible", severity="critical"}', value: 1}
          - {labels: '{alertname="CsiVolumeDegraded", severity="warning"}', value: 1}
          - {labels: '{alertname="CsiVolumeUnknown", severity="warning"}', value: 1}

  - name: an alert outlasts a new reason and a new agent
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x60}
      - {series: 'csi_health_node_volume_status{instance="old", status="Inaccessible", reason="A"}', values: 1x2 stale}
      - {series: 'csi_health_node_volume_status{instance="old", status="Inaccessible", reason="B"}', values: _x3 1x6 stale}
      - {series: 'csi_health_node_volume_status{instance="new", status="Inaccessible", reason="B"}', values: _x13 1x6 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="CsiVolumeInaccessible"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="CsiVolumeInaccessible"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="CsiVolumeInaccessible"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 27m
        exp_samples:
          - {labels: '{alertname="CsiVolumeInaccessible"}', value: 1}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 28m, exp_samples: []}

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
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 3m, exp_samples: []}
      - expr: count by (alertname, severity, node) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="NodeStorageUnreachable", severity="critical", node="a"}', value: 1}
          - {labels: '{alertname="NodeStorageUnreachable", severity="critical", node="b"}', value: 1}
          - {labels: '{alertname="NodeStorageUnreachable", severity="critical", node="c:10250"}', value: 1}
      - expr: count by (alertname, severity, node) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - {labels: '{alertname="NodeStorageUnreachable", severity="critical", node="a"}', value: 1}
          - {labels: '{alertname="NodeStorageUnreachable", severity="critical", node="b"}', value: 1}
          - {labels: '{alertname="NodeStorageUnreachable", severity="critical", node="c:10250"}', value: 1}
      - expr: count by (alertname, severity, node) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="NodeStorageUnreachable", severity="critical", node="a"}', value: 1}
          - {labels: '{alertname="NodeStorageUnreachable", severity="critical", node="b"}', value: 1}
          - {labels: '{alertname="NodeStorageUnreachable", severity="critical", node="c:10250"}', value: 1}
          - {labels: '{alertname="NodeStorageDegraded", severity="warning", node="d"}', value: 1}

  - name: a kubelet before v1.37, with and without honorLabels
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x60}
      - {series: 'kubelet_volume_stats_health_status_abnormal{namespace="shop", persistentvolumeclaim="data"}', values: 1x20}
      - {series: 'kubelet_volume_stats_health_status_abnormal{namespace="system", exported_namespace="bank", persistentvolumeclaim="data"}', values: 1x20}
      - {series: 'kubelet_volume_stats_health_status_abnormal{namespace="healthy", persistentvolumeclaim="data"}', values: 0x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 13m, exp_samples: []}
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="CsiVolumeDegraded", namespace="shop"}', value: 1}
          - {labels: '{alertname="CsiVolumeDegraded", namespace="bank"}', value: 1}
