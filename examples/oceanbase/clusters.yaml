# Two clusters for the simulator: drover up --with oceanbase
apiVersion: v1
kind: Secret
metadata: { name: root }
stringData: { password: only-for-the-simulator }
---
apiVersion: oceanbase.oceanbase.com/v1alpha1
kind: OBCluster
metadata: { name: east }
spec:
  clusterName: east
  clusterId: 1
  userSecrets: { root: root }
  topology:
    - { zone: zone1, replica: 1 }
    - { zone: zone2, replica: 1 }
    - { zone: zone3, replica: 1 }
  observer:
    image: oceanbase/oceanbase-cloud-native:4.3.5.3-103000092025080818
    resource: { cpu: 2, memory: 8Gi }
    storage: { dataStorage: { size: 50Gi }, redoLogStorage: { size: 50Gi }, logStorage: { size: 20Gi } }
---
apiVersion: oceanbase.oceanbase.com/v1alpha1
kind: OBCluster
metadata: { name: west }
spec:
  clusterName: west
  clusterId: 2
  userSecrets: { root: root }
  topology:
    - { zone: zone1, replica: 1 }
  observer:
    image: oceanbase/oceanbase-cloud-native:4.3.5.3-103000092025080818
    resource: { cpu: 2, memory: 8Gi }
    storage: { dataStorage: { size: 50Gi }, redoLogStorage: { size: 50Gi }, logStorage: { size: 20Gi } }
