# Runs Temporal (with PostgreSQL and the Web UI) and Drover's bridge and worker against your own Kubernetes cluster.
#
#   DROVER_KUBECONFIG_FILE=/path/to/kubeconfig docker compose up --build
#
# The kubeconfig must hold its credentials inline and name an API server that containers can reach (not 127.0.0.1).
# Install the CRDs and Drover's namespace first: kubectl apply -f deploy/crds -f deploy/rbac/bridge.yaml
#
# The admission webhooks are OFF here, because they need a route from the API server to the bridge. Without them:
#   - Permissions are not checked: any user who can create an execution can run a plan as the plan's ServiceAccount.
#   - Answers to approvals are ignored, so an Approval action never succeeds. Proposals and triggers do not work.
#   - Requesters are not recorded, and retries and skips are unverified.
#   - Invalid objects are accepted and report their errors only in their status. A workflow in use can be deleted.
# To turn them on, apply deploy/webhook/rbac.yaml and enable the commented lines of the service "bridge".
# See docs/plans/admission.md.
name: drover

x-postgres: &postgres
  DB: postgres12_pgx
  DB_PORT: '5432'
  POSTGRES_SEEDS: postgresql
  POSTGRES_USER: temporal
  POSTGRES_PWD: ${POSTGRES_PASSWORD:-temporal}

x-drover: &drover
  image: drover:${DROVER_VERSION:-0.5.0}
  restart: unless-stopped
  # Must be able to read the kubeconfig.
  user: ${DROVER_USER:-1000:1000}
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  depends_on:
    temporal-namespace: { condition: service_completed_successfully }
  volumes:
    - ${DROVER_KUBECONFIG_FILE:?set it to the path of the kubeconfig for your cluster}:/etc/drover/kubeconfig:ro
  healthcheck:
    test: [CMD, /nodejs/bin/node, /app/deploy/healthcheck.js]
    interval: 5s
    timeout: 3s
    start_period: 60s
    retries: 5

x-drover-environment: &drover-environment
  DROVER_KUBECONFIG: /etc/drover/kubeconfig
  DROVER_HEALTH_HOST: 0.0.0.0
  DROVER_HEALTH_PORT: '8081'
  DROVER_METRICS_PORT: '9090'
  TEMPORAL_ADDRESS: temporal:7233
  TEMPORAL_NAMESPACE: ${TEMPORAL_NAMESPACE:-drover}

services:
  postgresql:
    image: postgres:16.13-bookworm
    restart: unless-stopped
    environment:
      POSTGRES_USER: temporal
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-temporal}
    volumes:
      - postgresql:/var/lib/postgresql/data
    healthcheck:
      test: [CMD, pg_isready, --username, temporal, --host, 127.0.0.1]
      interval: 3s
      timeout: 3s
      start_period: 30s
      retries: 20

  # Creates both databases, updates their schemas if needed, and exits.
  temporal-schema:
    image: temporalio/admin-tools:${TEMPORAL_VERSION:-1.31.2}
    restart: on-failure:5
    depends_on:
      postgresql: { condition: service_healthy }
    environment:
      SQL_PLUGIN: postgres12_pgx
      SQL_HOST: postgresql
      SQL_PORT: '5432'
      SQL_USER: temporal
      SQL_PASSWORD: ${POSTGRES_PASSWORD:-temporal}
    volumes:
      - ./deploy/temporal:/drover:ro
    entrypoint: [/bin/sh, /drover/setup-schema.sh]

  temporal:
    image: temporalio/server:${TEMPORAL_VERSION:-1.31.2}
    restart: unless-stopped
    depends_on:
      postgresql: { condition: service_healthy }
      temporal-schema: { condition: service_completed_successfully }
    environment:
      <<: *postgres
      BIND_ON_IP: 0.0.0.0
      # Cannot be changed after the databases are created.
      NUM_HISTORY_SHARDS: '4'
      DYNAMIC_CONFIG_FILE_PATH: /drover/dynamic-config.yaml
      PROMETHEUS_ENDPOINT: 0.0.0.0:9091
      # Temporal has no authorizer here. Keep the port on loopback, as below, or put an authorizing proxy in front of
      # it.
      TEMPORAL_ALLOW_NO_AUTH: 'true'
    volumes:
      - ./deploy/temporal:/drover:ro
    ports:
      - 127.0.0.1:7233:7233
    healthcheck:
      test: [CMD, nc, -z, 127.0.0.1, '7233']
      interval: 3s
      timeout: 3s
      start_period: 60s
      retries: 20

  # Creates the namespace if it does not exist, and exits.
  temporal-namespace:
    image: temporalio/admin-tools:${TEMPORAL_VERSION:-1.31.2}
    restart: on-failure:5
    depends_on:
      temporal: { condition: service_healthy }
    environment:
      TEMPORAL_ADDRESS: temporal:7233
      TEMPORAL_NAMESPACE: ${TEMPORAL_NAMESPACE:-drover}
      TEMPORAL_RETENTION: ${TEMPORAL_RETENTION:-168h}
    volumes:
      - ./deploy/temporal:/drover:ro
    entrypoint: [/bin/sh, /drover/create-namespace.sh]

  temporal-ui:
    image: temporalio/ui:${TEMPORAL_UI_VERSION:-2.52.1}
    restart: unless-stopped
    depends_on:
      temporal: { condition: service_healthy }
    environment:
      TEMPORAL_ADDRESS: temporal:7233
      TEMPORAL_DEFAULT_NAMESPACE: ${TEMPORAL_NAMESPACE:-drover}
    ports:
      - 127.0.0.1:8233:8080
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, 'http://127.0.0.1:8080/']
      interval: 5s
      timeout: 3s
      start_period: 30s
      retries: 5

  bridge:
    <<: *drover
    # Only one service builds the image, because parallel builds of one tag collide.
    build:
      context: .
      dockerfile: deploy/Dockerfile
    command: [dist/programs/crd-bridge.js]
    environment:
      <<: *drover-environment
      # DROVER_WEBHOOK_PORT: '9443'
      # DROVER_WEBHOOK_HOST: 0.0.0.0
      # DROVER_WEBHOOK_URL: https://this-host.example:9443 # as the API server reaches this machine
    ports:
      - 127.0.0.1:9390:9090
      # - 9443:9443

  worker:
    <<: *drover
    # The service "bridge" builds the image.
    pull_policy: never
    command: [dist/programs/worker.js]
    # Lets running actions finish during shutdown.
    stop_grace_period: 45s
    environment:
      <<: *drover-environment
      # Actions can never reach these, regardless of the allow list.
      DROVER_TEMPORAL_UI: temporal-ui:8080
      DROVER_EGRESS_NEVER: postgresql:5432,temporal:9091,bridge:8081,bridge:9090
    ports:
      - 127.0.0.1:9391:9090

volumes:
  postgresql: {}
