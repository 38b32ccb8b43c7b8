{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "csi-health-node.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csi-health-node.labels" . | fromYaml | merge (dict) .Values.podMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "csi-health-node.selectorLabels" . | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      {{- range $field, $value := pick .Values.podMonitor "interval" "scrapeTimeout" }}
      {{- if $value }}
      {{ $field }}: {{ $value }}
      {{- end }}
      {{- end }}
      # The labels "namespace" and "pod" name the workload, not the agent.
      honorLabels: true
      # Names the node of an agent that cannot be scraped.
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_node_name]
          targetLabel: node
{{- end }}
