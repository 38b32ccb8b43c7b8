apiVersion: apps/v1
kind: Deployment
metadata: {name: my-controller, namespace: storage}
spec:
  replicas: 2 # One leads, and one stands by.
  selector:
    matchLabels: {app: my-controller}
  template:
    metadata:
      labels: {app: my-controller}
    spec:
      serviceAccountName: my-controller
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: my-controller}}
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: controller
          image: registry.example.com/my-controller:1.0 # Your image.
          args: ["file:/vendor/volumes.json"] # The URL of your storage API.
          env:
            - {name: JDK_JAVA_OPTIONS, value: -Ddriver=csi.vendor.com} # Your driver.
          ports:
            - {name: health-monitor, containerPort: 8080} # The SDK's PodMonitor selects this name.
          startupProbe:
            httpGet: {path: /healthz, port: health-monitor}
            timeoutSeconds: 5
            failureThreshold: 30
          livenessProbe:
            httpGet: {path: /healthz, port: health-monitor}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: health-monitor}
            timeoutSeconds: 5
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: vendor, mountPath: /vendor}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: vendor, configMap: {name: my-controller-volumes}}
---
# Stands in for your storage API. Once you have replaced Vendor.java, remove this ConfigMap,
# the volume "vendor" and its mount.
apiVersion: v1
kind: ConfigMap
metadata: {name: my-controller-volumes, namespace: storage}
data:
  volumes.json: '{"vol-1": "online"}'
