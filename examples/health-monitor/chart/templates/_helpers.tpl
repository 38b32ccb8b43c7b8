{{- define "csi-health-node.selectorLabels" -}}
app.kubernetes.io/name: csi-health-node
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "csi-health-node.labels" -}}
{{ include "csi-health-node.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | replace "+" "_" | trunc 63 | quote }}
app.kubernetes.io/component: node-agent
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ print .Chart.Name "-" .Chart.Version | replace "+" "_" | trunc 63 | quote }}
{{- end }}

{{/* Includes the chart's name, so that a parent chart does not share the service account. */}}
{{- define "csi-health-node.name" -}}
{{ .Release.Name }}{{ if not (contains "csi-health-node" .Release.Name) }}-csi-health-node{{ end }}
{{- end }}

{{/* For cluster-scoped objects: releases in two namespaces may have the same name. */}}
{{- define "csi-health-node.clusterName" -}}
{{ include "csi-health-node.name" . }}.{{ .Release.Namespace }}
{{- end }}

{{/* Without int64, a long numeric tag in a values file would be printed with an exponent. */}}
{{- define "csi-health-node.image" -}}
{{ required "set image.repository to the image built from the health monitor's Dockerfile" .repository }}
{{- if .digest }}@{{ .digest }}{{ else }}:{{ kindIs "string" .tag | ternary .tag (int64 .tag) }}{{ end }}
{{- end }}

{{/*
Only root can enter the kubelet's directories. Without capabilities, it can open another process in /proc only if
their groups are the same too, so the agent has one of its own.
*/}}
{{- define "csi-health-node.securityContext" -}}
runAsUser: 0
readOnlyRootFilesystem: true
{{- if .Values.privileged }}
privileged: true
{{- else }}
{{- if .Values.hostPID }}
runAsGroup: {{ dig "runAsGroup" 65533 (.Values.podSecurityContext | default dict) | int64 }}
{{- end }}
allowPrivilegeEscalation: false
seccompProfile:
  type: RuntimeDefault
capabilities:
  drop: [ALL]
  {{- if .Values.writeProbe }}
  add: [DAC_OVERRIDE]
  {{- end }}
{{- end }}
{{- with .Values.seLinuxOptions }}
seLinuxOptions:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
