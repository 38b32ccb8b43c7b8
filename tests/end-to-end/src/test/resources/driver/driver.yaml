apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: folders.example.com
spec:
  attachRequired: false
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: odd.example.com
spec:
  attachRequired: false
---
apiVersion: v1
kind: Namespace
metadata:
  name: storage
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: folders
  namespace: storage
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: folders
  namespace: storage
spec:
  selector:
    matchLabels:
      app: folders
  template:
    metadata:
      labels:
        app: folders
    spec:
      serviceAccountName: folders
      containers:
        - name: driver
          image: folders
          volumeMounts:
            - name: socket-dir
              mountPath: /csi
      volumes:
        - name: socket-dir
          emptyDir: {}
---
# Of a node that is not here.
apiVersion: storage.k8s.io/v1
kind: CSINode
metadata:
  name: another-node
spec:
  drivers: []
