apiVersion: v1
kind: Secret
metadata: { name: root }
stringData: { password: only-a-test }
---
apiVersion: oceanbase.oceanbase.com/v1alpha1
kind: OBCluster
metadata:
  name: one
  annotations: { oceanbase.oceanbase.com/mode: normal }
spec:
  clusterName: one
  clusterId: 1
  userSecrets: { root: root }
  topology:
    - { zone: z1, replica: 1 }
  observer:
    image: oceanbase/oceanbase-cloud-native:4.3.5.0
    resource: { cpu: 2, memory: 8Gi }
    storage:
      dataStorage: { size: 50Gi }
      redoLogStorage: { size: 50Gi }
      logStorage: { size: 50Gi }
    podFields:
      annotations: { cni.projectcalico.org/podIP: 192.0.2.9/32 }
