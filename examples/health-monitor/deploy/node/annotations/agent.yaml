# Generated from the Helm chart by ChartRealTest. Replace the image before you apply it.
apiVersion: v1
kind: Namespace
metadata:
  name: csi-health-node
  labels:
    # For hostPath volumes.
    pod-security.kubernetes.io/enforce: privileged
---
# Each agent publishes what it checks in a Lease. The policy keeps it from speaking for another node.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lease.csi-health-node.csi-health-node
  labels:
    app.kubernetes.io/name: csi-health-node
    app.kubernetes.io/instance: "csi-health-node"
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/component: node-agent
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: "csi-health-node"
    resourceRules:
      - apiGroups: [coordination.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [leases]
  matchConditions:
    - name: node-agent
      expression: >-
        request.userInfo.username ==
        'system:serviceaccount:csi-health-node:csi-health-node'
  validations:
    - expression: >-
        request.userInfo.?extra[?'authentication.kubernetes.io/node-name'].orValue([])
        .exists(node, node != '' && object.metadata.name == 'csi-health-node.' + node)
      reason: Forbidden
      message: the node agent may write only the Lease of the node to which its token is bound
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: csi-health-node.csi-health-node
  labels:
    app.kubernetes.io/name: csi-health-node
    app.kubernetes.io/instance: "csi-health-node"
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/component: node-agent
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [pods/status]
  matchConditions:
    - name: node-agent
      expression: >-
        request.userInfo.username ==
        'system:serviceaccount:csi-health-node:csi-health-node'
  variables:
    - name: metadata
      expression: "[dyn(oldObject.metadata), dyn(object.metadata)]"
    - name: annotations
      expression: variables.metadata.map(m, m.?annotations.orValue({}))
  validations:
    - expression: >-
        request.userInfo.?extra[?'authentication.kubernetes.io/node-name'].orValue([])
        .exists(node, node != '' && node == oldObject.spec.?nodeName.orValue(''))
      reason: Forbidden
      message: the node agent needs a token that is bound to a pod on the same node as this pod
    - expression: >-
        variables.annotations.all(a, a.all(key, key == 'csihealth.github.io/volume-health'
        || variables.annotations.all(b, key in b && a[key] == b[key])))
      reason: Forbidden
      message: the node agent may change no annotation but csihealth.github.io/volume-health
    # Covers future fields too. On a subresource, only the API server changes managedFields.
    - expression: >-
        variables.metadata.all(a, a.all(key, key in ['annotations', 'managedFields']
        || variables.metadata.all(b, key in b && a[key] == b[key])))
      reason: Forbidden
      message: the node agent may not change labels, finalizers or other metadata
    - expression: object.status == oldObject.status
      reason: Forbidden
      message: the node agent may not change the status
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lease.csi-health-node.csi-health-node
  labels:
    app.kubernetes.io/name: csi-health-node
    app.kubernetes.io/instance: "csi-health-node"
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/component: node-agent
spec:
  policyName: lease.csi-health-node.csi-health-node
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: csi-health-node.csi-health-node
  labels:
    app.kubernetes.io/name: csi-health-node
    app.kubernetes.io/instance: "csi-health-node"
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/component: node-agent
spec:
  policyName: csi-health-node.csi-health-node
  validationActions: [Deny]
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: csi-health-node
  namespace: "csi-health-node"
  labels:
    app.kubernetes.io/name: csi-health-node
    app.kubernetes.io/instance: "csi-health-node"
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/component: node-agent
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: csi-health-node.csi-health-node
  labels:
    app.kubernetes.io/name: csi-health-node
    app.kubernetes.io/instance: "csi-health-node"
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/component: node-agent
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
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  # Never grant this without the ValidatingAdmissionPolicy: it allows changing any pod's labels.
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: csi-health-node.csi-health-node
  labels:
    app.kubernetes.io/name: csi-health-node
    app.kubernetes.io/instance: "csi-health-node"
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/component: node-agent
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: csi-health-node.csi-health-node
subjects:
  - kind: ServiceAccount
    name: csi-health-node
    namespace: "csi-health-node"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: csi-health-node
  namespace: "csi-health-node"
  labels:
    app.kubernetes.io/name: csi-health-node
    app.kubernetes.io/instance: "csi-health-node"
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/component: node-agent
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: csi-health-node
  namespace: "csi-health-node"
  labels:
    app.kubernetes.io/name: csi-health-node
    app.kubernetes.io/instance: "csi-health-node"
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/component: node-agent
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: csi-health-node
subjects:
  - kind: ServiceAccount
    name: csi-health-node
    namespace: "csi-health-node"
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: csi-health-node
  namespace: "csi-health-node"
  labels:
    app.kubernetes.io/name: csi-health-node
    app.kubernetes.io/instance: "csi-health-node"
    app.kubernetes.io/version: "0.1.0-SNAPSHOT"
    app.kubernetes.io/component: node-agent
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: csi-health-node
      app.kubernetes.io/instance: "csi-health-node"
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 10%
  template:
    metadata:
      labels:
        app.kubernetes.io/name: csi-health-node
        app.kubernetes.io/instance: "csi-health-node"
        app.kubernetes.io/version: "0.1.0-SNAPSHOT"
        app.kubernetes.io/component: node-agent
    spec:
      serviceAccountName: csi-health-node
      # A Service named health-monitor would set HEALTH_MONITOR_* variables.
      enableServiceLinks: false
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: eks.amazonaws.com/compute-type
                operator: NotIn
                values:
                - fargate
              - key: type
                operator: NotIn
                values:
                - virtual-kubelet
      hostPID: true
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - operator: Exists
      # Group 0 opens volumes that belong to it, and /proc with hidepid.
      securityContext:
        supplementalGroups:
        - 0
      containers:
        - name: csi-health-node
          image: "health-monitor:latest"
          imagePullPolicy: IfNotPresent
          command: [health-monitor, node]
          args:
            - "--kubelet-dir=/var/lib/kubelet"
            - "--check-interval=30s"
            - "--http-endpoint=:9830"
            - "--annotate-pods"
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            # The agent's Lease is in its namespace, and is deleted with its pod.
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: POD_UID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.uid
          ports:
            - name: metrics
              containerPort: 9830
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            timeoutSeconds: 5
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            runAsUser: 0
            readOnlyRootFilesystem: true
            runAsGroup: 65533
            allowPrivilegeEscalation: false
            seccompProfile:
              type: RuntimeDefault
            capabilities:
              drop: [ALL]
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 10m
              memory: 140Mi
          # Without propagation, the agent would miss new mounts and keep old ones alive.
          # With recursiveReadOnly, every volume would look read-only.
          volumeMounts:
            - name: pods
              mountPath: "/var/lib/kubelet/pods"
              mountPropagation: HostToContainer
              readOnly: true
            - name: staging
              mountPath: "/var/lib/kubelet/plugins/kubernetes.io/csi"
              mountPropagation: HostToContainer
              readOnly: true
      volumes:
        - name: pods
          hostPath:
            path: "/var/lib/kubelet/pods"
            type: Directory
        # Missing until the node has had a CSI volume.
        - name: staging
          hostPath:
            path: "/var/lib/kubelet/plugins/kubernetes.io/csi"
            type: DirectoryOrCreate
