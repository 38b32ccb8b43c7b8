# How long the faults that a sidecar has reported count.
rule_files: [../../../../chart/volume-alerts.yaml]
evaluation_interval: 1m
tests:
  # The first monitor is down from minute 14 on. The second leads from minute 18 on, and knows the
  # health from minute 19 on. PVC "b" has recovered before, and "c" recovers meanwhile.
  - name: another monitor takes over
    interval: 1m
    input_series:
      - {series: 'csi_controller_volume_health_status{instance="0", namespace="shop", persistentvolumeclaim="a", status="Degraded"}', values: 1x13 stale}
      - {series: 'csi_controller_volume_health_status{instance="0", namespace="shop", persistentvolumeclaim="b", status="DataLoss"}', values: 1x9 stale}
      - {series: 'csi_controller_volume_health_status{instance="0", namespace="shop", persistentvolumeclaim="c", status="DataLoss"}', values: 1x13 stale}
      - {series: 'csi_controller_volume_health_status{instance="1", namespace="shop", persistentvolumeclaim="a", status="Degraded"}', values: _x19 1x20}
      - {series: 'csi_health_monitor_polls_total{driver_name="disk", instance="0"}', values: 1x13 stale}
      - {series: 'csi_health_monitor_polls_total{driver_name="disk", instance="1"}', values: _x19 1x20}
      - {series: 'csi_health_monitor_leader{driver_name="disk", instance="0"}', values: 1x13 stale}
      - {series: 'csi_health_monitor_leader{driver_name="disk", instance="1"}', values: 0x17 1x20}
      - {series: 'csi_health_monitor_build_info{instance="1"}', values: 1x40}
    promql_expr_test:
      - expr: count by (persistentvolumeclaim) (csi_volume_health_status)
        eval_time: 18m
        exp_samples:
          - {labels: '{persistentvolumeclaim="a"}', value: 1}
          - {labels: '{persistentvolumeclaim="c"}', value: 1}
      - expr: count by (persistentvolumeclaim) (csi_volume_health_status)
        eval_time: 19m
        exp_samples:
          - {labels: '{persistentvolumeclaim="a"}', value: 1}
      - expr: count by (alertname, persistentvolumeclaim) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="CsiVolumeDegraded", persistentvolumeclaim="a"}', value: 1}
          - {labels: '{alertname="CsiVolumeDataLoss", persistentvolumeclaim="b"}', value: 1}
          - {labels: '{alertname="CsiVolumeDataLoss", persistentvolumeclaim="c"}', value: 1}
      - expr: count by (alertname, persistentvolumeclaim) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="CsiVolumeDegraded", persistentvolumeclaim="a"}', value: 1}

  - name: the monitor is removed
    interval: 1m
    input_series:
      - {series: 'csi_controller_volume_health_status{namespace="shop", persistentvolumeclaim="a", status="DataLoss"}', values: 1x9 stale}
      - {series: 'csi_health_monitor_polls_total{driver_name="disk"}', values: 1x9 stale}
      - {series: 'csi_health_monitor_leader{driver_name="disk"}', values: 1x9 stale}
      - {series: csi_health_monitor_build_info, values: 1x60}
    promql_expr_test:
      - {expr: count(csi_volume_health_status), eval_time: 38m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: count(csi_volume_health_status), eval_time: 39m, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 47m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 48m, exp_samples: []}

  # It has started again, and the driver does not answer yet.
  - name: a monitor that knows nothing for an hour
    interval: 1m
    input_series:
      - {series: 'csi_controller_volume_health_status{namespace="shop", persistentvolumeclaim="a", status="DataLoss"}', values: 1x9 stale}
      - {series: 'csi_health_monitor_polls_total{driver_name="disk"}', values: 1x9 stale}
      - {series: 'csi_health_monitor_leader{driver_name="disk"}', values: 1x60}
      - {series: csi_health_monitor_build_info, values: 1x60}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 1h, exp_samples: [{labels: '{}', value: 1}]}

  - name: a volume that was deleted on the backend
    interval: 1m
    input_series:
      - {series: 'csi_health_monitor_volume_missing{namespace="storage", exported_namespace="shop", persistentvolumeclaim="data"}', values: 1x10}
    promql_expr_test:
      - expr: count by (namespace) (ALERTS{alertname="CsiVolumeInaccessible", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{namespace="shop"}', value: 1}]
