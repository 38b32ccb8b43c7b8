# What is told about the monitors and their drivers, and when nothing is.
rule_files: [../../../../chart/volume-alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a monitor that has counted no calls
    interval: 1m
    input_series:
      - {series: csi_health_monitor_build_info, values: 1x600}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 1h, exp_samples: []}
      - {expr: ALERTS, eval_time: 10h, exp_samples: []}

  - name: a driver that is asked every two hours
    interval: 1m
    input_series:
      - {series: csi_health_monitor_build_info, values: 1x600}
      - {series: 'csi_health_monitor_leader{driver_name="disk"}', values: 1x600}
      - {series: 'csi_volume_health_probe_total{driver_name="disk", method="ControllerListVolumeHealth", result="success"}', values: 1x119 2x119 3x119 4x119 5x119}
      - {series: 'csi_volume_health_probe_total{driver_name="disk", method="ControllerListVolumeHealth", result="error"}', values: 0x600}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS[10h])', eval_time: 10h, exp_samples: []}

  # Each pod is replaced, and for a while there are three.
  - name: a rolling update
    interval: 1m
    input_series:
      - {series: 'csi_health_monitor_build_info{pod="0"}', values: 1x299 stale}
      - {series: 'csi_health_monitor_build_info{pod="1"}', values: 1x301 stale}
      - {series: 'csi_health_monitor_build_info{pod="2"}', values: _x289 1x310}
      - {series: 'csi_health_monitor_build_info{pod="3"}', values: _x302 1x300}
      - {series: 'csi_health_monitor_leader{driver_name="disk", pod="0"}', values: 1x299 stale}
      - {series: 'csi_health_monitor_leader{driver_name="disk", pod="2"}', values: _x289 0x19 1x290}
      - {series: 'csi_volume_health_probe_total{driver_name="disk", method="ControllerListVolumeHealth", result="success", pod="0"}', values: 1+1x299 stale}
      - {series: 'csi_volume_health_probe_total{driver_name="disk", method="ControllerListVolumeHealth", result="success", pod="2"}', values: _x309 1+1x290}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS{alertstate="firing"}[10h])', eval_time: 10h, exp_samples: []}

  - name: one of two monitors is gone
    interval: 1m
    input_series:
      - {series: 'csi_health_monitor_build_info{pod="0", namespace="csi", job="monitors"}', values: 1x300}
      - {series: 'csi_health_monitor_build_info{pod="1", namespace="csi", job="monitors"}', values: 1x199 stale}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 214m, exp_samples: []}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 220m
        exp_samples:
          - {labels: 'ALERTS{alertname="VolumeHealthMonitorMissing", alertstate="firing", namespace="csi", job="monitors", severity="warning"}', value: 1}

  - name: a driver has no monitor any more, and another has one
    interval: 1m
    input_series:
      - {series: csi_health_monitor_build_info, values: 1x600}
      - {series: 'csi_volume_health_probe_total{driver_name="disk", method="ControllerListVolumeHealth", result="success"}', values: 1x99 stale}
      - {series: 'csi_volume_health_probe_total{driver_name="files", method="ControllerListVolumeHealth", result="success"}', values: 1x600}
    promql_expr_test:
      - expr: count by (alertname, driver_name) (ALERTS{alertstate="firing"})
        eval_time: 10h
        exp_samples: [{labels: '{alertname="VolumeHealthNoProbes", driver_name="disk"}', value: 1}]

  - name: a monitor waits for its driver, and those of another driver only stand by
    interval: 1m
    input_series:
      - {series: 'csi_health_monitor_build_info{pod="0"}', values: 1x60}
      - {series: 'csi_health_monitor_leader{pod="0"}', values: 0x60}
      - {series: 'csi_health_monitor_leader{pod="1", driver_name="disk"}', values: 0x60}
      - {series: 'csi_health_monitor_leader{pod="2", driver_name="disk"}', values: 0x60}
      - {series: 'csi_health_monitor_leader{pod="3", driver_name="files"}', values: 0x60}
      - {series: 'csi_health_monitor_leader{pod="4", driver_name="files"}', values: 1x60}
    promql_expr_test:
      - expr: count by (alertname, driver_name) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="VolumeHealthNoProbes"}', value: 1}
          - {labels: '{alertname="VolumeHealthNoProbes", driver_name="disk"}', value: 1}

  # It is asked for its capabilities first. As it does not answer, that is all.
  - name: a driver is down
    interval: 1m
    input_series:
      - {series: csi_health_monitor_build_info, values: 1x300}
      - {series: 'csi_volume_health_probe_total{driver_name="disk", method="ControllerGetCapabilities", result="success"}', values: 1x4 2x4 3x4 4x4 5x4 6x4 7x200}
      - {series: 'csi_volume_health_probe_total{driver_name="disk", method="ControllerGetCapabilities", result="error"}', values: 0x34 1x4 2x4 3x4 4x4 5x4 6x4 7x4 8x4 9x4 10x4}
      - {series: 'csi_volume_health_probe_total{driver_name="disk", method="ControllerListVolumeHealth", result="success"}', values: 1x4 2x4 3x4 4x4 5x4 6x4 7x200}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 34m, exp_samples: []}
      - expr: count by (alertname, driver_name) (ALERTS{alertstate="firing"})
        eval_time: 75m
        exp_samples: [{labels: '{alertname="VolumeHealthProbesFailing", driver_name="disk"}', value: 1}]

  - name: a driver that is asked every hour is down
    interval: 1m
    input_series:
      - {series: csi_health_monitor_build_info, values: 1x400}
      - {series: 'csi_volume_health_probe_total{driver_name="disk", method="ControllerGetCapabilities", result="success"}', values: 1x59 2x400}
      - {series: 'csi_volume_health_probe_total{driver_name="disk", method="ControllerGetCapabilities", result="error"}', values: 0x119 1x59 2x59 3x59 4x59 5x59}
    promql_expr_test:
      # The last call was 50 minutes ago.
      - expr: count by (alertname, driver_name) (ALERTS{alertstate="firing"})
        eval_time: 5h50m
        exp_samples: [{labels: '{alertname="VolumeHealthProbesFailing", driver_name="disk"}', value: 1}]

  - name: the only call for a volume fails
    interval: 1m
    input_series:
      - {series: csi_health_monitor_build_info, values: 1x400}
      - {series: 'csi_volume_health_probe_total{driver_name="disk", method="ControllerGetVolumeHealth", result="success"}', values: 5x400}
      - {series: 'csi_volume_health_probe_total{driver_name="disk", method="ControllerGetVolumeHealth", result="error"}', values: 0x99 1x300}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS[6h])', eval_time: 6h, exp_samples: []}
