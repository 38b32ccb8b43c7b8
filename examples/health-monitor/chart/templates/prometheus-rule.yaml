{{- if .Values.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "csi-health-node.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csi-health-node.labels" . | fromYaml | merge (dict) .Values.prometheusRule.labels | toYaml | nindent 4 }}
spec:
  {{- $rules := .Files.Get "alerts.yaml" }}
  {{- range .Values.prometheusRule.disabledAlerts }}
  {{- /* An alert, with the lines that are indented further. */}}
  {{- $alert := printf "      - alert: %s\n(        .*\n)*" (regexQuoteMeta .) }}
  {{- if not (regexMatch $alert ($.Files.Get "alerts.yaml")) }}
  {{- fail (print "prometheusRule.disabledAlerts has " . ", which is not an alert in alerts.yaml") }}
  {{- end }}
  {{- $rules = regexReplaceAll $alert $rules "" }}
  {{- end }}
  {{- $rules | nindent 2 }}
{{- end }}
