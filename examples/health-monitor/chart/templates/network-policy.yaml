{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "csi-health-node.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csi-health-node.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "csi-health-node.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  {{- /* A rule without peers would admit everyone. */}}
  {{- with .Values.networkPolicy.from }}
  ingress:
    - ports:
        - {port: metrics, protocol: TCP}
      from:
        {{- toYaml . | nindent 8 }}
  {{- end }}
{{- end }}
