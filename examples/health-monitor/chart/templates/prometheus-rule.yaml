{{- if .Values.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "csi-health-node.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csi-health-node.labels" . | fromYaml | merge (dict) .Values.prometheusRule.labels | toYaml | nindent 4 }}
spec:
  {{- /* The pattern below needs LF, and Git on Windows checks files out with CRLF. */}}
  {{- $allRules := .Files.Get "volume-alerts.yaml" | replace "\r\n" "\n" }}
  {{- $rules := $allRules }}
  {{- range .Values.prometheusRule.disabledAlerts }}
  {{- /* An alert, with the lines that are indented further. */}}
  {{- $alert := printf "      - alert: %s\n(        .*\n)*" (regexQuoteMeta .) }}
  {{- if not (regexMatch $alert $allRules) }}
  {{- fail (print "prometheusRule.disabledAlerts has " . ", which is not an alert in volume-alerts.yaml") }}
  {{- end }}
  {{- $rules = regexReplaceAll $alert $rules "" }}
  {{- end }}
  {{- /* A group that has lost all its alerts needs an empty list, because null is invalid. */}}
  {{- $rules = regexReplaceAll "    rules:\n(?: *#.*\n)*(  - name:|$)" $rules "    rules: []\n${1}" }}
  {{- with .Values.prometheusRule.runbookUrl }}
  {{- $rules = regexReplaceAllLiteral "runbook_url: [^#\n]*" $rules (print "runbook_url: " .) }}
  {{- end }}
  {{- $rules | nindent 2 }}
{{- end }}
