# Adds to the controller template's Deployment what the test cluster lacks.
spec:
  template:
    spec:
      nodeName: $NODE
      runtimeClassName: seccomp
      hostNetwork: true
      containers:
        - name: controller
          image: localhost/controller-template:test
          imagePullPolicy: Never
          # There is no pod or service network.
          env:
            - {name: KUBERNETES_SERVICE_HOST, value: 127.0.0.1}
            - {name: KUBERNETES_SERVICE_PORT, value: "$API_PORT"}
          startupProbe: {httpGet: {host: 127.0.0.1}}
          livenessProbe: {httpGet: {host: 127.0.0.1}}
          readinessProbe: {httpGet: {host: 127.0.0.1}}
          volumeMounts:
            - {name: token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      # As the ServiceAccount admission plugin does.
      volumes:
        - name: token
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
