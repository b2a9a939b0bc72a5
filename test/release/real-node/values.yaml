# Added to the values of docs/operate/install.md. Every component runs, and a rollout fits on a node with two CPUs.
image: { repository: drover }
temporal:
  address: ''
  dev: { enabled: true }
worker:
  replicas: 1
server:
  enabled: true
  replicas: 1
  store: { claim: states }
  logApiTokens: true
console:
  enabled: true
  replicas: 1
  url: http://localhost:8480
oceanbase:
  enabled: true
  bridge:
    replicas: 1
  worker:
    replicas: 1
    resources: { requests: { cpu: 50m } }
