apiVersion: v1
kind: Pod
metadata:
  name: $NAME
  namespace: default
spec:
  nodeName: $NODE
  # Needs no network plugin.
  hostNetwork: true
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  containers:
    - name: app
      image: $IMAGE
      imagePullPolicy: Never
      # The default is a seccomp profile, for which runc would need a library of the machine.
      securityContext:
        privileged: true
      # Writes this file, and waits.
      args: [/data/hello]
      volumeMounts:
        - name: data
          mountPath: /data
  volumes:
    - name: data
      persistentVolumeClaim:
        claimName: $NAME
