apiVersion: v1
kind: Namespace
metadata:
  name: storage
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata:
  name: seccomp
handler: seccomp
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: bind.example.com
spec:
  attachRequired: false
  fsGroupPolicy: File
  volumeLifecycleModes: [Persistent, Ephemeral]
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: folders.example.com
spec:
  attachRequired: false
