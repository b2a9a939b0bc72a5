# The initial state of the web shop: it runs on site-a, and site-b is on standby.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
---
# The shop's configuration: the database address and the active site.
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-endpoints
  namespace: shop
data:
  database: db.site-a.shop.example:5432
  images: https://images.site-a.shop.example
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-config
  namespace: shop
data:
  active-site: site-a
  currency: EUR
---
# The application in Clusternet: Manifests hold the objects, and a Subscription selects the clusters that run them.
apiVersion: apps.clusternet.io/v1alpha1
kind: Manifest
metadata:
  name: deployments-shop-web
  namespace: clusternet-reserved
  labels:
    apps.clusternet.io/config.group: apps
    apps.clusternet.io/config.version: v1
    apps.clusternet.io/config.kind: Deployment
    apps.clusternet.io/config.name: web
    apps.clusternet.io/config.namespace: shop
template:
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: web
    namespace: shop
    labels:
      app: web
  spec:
    replicas: 6
    selector:
      matchLabels:
        app: web
    template:
      metadata:
        labels:
          app: web
      spec:
        containers:
          - name: web
            image: shop.example/web:4.2.0
            ports:
              - containerPort: 8080
---
apiVersion: apps.clusternet.io/v1alpha1
kind: Manifest
metadata:
  name: services-shop-web
  namespace: clusternet-reserved
  labels:
    apps.clusternet.io/config.group: ''
    apps.clusternet.io/config.version: v1
    apps.clusternet.io/config.kind: Service
    apps.clusternet.io/config.name: web
    apps.clusternet.io/config.namespace: shop
template:
  apiVersion: v1
  kind: Service
  metadata:
    name: web
    namespace: shop
  spec:
    selector:
      app: web
    ports:
      - port: 80
        targetPort: 8080
---
apiVersion: apps.clusternet.io/v1alpha1
kind: Subscription
metadata:
  name: shop
  namespace: shop
spec:
  schedulingStrategy: Replication
  subscribers:
    - clusterAffinity:
        matchLabels:
          clusters.clusternet.io/cluster-name: site-a
  feeds:
    - apiVersion: apps/v1
      kind: Deployment
      name: web
      namespace: shop
    - apiVersion: v1
      kind: Service
      name: web
      namespace: shop
---
# The ServiceAccount that the plan acts as. It has only the permissions that this plan needs.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop-dr
  namespace: shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: shop-dr
  namespace: shop
rules:
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ['']
    resources: [pods]
    verbs: [get, list, watch]
  - apiGroups: ['']
    resources: [pods/log]
    verbs: [get]
  - apiGroups: ['']
    resources: [events]
    verbs: [list]
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [get, create, patch, update, delete]
  - apiGroups: [apps.clusternet.io]
    resources: [subscriptions]
    verbs: [get, list, watch, patch, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: shop-dr
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: shop-dr
subjects:
  - kind: ServiceAccount
    name: shop-dr
    namespace: shop
---
# Localizations are in each member cluster's namespace. The Descriptions there report what has been applied.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: shop-dr-clusternet
rules:
  - apiGroups: [apps.clusternet.io]
    resources: [localizations]
    verbs: [get, list, create, patch, update, delete]
  - apiGroups: [apps.clusternet.io]
    resources: [bases, descriptions, manifests, helmcharts]
    verbs: [get, list, watch]
  - apiGroups: [clusters.clusternet.io]
    resources: [managedclusters]
    verbs: [get, list, watch]
  # With this permission, a Subscription action waits until its objects are ready in the member clusters.
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [child-cluster-deployer]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: shop-dr-clusternet
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: shop-dr-clusternet
subjects:
  - kind: ServiceAccount
    name: shop-dr
    namespace: shop
