# Ingress is limited to probes, scrapes and the API server's webhook calls. Egress is limited to DNS, Temporal, the API
# server and, for the worker, the HTTP, HTTPS and SMTP targets of actions. The worker's own egress policy
# (DROVER_EGRESS_ALLOW) decides which hosts are allowed, and also checks host names and redirects. Narrow the ports and
# CIDRs here to fit your cluster.
# Actions must never reach Temporal, its Web UI, a codec endpoint or Drover itself. The worker blocks them by name and
# address (DROVER_EGRESS_NEVER), and the drover-actions policy excludes their namespaces.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-default-deny
  namespace: drover-system
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-both
  namespace: drover-system
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: drover }
  policyTypes: [Ingress, Egress]
  ingress:
    # Probes come from the node, and Prometheus may scrape from anywhere.
    - ports: [{ port: 8081 }]
  egress:
    - to:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    - to:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: temporal } }
      ports: [{ port: 7233 }]
    # The API server is usually not a pod, so it can be selected only by port, or by an ipBlock that you add.
    - ports: [{ port: 443 }, { port: 6443 }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-webhook
  namespace: drover-system
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: drover, app.kubernetes.io/component: bridge }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 9443 }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-actions
  namespace: drover-system
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: drover, app.kubernetes.io/component: worker }
  policyTypes: [Egress]
  egress:
    # Destinations outside the cluster.
    - to:
        - ipBlock:
            cidr: 0.0.0.0/0
            except:
              # Cloud metadata endpoints.
              - 169.254.0.0/16
              # Replace these with your cluster's pod and Service CIDRs. They include Temporal, its Web UI, the codec
              # endpoint and Drover itself. The next rule allows the other pods.
              - 10.244.0.0/16
              - 10.96.0.0/12
      ports:
        &ports [{ port: 80 }, { port: 443 }, { port: 8080 }, { port: 8443 }, { port: 465 }, { port: 587 }]
    # Applications in the cluster.
    - to:
        - namespaceSelector:
            matchExpressions:
              - key: kubernetes.io/metadata.name
                operator: NotIn
                values: [temporal, drover-system, kube-system]
      ports: *ports
