{{- $kubeletDir := clean .Values.kubeletDir -}}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ include "csi-health-node.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csi-health-node.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "csi-health-node.selectorLabels" . | nindent 6 }}
  updateStrategy:
    {{- .Values.updateStrategy | default (dict "rollingUpdate" (dict "maxUnavailable" "10%")) | toYaml | nindent 4 }}
  template:
    metadata:
      labels:
        {{- include "csi-health-node.labels" . | nindent 8 }}
        {{- range $key, $value := .Values.podLabels }}
        {{- if hasKey (include "csi-health-node.labels" $ | fromYaml) $key }}
        {{- fail (print "podLabels cannot set " $key ", which the chart sets") }}
        {{- end }}
        {{ quote $key }}: {{ quote $value }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "csi-health-node.name" . }}
      # A Service named health-monitor would set HEALTH_MONITOR_* variables.
      enableServiceLinks: false
      {{- range $field, $value := pick .Values "affinity" "hostPID" "imagePullSecrets" "nodeSelector" "priorityClassName" "tolerations" }}
      {{- if $value }}
      {{- dict $field $value | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      # Group 0 opens volumes that belong to it, and /proc with hidepid.
      securityContext:
        {{- mergeOverwrite (dict "supplementalGroups" (list 0)) (.Values.podSecurityContext | default dict) | toYaml | nindent 8 }}
      containers:
        - name: csi-health-node
          image: {{ include "csi-health-node.image" .Values.image | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [health-monitor, node]
          args:
            - {{ print "--kubelet-dir=" $kubeletDir | quote }}
            - "--check-interval={{ .Values.checkInterval }}"
            - "--http-endpoint=:{{ .Values.port }}"
            {{- if .Values.annotatePods }}
            - "--annotate-pods"
            {{- end }}
            {{- if .Values.writeProbe }}
            - "--write-probe"
            {{- end }}
            {{- range $i, $socket := .Values.driverSockets }}
            - {{ printf "--driver-socket=%s=/csi/%d/%s" $socket.name $i (base $socket.path) | quote }}
            {{- end }}
            {{- range .Values.excludeDrivers }}
            - {{ print "--exclude-driver=" . | quote }}
            {{- end }}
            {{- range .Values.excludeLabels }}
            - {{ print "--exclude-label=" . | quote }}
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            # The agent's Lease is in its namespace, and is deleted with its pod.
            {{- range $name, $field := dict "POD_NAME" "name" "POD_NAMESPACE" "namespace" "POD_UID" "uid" }}
            - name: {{ $name }}
              valueFrom:
                fieldRef:
                  fieldPath: metadata.{{ $field }}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: metrics
              containerPort: {{ .Values.port }}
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
            {{- $context := include "csi-health-node.securityContext" . }}
            {{- with .Values.securityContext }}
            {{- $fields := fromYaml $context }}
            {{- range $field, $value := . }}
            {{- if eq $field "capabilities" }}
            {{- $own := $fields.capabilities | default dict }}
            {{- $value = merge (dict "add" (concat ($own.add | default list) ($value.add | default list))) $own }}
            {{- end }}
            {{- $_ := set $fields $field $value }}
            {{- end }}
            {{- $context = toYaml $fields }}
            {{- end }}
            {{- $context | nindent 12 }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          # Without propagation, the agent would miss new mounts and keep old ones alive.
          # With recursiveReadOnly, every volume would look read-only.
          volumeMounts:
            - name: pods
              mountPath: {{ print $kubeletDir "/pods" | quote }}
              mountPropagation: HostToContainer
              readOnly: true
            - name: staging
              mountPath: {{ print $kubeletDir "/plugins/kubernetes.io/csi" | quote }}
              mountPropagation: HostToContainer
              readOnly: true
            {{- range $i, $socket := .Values.driverSockets }}
            - name: socket-{{ $i }}
              mountPath: /csi/{{ $i }}
              mountPropagation: HostToContainer
              readOnly: true
            {{- end }}
      volumes:
        - name: pods
          hostPath:
            path: {{ print $kubeletDir "/pods" | quote }}
            type: Directory
        # Missing until the node has had a CSI volume.
        - name: staging
          hostPath:
            path: {{ print $kubeletDir "/plugins/kubernetes.io/csi" | quote }}
            type: DirectoryOrCreate
        {{- range $i, $socket := .Values.driverSockets }}
        # The directory, because a driver replaces its socket when it restarts.
        - name: socket-{{ $i }}
          hostPath:
            path: {{ dir $socket.path | quote }}
            type: DirectoryOrCreate
        {{- end }}
