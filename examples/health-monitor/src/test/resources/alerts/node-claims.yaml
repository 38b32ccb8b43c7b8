# An alert follows a PVC across its pods. The last query of each test counts the alerts that ever fired.
rule_files: [../../../../chart/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: one pod raises its own alert and no other
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x180}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="db", persistentvolumeclaim="data", status="Inaccessible"}', values: 1x40 stale}
    promql_expr_test:
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{alertname="NodeVolumeInaccessible", pod="db"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 40m, exp_samples: [{labels: '{alertname="NodeVolumeInaccessible", pod="db"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 47m, exp_samples: []}
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[3h]))', eval_time: 2h, exp_samples: [{labels: '{}', value: 1}]}

  - name: the alert goes on through pods that are recreated during an outage
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x180}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="web-a", persistentvolumeclaim="data", status="Inaccessible"}', values: 1x10 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="web-b", persistentvolumeclaim="data", status="Inaccessible"}', values: _x15 1x20 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="web-c", persistentvolumeclaim="data", status="Inaccessible"}', values: _x36 1x20 stale}
    promql_expr_test:
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{alertname="NodeVolumeInaccessible", pod="web-a"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [{labels: '{alertname="NodeVolumeInaccessible", pod="web-a"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 16m, exp_samples: [{labels: '{alertname="NodeVolumeInaccessible", pod="web-a"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{alertname="NodeVolumeInaccessible", pod="web-a"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 56m, exp_samples: [{labels: '{alertname="NodeVolumeInaccessible", pod="web-a"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 63m, exp_samples: []}
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[3h]))', eval_time: 2h, exp_samples: [{labels: '{}', value: 1}]}

  - name: short pods on a full volume raise one alert
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x180}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="job-0", persistentvolumeclaim="data", status="Degraded"}', values: 1 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="job-1", persistentvolumeclaim="data", status="Degraded"}', values: _x10 1 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="job-2", persistentvolumeclaim="data", status="Degraded"}', values: _x20 1 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="job-3", persistentvolumeclaim="data", status="Degraded"}', values: _x30 1 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="job-4", persistentvolumeclaim="data", status="Degraded"}', values: _x40 1 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="job-5", persistentvolumeclaim="data", status="Degraded"}', values: _x50 1 stale}
    promql_expr_test:
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: []}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [{labels: '{alertname="NodeClaimDegraded"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 29m, exp_samples: [{labels: '{alertname="NodeClaimDegraded"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 45m, exp_samples: [{labels: '{alertname="NodeClaimDegraded"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 60m, exp_samples: [{labels: '{alertname="NodeClaimDegraded"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 67m, exp_samples: []}
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[3h]))', eval_time: 2h, exp_samples: [{labels: '{}', value: 1}]}

  - name: a long pod after short ones raises no second alert
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x180}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="job-0", persistentvolumeclaim="data", status="Degraded"}', values: 1 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="job-1", persistentvolumeclaim="data", status="Degraded"}', values: _x10 1 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="shell", persistentvolumeclaim="data", status="Degraded"}', values: _x20 1x60 stale}
    promql_expr_test:
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [{labels: '{alertname="NodeClaimDegraded"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 50m, exp_samples: [{labels: '{alertname="NodeClaimDegraded"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [{labels: '{alertname="NodeClaimDegraded"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 97m, exp_samples: []}
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[3h]))', eval_time: 2h, exp_samples: [{labels: '{}', value: 1}]}

  - name: restarts of the agent do not put the alert off
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x180}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="db", persistentvolumeclaim="data", status="Degraded", instance="a"}', values: 1x11 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="db", persistentvolumeclaim="data", status="Degraded", instance="b"}', values: _x14 1x11 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="db", persistentvolumeclaim="data", status="Degraded", instance="c"}', values: _x28 1x11 stale}
    promql_expr_test:
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 16m, exp_samples: []}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 17m, exp_samples: [{labels: '{alertname="NodeClaimDegraded"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 27m, exp_samples: [{labels: '{alertname="NodeClaimDegraded"}', value: 1}]}
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 39m, exp_samples: [{labels: '{alertname="NodeClaimDegraded"}', value: 1}]}
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[3h]))', eval_time: 2h, exp_samples: [{labels: '{}', value: 1}]}

  - name: two short faults of one pod raise no alert
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x180}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="db", persistentvolumeclaim="data", status="Inaccessible"}', values: 1 1 stale _x7 1 1 stale}
    promql_expr_test:
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: []}
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[3h]))', eval_time: 2h, exp_samples: []}

  - name: short faults of two pods raise no alert
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x180}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="db", persistentvolumeclaim="data", status="Inaccessible"}', values: 1 1 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="next", persistentvolumeclaim="data", status="Inaccessible"}', values: _x10 1 1 stale}
    promql_expr_test:
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: []}
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[3h]))', eval_time: 2h, exp_samples: []}

  - name: a short fault that ends with a new pod raises no alert
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x180}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="web-a", persistentvolumeclaim="data", status="Inaccessible"}', values: 1x3 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="web-b", persistentvolumeclaim="data", status="Inaccessible"}', values: _x4 1 stale}
    promql_expr_test:
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 8m, exp_samples: []}
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[3h]))', eval_time: 2h, exp_samples: []}

  - name: a repaired pod ends its alert while another of the PVC stays broken
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x180}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="web-a", persistentvolumeclaim="data", status="Inaccessible"}', values: 1x10 stale}
      - {series: 'csi_health_node_volume_status{namespace="shop", pod="web-b", persistentvolumeclaim="data", status="Inaccessible"}', values: 1x40 stale}
    promql_expr_test:
      - {expr: 'count by (alertname, pod) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [{labels: '{alertname="NodeVolumeInaccessible", pod="web-b"}', value: 1}]}
      - {expr: 'count(count_over_time(ALERTS{alertstate="firing"}[3h]))', eval_time: 2h, exp_samples: [{labels: '{}', value: 2}]}
