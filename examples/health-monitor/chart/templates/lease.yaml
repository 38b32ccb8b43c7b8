# Each agent publishes what it checks in a Lease. The policy keeps it from speaking for another node.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lease.{{ include "csi-health-node.clusterName" . }}
  labels:
    {{- include "csi-health-node.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}
    resourceRules:
      - apiGroups: [coordination.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [leases]
  matchConditions:
    - name: node-agent
      expression: >-
        request.userInfo.username ==
        'system:serviceaccount:{{ .Release.Namespace }}:{{ include "csi-health-node.name" . }}'
  validations:
    - expression: >-
        request.userInfo.?extra[?'authentication.kubernetes.io/node-name'].orValue([])
        .exists(node, node != '' && object.metadata.name == 'csi-health-node.' + node)
      reason: Forbidden
      message: the node agent may write only the Lease of the node to which its token is bound
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lease.{{ include "csi-health-node.clusterName" . }}
  labels:
    {{- include "csi-health-node.labels" . | nindent 4 }}
spec:
  policyName: lease.{{ include "csi-health-node.clusterName" . }}
  validationActions: [Deny]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "csi-health-node.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csi-health-node.labels" . | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "csi-health-node.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csi-health-node.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "csi-health-node.name" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "csi-health-node.name" . }}
    namespace: {{ .Release.Namespace | quote }}
