# Values for a first run. NOT FOR PRODUCTION: they install Temporal's development server.
temporal:
  dev: { enabled: true }
# Plans in namespace "default" may act as the ServiceAccount of plan.yaml.
planNamespaces:
  - { name: default, serviceAccounts: [drover-hello] }
