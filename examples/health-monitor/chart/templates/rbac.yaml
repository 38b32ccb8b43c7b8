apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "csi-health-node.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csi-health-node.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "csi-health-node.clusterName" . }}
  labels:
    {{- include "csi-health-node.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  {{- if .Values.eventHistory }}
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  {{- end }}
  {{- if .Values.annotatePods }}
  # Never grant this without the ValidatingAdmissionPolicy: it allows changing any pod's labels.
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "csi-health-node.clusterName" . }}
  labels:
    {{- include "csi-health-node.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "csi-health-node.clusterName" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "csi-health-node.name" . }}
    namespace: {{ .Release.Namespace | quote }}
