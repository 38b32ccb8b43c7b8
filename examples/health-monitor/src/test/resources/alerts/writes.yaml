# Health that claims do not store, and health that nobody knows.
rule_files: [../../../../chart/volume-alerts.yaml]
evaluation_interval: 1m
tests:
  - name: the API server drops health for ever, which is told once
    interval: 5m
    input_series:
      - {series: csi_health_monitor_build_info, values: 1x290}
      - {series: 'csi_volume_health_status_writes_dropped_total', values: 0x10 1+1x290}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 50m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1h10m
        exp_samples: [{labels: '{alertname="VolumeHealthWritesDropped"}', value: 1}]
      - {expr: ALERTS, eval_time: 2h, exp_samples: []}
      - {expr: ALERTS, eval_time: 1d, exp_samples: []}

  - name: the API server refuses the health of a claim for some minutes, and later for good
    interval: 1m
    input_series:
      - {series: csi_health_monitor_build_info, values: 1x100}
      - {series: 'csi_health_monitor_unwritten_claims{driver_name="disk"}', values: 0x9 1x9 0x9 1x60}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 40m, exp_samples: []}
      - expr: count by (alertname, driver_name) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="VolumeHealthWritesRefused", driver_name="disk"}', value: 1}]

  - name: a status is unknown from the first scrape on
    interval: 1m
    input_series:
      - {series: csi_health_monitor_build_info, values: 1x200}
      - {series: csi_volume_health_unknown_condition_total, values: _x9 1x190}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="VolumeHealthUnknownCondition"}', value: 1}]
      - {expr: ALERTS, eval_time: 3h, exp_samples: []}

  - name: a status becomes unknown
    interval: 1m
    input_series:
      - {series: csi_health_monitor_build_info, values: 1x200}
      - {series: csi_volume_health_unknown_condition_total, values: 0x149 1x40}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 149m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 155m
        exp_samples: [{labels: '{alertname="VolumeHealthUnknownCondition"}', value: 1}]
