# A pod with every kind of CSI volume.
apiVersion: v1
kind: Pod
metadata:
  name: app
  namespace: default
spec:
  nodeName: $NODE
  hostNetwork: true
  terminationGracePeriodSeconds: 1
  containers:
    - name: app
      image: $IMAGE
      imagePullPolicy: Never
      securityContext:
        privileged: true
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: private, mountPath: /private}
        - {name: inline, mountPath: /inline}
        - {name: generic, mountPath: /generic}
      volumeDevices:
        - {name: block, devicePath: /dev/volume}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: orders}}
    - {name: private, persistentVolumeClaim: {claimName: private}}
    - {name: block, persistentVolumeClaim: {claimName: raw}}
    - {name: inline, csi: {driver: bind.example.com, volumeAttributes: {disk: inline}}}
    - name: generic
      ephemeral:
        volumeClaimTemplate:
          spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
