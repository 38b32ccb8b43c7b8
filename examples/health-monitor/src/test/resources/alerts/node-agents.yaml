# Health that is not checked or not reported on a node.
rule_files: [../../../../chart/volume-alerts.yaml]
evaluation_interval: 1m
tests:
  - name: agents that do not work
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x60}
      - {series: 'csi_health_node_ready{node="unready"}', values: 0x60}
      - {series: 'csi_health_node_rounds_total{node="stuck"}', values: 1+2x4 9x55}
      - {series: 'up{node="never-started", container="csi-health-node", instance="a"}', values: 0x60}
      - {series: 'csi_health_node_ready{node="crashed", job="pods", instance="b"}', values: 1x4 stale}
      - {series: 'up{job="pods", instance="b"}', values: 1x4 0x55}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="NodeHealthAgentDown", node="unready"}', value: 1}
          - {labels: '{alertname="NodeHealthAgentDown", node="stuck"}', value: 1}
          - {labels: '{alertname="NodeHealthAgentDown", node="never-started"}', value: 1}
          - {labels: '{alertname="NodeHealthAgentDown", node="crashed"}', value: 1}

  - name: a restart, a removed node and other targets raise no alert
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x60}
      - {series: 'csi_health_node_ready{node="restarted"}', values: 1x4 0x2 1x50}
      - {series: 'csi_health_node_rounds_total{node="restarted"}', values: 100+2x4 0+2x55}
      - {series: 'csi_health_node_ready{node="removed", job="pods", instance="a"}', values: 1x4 stale}
      - {series: 'csi_health_node_rounds_total{node="removed", job="pods", instance="a"}', values: 1+2x4 stale}
      - {series: 'up{job="pods", instance="a"}', values: 1x4 0 stale}
      - {series: 'up{job="pods", instance="other"}', values: 0x60}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 21m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 40m, exp_samples: []}

  - name: drivers and writes fail
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x60}
      - {series: 'csi_health_node_driver_up{node="a"}', values: 0x20}
      - {series: 'csi_health_node_driver_up{node="ok"}', values: 0x5 1x15}
      - {series: 'csi_health_node_pending_events{node="b"}', values: 1x20}
      - {series: 'csi_health_node_pending_writes{node="b"}', values: 0x20}
      - {series: 'csi_health_node_pending_events{node="c"}', values: 0x20}
      - {series: 'csi_health_node_pending_writes{node="c"}', values: 2x20}
      - {series: 'csi_health_node_pending_events{node="ok"}', values: 1x5 0x15}
      - {series: 'csi_health_node_pending_writes{node="ok"}', values: 0x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="NodeHealthDriverDown", node="a"}', value: 1}
          - {labels: '{alertname="NodeHealthWritesFailing", node="b"}', value: 1}
          - {labels: '{alertname="NodeHealthWritesFailing", node="c"}', value: 1}

  - name: most health calls of a kubelet fail
    interval: 1m
    input_series:
      - {series: 'csi_health_node_ready{node="ok"}', values: 1x60}
      - {series: 'csi_operations_seconds_count{node="a", method_name="/csi.v1.Node/NodeGetStorageHealth", grpc_status_code="Unavailable"}', values: 0+1x30}
      - {series: 'csi_operations_seconds_count{node="a", method_name="/csi.v1.Node/NodeGetVolumeHealth", grpc_status_code="OK"}', values: 0+9x30}
      - {series: 'csi_operations_seconds_count{node="ok", method_name="/csi.v1.Node/NodeGetVolumeHealth", grpc_status_code="OK"}', values: 0+9x30}
      - {series: 'csi_operations_seconds_count{node="ok", method_name="/csi.v1.Node/NodeGetVolumeHealth", grpc_status_code="Internal"}', values: 0+1x30}
      - {series: 'csi_operations_seconds_count{node="ok", method_name="/csi.v1.Node/NodeStageVolume", grpc_status_code="Internal"}', values: 0+9x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m, exp_samples: []}
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KubeletHealthCallsFailing", node="a"}', value: 1}
